package advice

import (
	"slices"
	"strings"

	"fletch/internal/base/text/units"
	"fletch/internal/driver/control/journal"
	"fletch/report"
)

const (
	// manyJoinedRows is the number of rows from which it is worth a word that a join has made them in vain.
	manyJoinedRows = 1e6
	// discardFactor is how many times more rows a join must take than it makes.
	discardFactor = 10
)

// discards reports whether joins have thrown away most of many rows. An inner join makes a result for each row that it keeps.
func discards(taken, made int64) bool { return taken >= manyJoinedRows && made <= taken/discardFactor }

// joinOrder finds the joins whose rows a later join throws away. The counts of a job that has not succeeded prove nothing.
func (a *analysis) joinOrder() (list []*report.Advice) {
	if a.job == nil || a.job.State != report.Succeeded {
		return nil
	}
	steps := a.joinSteps()
	for i := range a.job.Joins {
		join := &a.job.Joins[i]
		if join.MultiWay {
			list = append(list, a.pairedTooEarly(join))
		}
		list = append(list, a.joinedInVain(join, steps))
	}
	return list
}

// isInner recognises the joins that may change places.
func isInner(j *report.Join) bool {
	return j.MultiWay || j.Operator == "JoinOn"
}

// joinStep is an inner join of two inputs, of which one has the rows of an earlier inner join.
type joinStep struct {
	*report.Join
	taken int64  // from the earlier join
	other string // the name of its other input
}

// joinSteps returns the next step after each join that has one. There is none if a function between them drops most rows.
func (a *analysis) joinSteps() map[*report.Join]joinStep {
	steps := map[*report.Join]joinStep{}
	for i := range a.job.Joins {
		later := &a.job.Joins[i]
		exchanges := a.operators[later.Node].Inputs
		if later.MultiWay || !isInner(later) || len(exchanges) != 2 || len(later.Inputs) != 2 {
			continue
		}
		for side, in := range later.Inputs {
			earlier := a.joinBefore(exchanges[side])
			if earlier != nil && earlier.Node < later.Node && isInner(earlier) && in.Rows >= earlier.Rows/2 {
				_, other, _ := strings.Cut(later.Inputs[1-side].Name, ": ")
				steps[earlier] = joinStep{later, in.Rows, other}
			}
		}
	}
	return steps
}

// joinedInVain advises on a join whose rows the steps after it throw away, at once or bit by bit. It names the step that keeps the smallest
// share. Of the joins of one chain, it judges only that with the most rows.
func (a *analysis) joinedInVain(join *report.Join, steps map[*report.Join]joinStep) *report.Advice {
	for earlier, step := range steps {
		if step.Join == join && earlier.Rows >= join.Rows {
			return nil
		}
	}
	kept := func(s joinStep) float64 { return float64(s.Rows) / float64(max(s.taken, 1)) }
	var strictest joinStep
	fewest := join.Rows
	for step, ok := steps[join]; ok && step.Rows <= join.Rows; step, ok = steps[step.Join] {
		if fewest = min(fewest, step.Rows); strictest.Join == nil || kept(step) < kept(strictest) {
			strictest = step
		}
	}
	if !discards(join.Rows, fewest) {
		return nil
	}
	stage, ok := a.costlyStage(join.Node, steps[join].Node)
	if !ok {
		return nil
	}
	first, later := a.operators[join.Node], a.operators[strictest.Node]
	return say("join", stage, 0, "%s makes %s rows, but later joins throw most of them away: %s takes %s, and makes only %s. "+
		"Join its input %s earlier, or join all these inputs in one JoinAll, which chooses the order.",
		named(&first), units.Count(join.Rows), named(&later), units.Count(strictest.taken), units.Count(strictest.Rows), strictest.other)
}

// joinBefore returns the join whose rows go to an exchange and nowhere else, or nil.
func (a *analysis) joinBefore(exchange int) *report.Join {
	for o := a.operators[exchange]; len(o.Inputs) == 1 && o.Inputs[0] < o.ID; {
		o = a.operators[o.Inputs[0]]
		if o.Kind != "narrow" && o.Kind != "join" || a.consumers[o.ID] > 1 {
			return nil
		}
		if i := slices.IndexFunc(a.job.Joins, func(j report.Join) bool { return j.Node == o.ID }); i >= 0 {
			return &a.job.Joins[i]
		}
	}
	return nil
}

// pairedTooEarly finds a many-to-many join within a multi-way join, whose rows the next input throws away. Key filters can't prevent that in
// a cycle, where each row has a match in each neighbour, but few pairs of rows have one.
func (a *analysis) pairedTooEarly(join *report.Join) *report.Advice {
	later := a.operators[join.Node]
	inputs := slices.DeleteFunc(slices.Clone(join.Inputs), func(in report.JoinInput) bool { return in.Depth > 0 })
	for i := len(inputs) - 1; i >= 2; i-- {
		earlier, paired, next := a.previousInChain(&later), &inputs[i-1], &inputs[i]
		before := inputs[i-2].JoinedRows
		if i == 2 {
			before = inputs[0].Rows
		}
		multiplies := paired.JoinedRows/2 > max(before, paired.Rows)
		if multiplies && discards(paired.JoinedRows, next.JoinedRows) {
			if stage, ok := a.costlyStage(earlier.ID, later.ID); ok {
				return say("join", stage, 0, "%s makes %s rows when it joins %s, but only %s when it then joins %s. "+
					"If %[5]s refers to single rows of another input, join these two in a JoinOn first, and give the result to JoinAll.",
					named(&later), units.Count(paired.JoinedRows), paired.Name, units.Count(next.JoinedRows), next.Name)
			}
		}
		later = earlier
	}
	return nil
}

// previousInChain returns the join that feeds the left exchange of another one. A damaged journal may have none.
func (a *analysis) previousInChain(join *journal.Operator) journal.Operator {
	if len(join.Inputs) > 0 {
		if exchange := a.operators[join.Inputs[0]]; len(exchange.Inputs) > 0 {
			return a.operators[exchange.Inputs[0]]
		}
	}
	return journal.Operator{ID: -1}
}

// costlyStage returns the longest of the stages that run two joins. It returns false if these stages are a small part of the job's time.
func (a *analysis) costlyStage(earlier, later int) (id int, ok bool) {
	var sum, longest float64
	for _, f := range a.stages {
		if !slices.Contains(f.Operators, earlier) && !slices.Contains(f.Operators, later) {
			continue
		}
		if sum += f.elapsed; f.elapsed > longest {
			id, longest = f.ID, f.elapsed
		}
	}
	return id, sum >= 2*matters*a.total
}
