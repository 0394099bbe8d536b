package replica

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"fletch/internal/disktest"
	"fletch/master/state"
	"fletch/test/loopback"
)

var record = flag.Bool("record", false, "write what testdata/format*.txt say anew: only in a tree with the sources that wrote the directories")

// TestReleasedDirectories opens directories that masters of commit 70b1589 have left when they were killed: one with a log only, one with
// snapshots. All jobs have to be there as they were, and the master has to accept commands.
func TestReleasedDirectories(t *testing.T) {
	for _, name := range []string{"format3-log", "format3-snapshot"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				disktest.Unpack(t, "testdata/"+name+".tar.gz", dir)
				address := loopback.Address()
				r, err := Open(Config{ID: "m1", Cluster: "bf47677548608bba", Dir: filepath.Join(dir, "raft"), Address: address, Listener: listenInMemory(address)})
				if err != nil {
					t.Fatal(err)
				}
				stop := start(r.Run)
				defer func() {
					if err := stop(); err != nil {
						t.Error(err)
					}
				}()
				var have string
				ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
				defer cancel()
				err = r.Leading(ctx, func(context.Context, uint64) error { // which has applied the whole log
					r.Read(func(m *state.Machine) { have = describe(m) })
					cancel()
					return nil
				})
				if have == "" {
					t.Fatal(err)
				}
				golden := "testdata/" + name + ".txt"
				if *record {
					if err := os.WriteFile(golden, []byte(have), 0o644); err != nil {
						t.Fatal(err)
					}
				}
				want, err := os.ReadFile(golden)
				if err != nil {
					t.Fatal(err)
				}
				if have != string(want) {
					t.Errorf("the directory holds\n%s\nnot\n%s", have, want)
				}
			})
		})
	}
}

// later are the metrics that came after commit 70b1589.
const later = " RunNanos:0 WaitNanos:0 ReadNanos:0 WriteNanos:0 Calls:{Done:0 Reused:0 Failed:0 Started:0 Retried:0 InFlight:0 LimitWaitNanos:0}"

// describe returns what a machine knows of jobs and workers as text.
func describe(m *state.Machine) string {
	var b strings.Builder
	s := m.Snapshot()
	for _, w := range s.Workers {
		fmt.Fprintf(&b, "worker %s at %s, epoch %d\n", w.ID, w.Address, w.Epoch)
	}
	for _, j := range s.Jobs {
		fmt.Fprintf(&b, "\njob %s %s, submitted %s: %d operators, plugin %.8s\n", j.ID, j.Status, j.Submitted.UTC(), len(j.Graph.Nodes), j.Code.Plugin)
		if err := j.Err(); err != nil {
			fmt.Fprintf(&b, "  %v\n", err)
		}
		for _, stage := range j.Stages {
			fmt.Fprintf(&b, "  stage %d: %d tasks, %d committed\n", stage.ID, stage.Len(), stage.Committed)
		}
		for _, p := range j.Parts() {
			fmt.Fprintf(&b, "  part %+v\n", p)
		}
		fmt.Fprintf(&b, "  counters %v, metrics %+v\n", j.Counters(), j.Metrics())
	}
	return strings.ReplaceAll(b.String(), later, "")
}
