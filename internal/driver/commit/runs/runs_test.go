package runs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"fletch/engine/exec"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

var bucket *objecttest.Memory

func TestMain(m *testing.M) {
	object.Register("bucket", func(context.Context, string, url.Values) (object.Client, error) { return bucket, nil })
	goleak.VerifyTestMain(m)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// try is a job of run "monday", with two outputs that append.
type try struct {
	Record
	Try
	t *testing.T
}

// list lists a job that takes all holders for dead.
func list(t *testing.T, dir, job string) *try {
	t.Helper()
	folder, err := provider.FolderAt(t.Context(), dir)
	must(t, err)
	g := &plan.Graph{Job: "job", Submitted: 1, Run: &plan.RunSpec{ID: "monday", Dir: dir, Lease: plan.DefaultLease}}
	for i, path := range []string{"/a", "/b"} {
		g.Nodes = append(g.Nodes, plan.Node{ID: i, Kind: plan.Sink, Sink: &plan.Location{Path: path, Mode: plan.Append}})
	}
	j := &try{Store: folder, Graph: g, Job: job, t: t}
	snapshot, err := j.Read(t.Context())
	must(t, err)
	j.Try = Try{Run: Identity{Name: "monday", Submitted: 1}, Dead: snapshot.Dead}
	j.Seen = Decisions(g, snapshot.Runs, j.Try)
	return j
}

func (j *try) own() (own []Output) {
	for _, n := range j.Graph.Sinks() {
		own = append(own, Output{Key: Key(j.Graph, n), ID: fmt.Sprint(j.Job, "-", n.ID), State: Begun})
	}
	return own
}

func (j *try) claim() ([]Output, error) { return j.Claim(j.t.Context(), j.Try, nil, j.own(), "") }

// decide claims the run, decides it, and marks its outputs.
func (j *try) decide(states ...State) {
	j.t.Helper()
	_, err := j.claim()
	must(j.t, err)
	decided, err := j.Decide(j.t.Context(), j.own())
	must(j.t, err)
	for i, state := range states {
		must(j.t, j.Mark(j.t.Context(), decided[i].ID, state))
	}
}

func TestTakeoverEndsTheOldHoldersSay(t *testing.T) {
	dir := t.TempDir()
	old := list(t, dir, "old")
	_, err := old.claim()
	must(t, err)
	if left, err := list(t, dir, "new").claim(); err != nil || len(left) != 2 {
		t.Fatalf("%v are left: %v", left, err)
	}
	if _, err := old.Decide(t.Context(), old.own()); !errors.Is(err, ErrNotHeld) {
		t.Error(err)
	}
	if _, err := old.claim(); !errors.As(err, new(*plan.BusyError)) {
		t.Errorf("a late claim: %v", err)
	}
}

func TestDecisionAfterTheListing(t *testing.T) {
	dir := t.TempDir()
	old := list(t, dir, "old")
	_, err := old.claim()
	must(t, err)
	next := list(t, dir, "new")
	old.decide(Published)
	if _, err := next.claim(); !errors.As(err, new(*plan.BusyError)) {
		t.Error(err)
	}
}

func TestWhatALaterTryRemoves(t *testing.T) {
	for second, want := range map[State]int{Decided: 1, Committing: 1, Refused: 1, Lost: 2} {
		dir := t.TempDir()
		list(t, dir, "first").decide(Published, second)
		left, err := list(t, dir, "second").claim()
		if err != nil || len(left) != want || left[0].ID != "first-0" {
			t.Errorf("after an output that is %s, it removes %v: %v", second, left, err)
		}
	}
}

func TestOnlySoManyFailedRuns(t *testing.T) {
	c := content{Runs: []*Run{{Outputs: []Output{{State: Decided}}}, {Outputs: []Output{{State: Begun}}}}}
	for i := range maxRuns + 5 {
		c.Runs = append(c.Runs, &Run{Name: fmt.Sprint(i)})
	}
	if c.forget(nil); len(c.Runs) != maxRuns+2 || !c.Runs[0].Has(Decided) || c.Runs[2].Name != "5" {
		t.Errorf("%d runs are left, the third is %q", len(c.Runs), c.Runs[2].Name)
	}
}

// TestSwapsInAFolder counts in a file that is removed at every third step, together with its directory.
func TestSwapsInAFolder(t *testing.T) {
	t.Run("disk", func(t *testing.T) { countIn(t, filepath.Join(t.TempDir(), "runs")) })
	bucket = new(objecttest.Memory)
	t.Run("store", func(t *testing.T) { countIn(t, fmt.Sprintf("bucket://b%p/runs", bucket)) })
}

func countIn(t *testing.T, path string) {
	var mu sync.Mutex
	steps := map[string]int{}
	var counting sync.WaitGroup
	for range 4 {
		folder, err := provider.FolderAt(t.Context(), path)
		must(t, err)
		counting.Go(func() {
			for done := 0; done < 30; {
				old, err := folder.Load(t.Context(), "n")
				next := map[string][]byte{"": []byte("1"), "1": []byte("2")}[string(old)]
				if err == nil {
					err = folder.Swap(t.Context(), "n", old, next)
				}
				if errors.Is(err, exec.ErrConflict) {
					continue
				}
				if err == nil && next == nil {
					err = folder.Remove(t.Context(), "")
				}
				if err != nil {
					t.Error(err)
				}
				mu.Lock()
				steps[string(old)]++
				mu.Unlock()
				done++
			}
		})
	}
	// In a store, several calls may take one removal for theirs.
	if counting.Wait(); steps[""] != steps["1"] && steps[""] != steps["1"]+1 {
		t.Errorf("the swaps were from %v", steps)
	}
}

func TestDamagedRecord(t *testing.T) {
	for text, want := range map[string]string{
		`{"format":4}`: "a later release",
		`{"format":1`:  "unexpected end",
		`{"format":1,"runs":[{"outputs":[{"id":"../x","state":"begun"}]}]}`: "no job has written",
	} {
		j := list(t, t.TempDir(), "job")
		must(t, os.WriteFile(filepath.Join(j.Graph.Run.Dir, j.key()), []byte(text), 0o600))
		if _, err := j.Read(t.Context()); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func FuzzRecord(f *testing.F) {
	text, err := json.Marshal(content{Format: format, Runs: []*Run{{
		Name: "monday", Holder: &holder{Job: "old"}, Files: Files{"x": {Names: []byte("123")}}, Outputs: []Output{{ID: "old-0", State: Lost}},
	}}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(text)
	f.Fuzz(func(t *testing.T, text []byte) {
		c, err := parse(text)
		if err != nil {
			return
		}
		j := list(t, t.TempDir(), "job")
		if j.Record.claim(&c, j.Try, nil, j.own(), "") == nil && c.held("job") == nil {
			t.Errorf("the job holds none of %+v", c.Runs)
		}
		c.forget(nil)
	})
}
