package planner

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"fletch/internal/plan"
	"fletch/internal/plan/plantest"
)

// jobOf returns a job for two slots, whose first node reads 40 MiB.
func jobOf(t *testing.T, text string, version uint32) Job {
	t.Helper()
	g, err := plantest.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	g.PlanVersion = version
	return Job{Graph: g, Facts: plan.Facts{Splits: map[int][]plan.Split{0: oneFile(40 << 20)}, Slots: 2}}
}

const pageRank = `edges = read links
ranks = edges | shuffle combine | iterate
a = edges | shuffle keep
b = ranks | shuffle keep
sums = inner a b | shuffle rounds
c = ranks | shuffle keep
d = sums | shuffle keep
new = left c d
last = new | next
new | done
last | `

func TestRoundOfPageRank(t *testing.T) {
	for _, c := range []struct {
		version uint32
		bytes   int64    // of each exchange
		want    []string // the stages of a round: root, outputs and tasks
	}{
		{plan.Version, 3 << 20, []string{"2 [6] 2", "6 [8] 1", "2 [10 11] 5"}},
		{plan.Version, 60 << 20, []string{"2 [4] 4", "5 [6] 2", "6 [8] 1", "2 [7] 32", "9 [10 11] 4"}},
		{1, 3 << 20, []string{"2 [4 7] 13", "5 [6] 4", "6 [8] 1", "9 [10 11] 4"}},
	} {
		p, tasks, err := runAll(&scaled, jobOf(t, pageRank+"write out", c.version), model{bytes: c.bytes, keys: 100})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for i, s := range p.Stages {
			if s.Loop != 0 && len(tasks[i]) > 0 {
				got = append(got, fmt.Sprint(s.Root, s.Outputs, len(tasks[i])))
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("version %d, %d bytes: %#v", c.version, c.bytes, got)
		}
	}
}

// The stages decide the layout of a checkpoint, and which input is looked up.
func TestLoopsThatKeepTheirStages(t *testing.T) {
	const kMeans = `points = read points
centres = items 10 8 | iterate
all = centres | shuffle one
a = points | shuffle row | Nearest with all | shuffle keep
b = centres | shuffle keep
new = inner a b | shuffle combine
last = new | next
new | done
last | write out`
	for _, text := range []string{kMeans, pageRank + "checkpoint x | write out"} {
		stagesOf := func(version uint32) []plan.Stage {
			j := jobOf(t, text, version)
			stages, err := scaled.Stages(j.Graph)
			if err == nil {
				stages, err = scaled.Settle(j.Graph, stages, j.Facts)
			}
			if err != nil {
				t.Fatal(err)
			}
			for i := range stages {
				stages[i].PausesFilters = false // it is set only where no output can tell
			}
			return stages
		}
		if got, want := stagesOf(plan.Version), stagesOf(1); !reflect.DeepEqual(got, want) {
			t.Errorf("%s:\n%+v, want\n%+v", text, got, want)
		}
	}
}
