package sink_test

import (
	"io/fs"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/internal/base/sys/vfs"
	"fletch/local"
)

// drive notes the calls of macOS: s for fsync, F for a flush of the drive, and C for the commit point of an output.
type drive struct {
	vfs.OS
	output string

	mu    sync.Mutex
	calls strings.Builder
}

func (d *drive) note(call string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.calls.WriteString(call)
	return nil
}

func (d *drive) OpenFile(path string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := d.OS.OpenFile(path, flag, perm)
	if err != nil {
		return nil, err
	}
	return driveFile{f, d}, nil
}

func (d *drive) Rename(from, to string, mode vfs.RenameMode) error {
	return d.named(to, d.OS.Rename(from, to, mode))
}

func (d *drive) Link(from, to string) error { return d.named(to, d.OS.Link(from, to)) }

func (d *drive) named(path string, err error) error {
	if err == nil && (path == d.output || path == filepath.Join(d.output, "_SUCCESS")) {
		return d.note("C")
	}
	return err
}

type driveFile struct {
	vfs.File
	drive *drive
}

func (f driveFile) Sync() error        { return f.drive.note("F") }
func (f driveFile) SyncToDrive() error { return f.drive.note("s") }

// callsOf returns the calls of a job that writes some partitions.
func callsOf(t *testing.T, out string, partitions int64, options ...sink.Option) string {
	type row struct{ Day, Value int64 }
	d := &drive{output: out}
	defer vfs.Use(d)()
	synctest.Test(t, func(t *testing.T) {
		job := engine.NewJob("days")
		rows := engine.Map(engine.Range(job, 0, partitions), func(i int64) row { return row{i, i} })
		jsonio.WriteWith(rows, out, append(options, sink.By("Day"))...)
		if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
			t.Fatal(err)
		}
	})
	return d.calls.String()
}

func TestDriveIsFlushedAroundTheCommitPoint(t *testing.T) {
	const partitions = 365
	out := filepath.Join(t.TempDir(), "above", "out")
	for i, options := range [][]sink.Option{nil, {sink.Append()}, {sink.Replace()}} {
		calls := callsOf(t, out, partitions, options...)
		flushes := strings.ReplaceAll(calls, "s", "")
		isOrdered := strings.Contains(calls, "FC") && strings.HasSuffix(calls, "F")
		if flushes != "FCF" || !isOrdered || strings.Count(calls, "s") < 2*partitions {
			t.Errorf("job %d makes the calls %s", i, calls)
		}
	}
}

// The protocol of stores also flushes the drive for its reservation.
func TestFlushesOfCommitByManifest(t *testing.T) {
	var counts []int
	for _, partitions := range []int64{2, 40} {
		out, count := filepath.Join(t.TempDir(), "out"), 0
		for _, mode := range []sink.Option{sink.Append(), sink.Append(), sink.Replace()} {
			calls := callsOf(t, out, partitions, mode, sink.CommitByManifest())
			if !strings.Contains(calls, "FCF") {
				t.Errorf("the calls are %s", calls)
			}
			count += strings.Count(calls, "F")
		}
		counts = append(counts, count)
	}
	if t.Log(counts); counts[0] != counts[1] {
		t.Errorf("the flushes grow with the partitions: %v", counts)
	}
}
