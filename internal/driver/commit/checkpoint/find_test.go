package checkpoint

import (
	"os"
	"path/filepath"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/planner"
)

// checkpointed begins a run with --resume that stores the records of a file in two checkpoints, one after the other. It returns the ID under
// which the second one's pieces are stored.
func checkpointed(t *testing.T, dir, job, stamp, firstVersion string) string {
	t.Helper()
	forward := &plan.Shuffle{Partitioning: plan.ByInput}
	g := &plan.Graph{Job: "runs", Checkpoints: &plan.Checkpoints{Dir: dir + "/c", Resume: true}, Nodes: []plan.Node{
		{Kind: plan.Source, Source: &plan.Input{Patterns: []string{"/in"}}},
		{ID: 1, Kind: plan.Exchange, Inputs: []int{0}, Exchange: forward, Checkpoint: &plan.Checkpoint{Name: "one", Version: firstVersion}},
		{ID: 2, Kind: plan.Exchange, Inputs: []int{1}, Exchange: forward, Checkpoint: &plan.Checkpoint{Name: "two"}},
		{ID: 3, Kind: plan.Sink, Inputs: []int{2}, Sink: &plan.Location{Path: dir + "/out"}},
	}}
	splits := map[int][]plan.Split{0: {{Files: []plan.FileRange{{Path: "/in", Length: 8, Size: 8, Stamp: stamp}}}}}
	s, err := Load(t.Context(), job, g, Terms{})
	must(t, err)
	g.Earlier, err = s.Find(t.Context(), splits, 0)
	must(t, err)
	stages, err := planner.DefaultRules().Stages(g)
	must(t, err)
	stages, err = planner.DefaultRules().Settle(g, stages, plan.Facts{Splits: splits})
	must(t, err)
	s.Finish(splits, planner.NewReuse(g, stages, "", nil).Volatile)
	must(t, Begin(t.Context(), g))
	return g.StoredOf(2).ID
}

func TestPiecesOfAnEarlierRun(t *testing.T) {
	for name, test := range map[string]struct {
		stamps, versions [2]string // by run
		kept             bool
	}{
		"nothing has changed":                  {stamps: [2]string{"a", "a"}, kept: true},
		"a file of the same size is new":       {stamps: [2]string{"a", "b"}},
		"the file has no version":              {},
		"the checkpoint before it has changed": {stamps: [2]string{"a", "a"}, versions: [2]string{"1", "2"}},
	} {
		dir := t.TempDir()
		first := checkpointed(t, dir, "first", test.stamps[0], test.versions[0])
		if kept := checkpointed(t, dir, "second", test.stamps[1], test.versions[1]) == first; kept != test.kept {
			t.Errorf("%s: the pieces are kept: %t", name, kept)
		}
	}
}

// TestDamagedRecordIsNotResumed checks that a job does not start afresh if it can't tell what it has published.
func TestDamagedRecordIsNotResumed(t *testing.T) {
	g := begun(t, t.TempDir(), "first")
	must(t, os.Truncate(filepath.Join(g.Checkpoints.Dir, recordName), 10))
	_, err := Load(t.Context(), "second", g, Terms{})
	wantError(t, err, "can't tell which outputs it has published")
}
