package advice

import (
	"encoding/json"
	"slices"
	"testing"

	"fletch/internal/driver/control/journal"
	"fletch/report"
)

// joinsJob is a job with two joins, in which the first feeds the second. Stage 0 runs neither.
type joinsJob struct {
	operators []journal.Operator
	job       report.Job
	script    string
}

func newJoinsJob(op string, joins ...report.Join) *joinsJob {
	return &joinsJob{
		operators: []journal.Operator{
			{ID: 0, Kind: "source"},
			{ID: 1, Kind: "exchange", Inputs: []int{0}},
			{ID: 2, Kind: "exchange", Inputs: []int{0}},
			{ID: 3, Kind: "join", Op: op, Site: "a.go:3", Inputs: []int{1, 2}},
			{ID: 4, Kind: "exchange", Inputs: []int{3}},
			{ID: 5, Kind: "exchange", Inputs: []int{0}},
			{ID: 6, Kind: "join", Op: op, Site: "a.go:6", Inputs: []int{4, 5}},
		},
		job:    report.Job{State: report.Succeeded, Seconds: 10, Joins: joins},
		script: "ok stage=0 for=1\nok stage=1 at=1 for=6\nok stage=2 at=7 for=3",
	}
}

func twoJoinOns() *joinsJob {
	return newJoinsJob("JoinOn",
		report.Join{Node: 3, Operator: "JoinOn", Rows: 5e6, Inputs: []report.JoinInput{{Rows: 5e6}, {Rows: 100}}},
		report.Join{Node: 6, Operator: "JoinOn", Rows: 2000, Inputs: []report.JoinInput{{Rows: 5e6}, {Name: "right: tags", Rows: 3}}})
}

// threeJoinOns throws the rows away in two steps, neither of which would be worth a word.
func threeJoinOns() *joinsJob {
	j := twoJoinOns()
	j.operators = append(j.operators,
		journal.Operator{ID: 7, Kind: "exchange", Inputs: []int{0}},
		journal.Operator{ID: 8, Kind: "exchange", Inputs: []int{6}},
		journal.Operator{ID: 9, Kind: "join", Op: "JoinOn", Site: "a.go:9", Inputs: []int{7, 8}})
	j.job.Joins[1].Rows = 2e6
	last := report.Join{Node: 9, Operator: "JoinOn", Rows: 3e5, Inputs: []report.JoinInput{{Name: "left: codes", Rows: 7}, {Rows: 2e6}}}
	j.job.Joins = append(j.job.Joins, last)
	return j
}

func cycleOfThree() *joinsJob {
	return newJoinsJob("JoinAll", report.Join{Node: 6, Operator: "JoinAll", MultiWay: true, Rows: 2000, Inputs: []report.JoinInput{
		{Name: "Customer", Rows: 9000}, {Name: "Supplier", Rows: 9000, JoinedRows: 5e6}, {Name: "Sale", Rows: 1e5, JoinedRows: 2000},
	}})
}

// advice returns the job's advice about joins.
func (j *joinsJob) advice(t *testing.T) []report.Advice {
	stages := []journal.Stage{{ID: 0, Operators: []int{0, 1, 2, 5}}, {ID: 1, Operators: []int{3, 4}}, {ID: 2, Operators: []int{6}}}
	var h History
	write := func(line any) {
		if err := json.NewEncoder(&h).Encode(line); err != nil {
			t.Fatal(err)
		}
	}
	write(journal.Begin{Event: "job", ID: "j-1", Operators: j.operators, Stages: stages})
	attempts, _ := expand(j.script)
	h.Write([]byte(attempts))
	write(journal.End{Event: "end", At: 10e6, Job: j.job})
	list, _ := h.Advise(nil)
	return slices.DeleteFunc(list, func(a report.Advice) bool { return a.Kind != "join" })
}

func TestJoinAdvice(t *testing.T) {
	for want, job := range map[string]*joinsJob{
		"JoinOn (a.go:3) makes 5.0 M rows, but later joins throw most of them away: JoinOn (a.go:6) takes 5.0 M, and makes only 2.0 k. " +
			"Join its input tags earlier, or join all these inputs in one JoinAll, which chooses the order.": twoJoinOns(),
		"JoinOn (a.go:3) makes 5.0 M rows, but later joins throw most of them away: JoinOn (a.go:9) takes 2.0 M, and makes only 300 k. " +
			"Join its input codes earlier, or join all these inputs in one JoinAll, which chooses the order.": threeJoinOns(),
		"JoinAll (a.go:6) makes 5.0 M rows when it joins Supplier, but only 2.0 k when it then joins Sale. " +
			"If Sale refers to single rows of another input, join these two in a JoinOn first, and give the result to JoinAll.": cycleOfThree(),
	} {
		if got := job.advice(t); len(got) != 1 || got[0].Text != want || got[0].Stage != 1 {
			t.Errorf("the advice is %+v, want for stage 1: %s", got, want)
		}
	}
}

func TestNoJoinAdviceWithoutCause(t *testing.T) {
	const cheap = "ok stage=0 for=9\nok stage=1 at=9 for=0.5\nok stage=2 at=9.5 for=0.5"
	for name, c := range map[string]struct {
		job    *joinsJob
		change func(j *joinsJob)
	}{
		"few rows":               {twoJoinOns(), func(j *joinsJob) { j.job.Joins[0].Rows = 9e5 }},
		"a filter drops them":    {twoJoinOns(), func(j *joinsJob) { j.job.Joins[1].Inputs[0].Rows = 4000 }},
		"many are kept":          {twoJoinOns(), func(j *joinsJob) { j.job.Joins[1].Rows = 1e6 }},
		"little time":            {twoJoinOns(), func(j *joinsJob) { j.script = cheap }},
		"a later anti join":      {twoJoinOns(), func(j *joinsJob) { j.job.Joins[1].Operator = "AntiJoinOn" }},
		"an earlier outer join":  {twoJoinOns(), func(j *joinsJob) { j.job.Joins[0].Operator = "FullJoinOn" }},
		"a failed job":           {twoJoinOns(), func(j *joinsJob) { j.job.State = report.Failed }},
		"another consumer":       {twoJoinOns(), func(j *joinsJob) { j.operators = append(j.operators, journal.Operator{ID: 7, Inputs: []int{3}}) }},
		"a damaged journal":      {twoJoinOns(), func(j *joinsJob) { j.operators[4].Inputs = []int{4} }},
		"no many-to-many join":   {cycleOfThree(), func(j *joinsJob) { j.job.Joins[0].Inputs[1].Rows = 5e6 }},
		"a cycle keeps the rows": {cycleOfThree(), func(j *joinsJob) { j.job.Joins[0].Inputs[2].JoinedRows = 1e6 }},
		"a cheap cycle":          {cycleOfThree(), func(j *joinsJob) { j.script = cheap }},
	} {
		c.change(c.job)
		if got := c.job.advice(t); len(got) > 0 {
			t.Errorf("%s: the advice is %+v", name, got)
		}
	}
}
