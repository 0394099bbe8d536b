//go:build integration || kernel

package confine

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/sys/kerneltest"
)

func TestLandlock(t *testing.T) {
	kerneltest.NeedLandlock(t)
	version, err := LandlockVersion()
	if err != nil {
		t.Fatal(err)
	}
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"state/secret": "the secret", "state/work/other/block": "the secret", "alone": "the secret",
		"state/work/own/block": "of this job", "state/plugins/a": "the code", "file": "of the user", "data/staged/part": "a part",
	} {
		write(t, filepath.Join(dir, name), text)
	}
	if err := errors.Join(os.Symlink("state", dir+"/link"), os.Symlink("..", dir+"/data/up")); err != nil {
		t.Fatal(err)
	}
	sandbox := Sandbox{
		Landlock: true, Hide: []string{dir + "/state", dir + "/state/work", dir + "/alone", dir + "/none/secret"},
		Keep: []string{dir + "/state/work/own"}, Read: []string{dir + "/state/plugins"}, Env: []string{"TOKEN=of the job"},
	}
	const denied, hidden = "permission denied", "permission denied: Fletch hides DIR/state from jobs"
	tries := []struct{ what, want string }{
		{"read DIR/state/secret", hidden},
		{"read DIR/state/work/other/block", hidden},
		{"read DIR/link/secret", hidden},
		{"read DIR/alone", "Fletch hides DIR/alone"},
		{"read PARENT/rootDIR/state/secret", denied},
		{"read PARENT/environ", denied},
		{"read PARENT/mem", denied},
		{"write DIR/state/secret", hidden},
		{"write DIR/state/new", hidden},
		{"write DIR/state/plugins/a", hidden},
		{"rename DIR/state DIR/moved", denied},
		{"rename DIR/state/secret DIR/data/moved", denied},
		{"link DIR/state/secret DIR/data/linked", "cross-device link"},
		{"write DIR/new", "jobs can't use new entries of that directory itself: use a subdirectory"},
		{"write DIR/data/up/new", "use a subdirectory"},
		{"read DIR/state/work/own/block", "of this job"},
		{"read DIR/state/plugins/a", "the code"},
		{"read DIR/file", "of the user"},
		{"list DIR", "file\n"},
		{"variable TOKEN", "of the job"},
		{"write DIR/file", ""},
		{"write DIR/state/work/own/new", ""},
		{"rename DIR/data/staged/part DIR/data/part", ""},
	}
	for since, try := range map[int]struct{ what, want string }{
		landlockTruncates: {"truncate DIR/state/secret", hidden},
		LandlockSignals:   {"probe now", "operation not permitted"},
	} {
		if version >= since {
			tries = append(tries, try)
		}
	}
	expand := strings.NewReplacer("DIR", dir, "PARENT", fmt.Sprint("/proc/", os.Getpid())).Replace
	for _, try := range tries {
		output := confined(t, sandbox, strings.Fields(expand(try.what))...)
		if try.want == "" && output != "" || !strings.Contains(output, expand(try.want)) || strings.Contains(output, "the secret") {
			t.Errorf("%s: %q, want %q", try.what, output, try.want)
		}
	}
}
