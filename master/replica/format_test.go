package replica

import (
	"bytes"
	"context"
	"crypto/sha256"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"fletch/internal/plan"
	"fletch/internal/sys/disktest"
	"fletch/internal/sys/durable"
	"fletch/master/state"
	"fletch/test/loopback"
)

var record = flag.Bool("record", false, "write what testdata/format*.txt say anew: only in a tree with the sources of commit 39442aeb")

// TestReleasedDirectories opens directories that masters of versions 1.0, 1.7 and 1.8 have left when they were killed. One of 1.0 has snapshots,
// the others only a log. Those of 1.7 and 1.8 have jobs with several partitions, joins and sorts, and that of 1.8 also calls, checkpoints and loops.
//
// All jobs have to be there as they were. The state must be the one that a master of 1.8 derives, byte for byte, because the two share clusters.
func TestReleasedDirectories(t *testing.T) {
	for _, name := range []string{"format3-log", "format3-snapshot", "format3-1.7", "format3-1.8"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				disktest.Unpack(t, "testdata/"+name+".tar.gz", dir)
				var owner identity
				if err := durable.Read(filepath.Join(dir, "raft", identityName), &owner); err != nil {
					t.Fatal(err)
				}
				address := loopback.Address()
				r, err := Open(Config{ID: "m1", Cluster: owner.Cluster, Dir: filepath.Join(dir, "raft"), Address: address, Listener: listenInMemory(address)})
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
				var snapshot []byte
				ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
				defer cancel()
				err = r.Leading(ctx, func(context.Context, uint64) error { // which has applied the whole log
					r.Read(func(m *state.Machine) { have, snapshot = describe(m), encodeSnapshot(t, m) })
					cancel()
					return nil
				})
				if have == "" {
					t.Fatal(err)
				}
				if loaded, _, err := readSnapshot(bytes.NewReader(snapshot)); err != nil || describe(loaded) != have {
					t.Errorf("its snapshot holds another state: %v", err)
				}
				have += fmt.Sprintf("\nsnapshot %x\n", sha256.Sum256(snapshot))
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
		parts := j.Parts()
		for _, sink := range slices.Sorted(maps.Keys(parts)) {
			fmt.Fprintf(&b, "  part %+v\n", parts[sink])
		}
		fmt.Fprintf(&b, "  counters %v, metrics %+v\n", j.Counters(), metricsOf(j))
	}
	return strings.ReplaceAll(strings.ReplaceAll(b.String(), " Records:0", ""), later, "") // 1.9 has added Records
}

// metricsOf returns the sums over the committed attempts.
func metricsOf(j *state.Job) (sum plan.Metrics) {
	for _, s := range j.Stages {
		sum.Add(s.Metrics)
	}
	return sum
}
