package replica

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"fletch/master/state"
)

// TestNeeded asks a replica that does not run yet which uploads its jobs need.
func TestNeeded(t *testing.T) {
	for name, l := range map[string]limits{"log": {}, "snapshot and log": {bytes: 1 << 30, entries: 15, trailing: 1}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newClusterWith(t, 1, l)
				jobs := map[string]string{} // by plugin
				submit := func(id string) {
					s := submitOf(id, 1)
					s.Code.Plugin = fmt.Sprintf("%x", sha256.Sum256([]byte(id)))
					jobs[s.Code.Plugin] = id
					c.must(s)
				}
				end := func(id string) { c.must(state.Cancel{Job: id, At: epoch}, state.Cleaned{Job: id}) }
				submit("early")
				submit("ended")
				end("ended")
				for range 15 {
					c.must(state.Cleaned{Job: "nothing"})
					synctest.Wait()
				}
				submit("late")
				submit("perhaps") // its end may lack a quorum, for all that the log says
				end("perhaps")
				check := func(r *Replica, want string) {
					t.Helper()
					needed, err := r.Needed()
					var names []string
					for plugin, id := range jobs {
						if needed[plugin] {
							names = append(names, id)
						}
					}
					slices.Sort(names)
					if got := strings.Join(names, " "); err != nil || got != want {
						t.Errorf("%q are needed, want %q (%v)", got, want, err)
					}
				}
				c.stop("m1")
				m, r := c.masters["m1"], c.open("m1", Config{})
				check(r, "early late perhaps")
				m.replica, m.stop = r, start(r.Run)
				c.must(state.Cleaned{Job: "nothing"})
				check(r, "early late")
			})
		})
	}
}

// FuzzRecords gives damaged files of the log to what reads them on a full disk.
func FuzzRecords(f *testing.F) {
	f.Add(append(make([]byte, segmentHeader), entryFrame, 0, 0, 0, 1, 0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0, commitFrame, 0, 0, 0, 0, 0, 0, 0, entryFrame, 0, 0, 0, 9, 0, 0, 0))
	f.Fuzz(func(t *testing.T, content []byte) {
		if records, want := recordsOf(content), readTail(content).entries; len(records) != want {
			t.Errorf("%d records, want %d", len(records), want)
		}
	})
}
