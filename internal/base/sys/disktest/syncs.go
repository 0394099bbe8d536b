package disktest

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// Syncs calls write with an empty directory. It checks that write syncs the wanted files and directories in it, in this
// order, and that write fails if any of these syncs fails. A name is relative to the directory, and is the file's name
// at the time of the sync. It may be a pattern for filepath.Match. write must sync on its own goroutine.
func Syncs(t *testing.T, write func(dir string) error, want ...string) {
	t.Helper()
	have, err := run(t, write, -1)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.EqualFunc(have, want, matches) {
		t.Fatalf("synced are %q, want %q", have, want)
	}
	for i, name := range have {
		if _, err := run(t, write, i); err == nil || !strings.Contains(err.Error(), unix.EIO.Error()) {
			t.Errorf("%s can't be synced, and the error is %v, want %v", name, err, unix.EIO)
		}
	}
}

var fsyncs = []uint32{unix.SYS_FSYNC, unix.SYS_FDATASYNC}

// run calls write and returns what it synced. The sync with the index broken fails.
func run(t *testing.T, write func(dir string) error, broken int) (synced []string, err error) {
	t.Helper()
	dir := t.TempDir()
	watching := watch(fsyncs, func(q notification) (reply, error) {
		path, err := pathOf(q.args[0])
		if err != nil {
			return reply{}, err
		}
		name, err := filepath.Rel(dir, path)
		if err != nil {
			return reply{}, err
		}
		if !filepath.IsLocal(name) {
			return proceed, nil
		}
		synced = append(synced, name)
		if len(synced) == broken+1 {
			return refuse(unix.EIO), nil
		}
		return proceed, nil
	}, func() { err = write(dir) })
	if watching != nil {
		t.Fatal(watching)
	}
	return synced, err
}

func matches(name, pattern string) bool {
	ok, err := filepath.Match(pattern, name)
	return ok && err == nil
}
