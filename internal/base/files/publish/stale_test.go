package publish

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
)

// TestStalePublisher stalls a publisher at each of its steps on a disk. Meanwhile another process aborts or publishes the job, and the next
// job changes the output. The stale process changes nothing after that, and its result is true.
func TestStalePublisher(t *testing.T) {
	for name, loc := range map[string]func(string) plan.Location{"create": at, "replace": replacing, "append": appending} {
		for _, abort := range []bool{false, true} {
			for next, nextLoc := range map[string]func(string) plan.Location{"replace": replacing, "append": appending} {
				t.Run(fmt.Sprintf("%s, abort %t, then %s", name, abort, next), func(t *testing.T) {
					for steps, stalled := 0, true; stalled && !t.Failed(); steps++ {
						synctest.Test(t, func(t *testing.T) { // others wait for the lock of the stale process
							path := filepath.Join(t.TempDir(), "out")
							stalled = stallPublisher(t, loc(path), nextLoc(path), abort, steps)
						})
					}
				})
			}
		}
	}
}

// stallPublisher returns false if the publisher has fewer steps.
func stallPublisher(t *testing.T, loc, next plan.Location, abort bool, steps int) (stalled bool) {
	fast := hookfs.WithoutSyncs(vfs.OS{})
	hookfs.Use(t, fast)
	// A job writes its name into its part and into the quarantine.
	begin := func(job string, loc plan.Location) func() error {
		must(t, Stage(job, loc))
		o, err := JoinOutput(job, loc)
		must(t, err)
		part, quarantine := writePart(t, o, "a", 0, job), writePart(t, o, "q", 0, job)
		return func() error {
			o, err := AdoptOutput(job, loc)
			must(t, err)
			return o.Publish([]plan.Part{part}, quarantine)
		}
	}
	if loc.Mode != plan.Create {
		must(t, begin("job-0", at(loc.Path))())
	}
	publish := begin("job-1", loc)
	var want []string
	var published bool
	m := &hookfs.Mortal{Fsys: fast, Steps: steps, Stall: func() {
		if stalled = true; abort {
			o, err := AdoptOutput("job-1", loc)
			must(t, errors.Join(err, o.Abort()))
		} else {
			must(t, publish())
		}
		want, _ = readDir(t, loc.Path)
		if published = slices.Contains(want, "job-1"); next.Mode == plan.Replace {
			want = nil
		}
		want = append(want, "job-2")
		must(t, begin("job-2", next)())
	}}
	err := m.Run(publish)
	if !stalled {
		return false
	}
	if says := err == nil || errors.Is(err, ErrPublished); says != published && !errors.Is(err, ErrMaybePublished) {
		t.Errorf("step %d: published: %t, but the error is %v", steps, published, err)
	}
	got, _ := readDir(t, loc.Path)
	quarantine, err := os.ReadFile(filepath.Join(loc.Path, manifest.QuarantineName))
	if !slices.Equal(got, want) || string(quarantine) != strings.Join(want, "") {
		t.Errorf("step %d: the output has %q and the quarantine %q, want %q: %v", steps, got, quarantine, want, err)
	}
	wantAlone(t, loc.Path, "out")
	return true
}
