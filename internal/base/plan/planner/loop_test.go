package planner

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/plantest"
)

// jobOf returns a job for two slots, whose first node reads 40 MiB.
func jobOf(t *testing.T, text string) Job {
	t.Helper()
	g, err := plantest.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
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
		bytes int64    // of each exchange
		want  []string // the stages of a round: root, outputs and tasks
	}{
		{3 << 20, []string{"2 [6] 2", "6 [8] 1", "2 [10 11] 2"}},
		{60 << 20, []string{"2 [4] 4", "5 [6] 2", "6 [8] 1", "2 [7] 32", "9 [10 11] 8"}},
	} {
		p, tasks, err := runAll(&scaled, jobOf(t, pageRank+"write out"), model{bytes: c.bytes, keys: 100})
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
			t.Errorf("%d bytes: %#v", c.bytes, got)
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
	for _, c := range []struct{ job, want string }{ // the root, outputs and partitions of each stage
		{kMeans, "0[4][128] 1[2][128] 2[3 7][1 128] 4[6][128] 4[9][128] 8[9][128] 9[10 11][128 1] 10[12][0]"},
		{
			pageRank + "checkpoint x | write out",
			"0[1 3][128 128] 1[2][128] 2[4 7][128 128] 5[6][128] 6[8][128] 9[10 11][128 1] 10[12][128] 12[][] 12[13][0]",
		},
	} {
		p, err := scaled.Plan(withCheckpoints(jobOf(t, c.job)))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, s := range p.Stages {
			got = append(got, fmt.Sprintf("%d%v%v", s.Root, s.Outputs, s.OutputPartitions))
		}
		if got := strings.Join(got, " "); got != c.want {
			t.Errorf("%s:\n%s, want\n%s", c.job, got, c.want)
		}
	}
}

func TestSmallRoundsUseAllSlots(t *testing.T) {
	const job = `state = read state | iterate
new = state | Send | shuffle combine
last = new | next
new | done
last | `
	for _, c := range []struct {
		after string
		bytes int64
		keys  int
		want  []int // the tasks of the first stages
	}{
		{"write out", 32 << 10, 100, []int{1, 1, 1}},
		{"write out", 1 << 20, 50_000, []int{16, 2, 1}}, // the result is sorted by key
		{"shuffle combine | write out", 1 << 20, 50_000, []int{16, 2, 2}},
		{"checkpoint x | write out", 1 << 20, 50_000, []int{1, 1, 1}},
	} {
		j := withCheckpoints(jobOf(t, job+c.after))
		j.Facts.Splits[0] = oneFile(c.bytes)
		j.Facts.Splits[0][0].Files[0].Divisible = true
		_, tasks, err := runAll(&scaled, j, model{bytes: c.bytes, keys: c.keys})
		if err != nil {
			t.Fatal(err)
		}
		if got := []int{len(tasks[0]), len(tasks[1]), len(tasks[2])}; !slices.Equal(got, c.want) {
			t.Errorf("%s, %d bytes: %v tasks, want %v", c.after, c.bytes, got, c.want)
		}
	}
}
