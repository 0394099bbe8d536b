package jobinput_test

import (
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
)

// unreadable is a file system that can't tell whether the files with a name exist.
func unreadable(name string) vfs.FS {
	return hookfs.New(vfs.OS{}, hookfs.OpLookUp, func(c hookfs.Call) error {
		if filepath.Base(c.Path) == name {
			return unix.EIO
		}
		return c.Perform()
	})
}

func wantIOError(t *testing.T, fsys vfs.FS, do func() error) {
	t.Helper()
	if err := hookfs.RunOn(fsys, do); !errors.Is(err, unix.EIO) {
		t.Errorf("got %v, want the I/O error", err)
	}
}

func replacing(path string) plan.Location {
	return plan.Location{Path: path, Suffix: ".txt", Mode: plan.Replace}
}

func appending(path string) plan.Location {
	return plan.Location{Path: path, Suffix: ".txt", Mode: plan.Append}
}

// publishText publishes an output of one process.
func publishText(t *testing.T, job string, loc plan.Location, texts ...string) {
	t.Helper()
	o, err := publish.NewOutput(job, loc)
	must(t, err)
	var parts []plan.Part
	for i, text := range texts {
		parts = append(parts, writePart(t, o, "a", i, text))
	}
	must(t, o.Publish(parts))
}

// Races are file systems for concurrent publishers on a fake clock. Those that wait for the lock get it before the
// winner removes the old directory, or while it does.
var Races = []vfs.FS{
	vfs.OS{},
	hookfs.New(vfs.OS{}, hookfs.OpLock, func(c hookfs.Call) error {
		if locked, _ := c.File.TryLock(); !locked {
			time.Sleep(publish.ListTime)
		}
		return c.Perform()
	}),
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func writePart(t *testing.T, o publish.Output, attempt string, partition int, text string) plan.Part {
	t.Helper()
	w, err := o.Create(attempt, partition)
	must(t, err)
	_, err = w.Write([]byte(text))
	must(t, err)
	w.AddRows(1)
	p, err := w.Commit()
	must(t, err)
	if p.Partition != partition || p.Bytes != int64(len(text)) || p.CRC32C != crc32.Checksum([]byte(text), localfs.Castagnoli) {
		t.Errorf("committed %+v for %d bytes of partition %d", p, len(text), partition)
	}
	return p
}

// publishAs publishes an output as a mortal process.
func publishAs(m *hookfs.Mortal, o publish.Output, parts []plan.Part, quarantine ...plan.Part) error {
	return m.Run(func() error { return o.Publish(parts, quarantine...) })
}

func at(path string) plan.Location { return plan.Location{Path: path, Suffix: ".txt"} }

// wantAlone checks the names in the parent directory of an output.
func wantAlone(t *testing.T, path string, names ...string) {
	t.Helper()
	entries, err := os.ReadDir(filepath.Dir(path))
	must(t, err)
	var found []string
	for _, e := range entries {
		found = append(found, e.Name())
	}
	if !slices.Equal(found, names) {
		t.Errorf("next to the output is %q, want %q", found, names)
	}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
