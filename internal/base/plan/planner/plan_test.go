package planner

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"go.uber.org/goleak"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/plantest"
	"fletch/internal/base/text/units"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// TestScripts runs the golden scripts. A script is one job:
//
//	graph            the job, in the language of plantest.Parse; the answer is what is wrong with it
//	facts            lines of "splits NODE SIZE...", "partitions N", "bytes EXCHANGE SIZE..." and "complete STAGE..."
//	explain          the plan as its author sees it
//	joins            for each join, the input that may be looked up, and the stages that have a filter
//	next             the tasks that can be planned; they count as planned from then on
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata/scripts", func(t *testing.T, file string) {
		s := &session{}
		datadriven.RunTest(t, file, func(t *testing.T, d *datadriven.TestData) string {
			out, err := s.run(d.Cmd, d.Input)
			if err != nil {
				return "error: " + strings.ReplaceAll(err.Error(), "\n", "\nerror: ") + "\n"
			}
			return out
		})
	})
}

// session is one script's job and what is known of it.
type session struct {
	graph  *plan.Graph
	stages []plan.Stage
	facts  plan.Facts
}

func (s *session) run(cmd, input string) (string, error) {
	switch cmd {
	case "graph":
		g, err := plantest.Parse(input)
		if err != nil {
			return "", err
		}
		*s = session{graph: g}
		if err := g.Validate(); err != nil {
			return "", err
		}
		s.stages, err = rules.Stages(g)
		return "ok\n", err
	case "facts":
		for l := range strings.SplitSeq(input, "\n") {
			if err := s.fact(strings.Fields(l)); err != nil {
				return "", fmt.Errorf("%s: %w", l, err)
			}
		}
		stages, err := rules.Stages(s.graph)
		if err == nil {
			s.stages, err = rules.Settle(s.graph, stages, s.facts)
		}
		return "ok\n", err
	case "explain":
		return explain(s.graph, s.stages, s.facts), nil
	case "joins":
		return s.joins(), nil
	case "next":
		tasks, skip, err := next(s.graph, s.stages, s.facts)
		var b strings.Builder
		for _, t := range tasks {
			s.facts.Tasks = extend(s.facts.Tasks, t.Stage)
			s.facts.Tasks[t.Stage]++
			b.WriteString(show(t))
			if t.FiltersJoin {
				b.WriteString("  filters\n")
			}
		}
		for _, stage := range skip {
			s.complete(stage)
			fmt.Fprintf(&b, "stage %d is skipped\n", stage)
		}
		return b.String(), err
	}
	return "", fmt.Errorf("unknown command %s", cmd)
}

func (s *session) joins() string {
	var b strings.Builder
	for _, n := range s.graph.Nodes {
		if n.Kind != plan.Join {
			continue
		}
		fmt.Fprintf(&b, "%v", &n)
		for i, side := range []string{"left", "right"} {
			if slices.ContainsFunc(s.stages, func(s plan.Stage) bool {
				return slices.Contains(s.If, plan.Condition{Exchange: n.Inputs[i], Small: true})
			}) {
				fmt.Fprintf(&b, ", may look up the %s input", side)
			}
			for _, stage := range s.stages {
				if stage.Filter != nil && stage.Filter.Exchange == n.Inputs[i] {
					fmt.Fprintf(&b, ", the %s input filters stage %d", side, stage.ID)
				}
			}
		}
		b.WriteString("\n")
	}
	return b.String()
}

func (s *session) fact(words []string) error {
	sizes := make([]int64, 0, len(words))
	for _, w := range words[1:] {
		n, err := plantest.ParseSize(w)
		if err != nil {
			return err
		}
		sizes = append(sizes, n)
	}
	switch words[0] {
	case "splits":
		if s.facts.Splits == nil {
			s.facts.Splits = make(map[int][]plan.Split)
		}
		splits := []plan.Split{}
		for i, n := range sizes[1:] {
			splits = append(splits, plan.Split{Files: []plan.FileRange{{Path: fmt.Sprintf("%d.txt", i), Length: n, Size: n}}, Bytes: n})
		}
		s.facts.Splits[int(sizes[0])] = splits
	case "found": // by a source: the files, and the names that were left out
		s.graph.Nodes[sizes[0]].Source.Found = &plan.Found{Files: int(sizes[1]), LeftOut: int(sizes[2]), Example: "/in/.x\x1b"}
	case "partitions":
		s.facts.Partitions = int(sizes[0])
	case "bytes":
		if s.facts.Bytes == nil {
			s.facts.Bytes = make(map[int][]int64)
		}
		s.facts.Bytes[int(sizes[0])] = sizes[1:]
	case "complete":
		for _, stage := range sizes {
			s.complete(int(stage))
		}
	default:
		return fmt.Errorf("unknown fact")
	}
	return nil
}

func (s *session) complete(stage int) {
	s.facts.Complete = extend(s.facts.Complete, stage)
	s.facts.Complete[stage] = true
}

// extend makes a list long enough for an index.
func extend[T any](list []T, i int) []T {
	return append(list, make([]T, max(0, i+1-len(list)))...)
}

func show(t plan.Task) string {
	switch s := t.Split; {
	case s == nil:
		return fmt.Sprintf("stage %d, task %d: partitions %d to %d\n", t.Stage, t.Index, t.Lo, t.Hi-1)
	case s.Files != nil:
		return fmt.Sprintf("stage %d, task %d: %s, %s\n", t.Stage, t.Index, s.Files[0].Path, units.Bytes(s.Bytes))
	case s.Count == 0:
		return fmt.Sprintf("stage %d, task %d: nothing\n", t.Stage, t.Index)
	default:
		return fmt.Sprintf("stage %d, task %d: items %d to %d, %s\n", t.Stage, t.Index, s.First, s.First+s.Count-1, units.Bytes(s.Bytes))
	}
}

// next returns the tasks that Rules.Next decides for settled stages.
func next(g *plan.Graph, stages []plan.Stage, facts plan.Facts) ([]plan.Task, []int, error) {
	p := rules.describe(Job{Graph: g, Facts: facts}, stages, nil)
	divisions, skip, err := rules.Next(g, p.Stages, facts)
	if err != nil {
		return nil, nil, err
	}
	tasks, err := tasksOf(p.Stages, facts.Splits, divisions)
	return tasks, skip, err
}

func explain(g *plan.Graph, stages []plan.Stage, facts plan.Facts) string {
	return Explain(g, rules.describe(Job{Graph: g, Facts: facts}, stages, nil), facts)
}

// tasksOf returns the tasks of what Next has returned, each with its split.
func tasksOf(stages []plan.Spec, splits map[int][]plan.Split, divisions []plan.Division) (tasks []plan.Task, err error) {
	for i := range divisions {
		s := &stages[divisions[i].Stage]
		more, err := divisions[i].Tasks(s, splits[s.Root])
		if err != nil {
			return nil, err
		}
		tasks = append(tasks, more...)
	}
	return tasks, nil
}
