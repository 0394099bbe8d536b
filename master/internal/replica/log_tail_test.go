package replica

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"fletch/test/seed"
)

// crashes lets raft-wal write a log, and looks before each step at what a crash would leave.
type crashes struct {
	types.VFS
	t      *testing.T
	random *rand.Rand
	dir    string
	last   atomic.Uint64 // the last entry that must not be lost
	steps  int
}

type crashingMeta struct {
	meta
	*crashes
}

type crashingFile struct {
	types.WritableFile
	*crashes
	name string
}

func (m *crashingMeta) CommitState(list types.PersistentState) error {
	m.crash("the list is written", nil)
	return m.meta.CommitState(list)
}

func (c *crashes) Create(dir, name string, size uint64) (types.WritableFile, error) {
	c.crash("a file is made", nil)
	c.crash("a file has no room yet", func(dir string) error { return os.WriteFile(filepath.Join(dir, name), nil, 0o600) })
	f, err := c.VFS.Create(dir, name, size)
	return &crashingFile{f, c, name}, err
}

func (c *crashes) Delete(dir, name string) error {
	c.crash("a file is deleted", nil)
	return c.VFS.Delete(dir, name)
}

// WriteAt also leaves only parts of each write: after a crash of the machine these may be any parts.
func (f *crashingFile) WriteAt(p []byte, at int64) (int, error) {
	leave := func(part []byte, at int64) func(string) error {
		return func(dir string) error {
			to, err := os.OpenFile(filepath.Join(dir, f.name), os.O_WRONLY, 0)
			if err != nil {
				return err
			}
			_, err = to.WriteAt(part, at)
			return errors.Join(err, to.Close())
		}
	}
	f.crash("the commit of a write is missing", leave(p[:len(p)-frameBytes], at))
	if cut := f.random.IntN(len(p)); f.random.IntN(2) == 0 {
		f.crash("the end of a write is missing", leave(p[:cut], at))
	} else {
		f.crash("the beginning of a write is missing", leave(p[cut:], at+int64(cut)))
	}
	return f.WritableFile.WriteAt(p, at)
}

// crash checks that a master continues with the files as they are, without the loss of an entry.
func (c *crashes) crash(when string, leave func(dir string) error) {
	c.steps++
	dir, err := os.MkdirTemp(c.t.TempDir(), "")
	if err == nil {
		err = os.CopyFS(dir, os.DirFS(c.dir))
	}
	if err == nil && leave != nil {
		err = leave(dir)
	}
	if err == nil {
		err = goesOn(c.t, dir, c.last.Load())
	}
	if err := errors.Join(err, os.RemoveAll(dir)); err != nil {
		c.t.Errorf("step %d, as %s: %v", c.steps, when, err)
	}
}

// goesOn opens a log, fills more than one of its files, and opens it again.
func goesOn(t *testing.T, dir string, last uint64) error {
	d, err := openSmallLog(t, dir)
	if err != nil {
		return err
	}
	end, err := d.LastIndex()
	if err != nil || end < last {
		return errors.Join(err, fmt.Errorf("it ends at entry %d, not at %d", end, last), d.Close())
	}
	for range 3 {
		end++
		err = errors.Join(err, d.StoreLog(entryOf(end, 5000)))
	}
	if err := errors.Join(err, d.markEnd(), d.Close()); err != nil {
		return err
	}
	if d, err = openSmallLog(t, dir); err != nil {
		return err
	}
	return errors.Join(d.verify(), d.Close())
}

func entryOf(index uint64, bytes int) *raft.Log {
	return &raft.Log{Index: index, Term: 1, Data: encodeEntry(make([]byte, bytes))}
}

// TestCrashAtEachStep grows and shortens a log as raft does. Whatever a crash leaves, a master must continue with it.
func TestCrashAtEachStep(t *testing.T) {
	c := &crashes{VFS: fs.New(), t: t, random: seed.Rand(t), dir: t.TempDir()}
	f := newFailure()
	files, err := wal.Open(c.dir, wal.WithMetaStore(&crashingMeta{meta{failure: f}, c}), wal.WithSegmentFiler(segment.NewFiler(c.dir, c)),
		wal.WithSegmentSize(8<<10), wal.WithLogger(newRaftLog(discard)))
	if err != nil {
		t.Fatal(err)
	}
	log := &disk{store: files, deadline: testTimeout, failure: f}
	write := func(from, to uint64) {
		t.Helper()
		for next := from; next <= to; {
			batch := []*raft.Log{entryOf(next, 2500)}
			if next++; next <= to {
				batch = append(batch, entryOf(next, 1000))
				next++
			}
			if err := log.StoreLogs(batch); err != nil {
				t.Fatal(err)
			}
			c.last.Store(next - 1)
		}
	}
	cut := func(from, to, last uint64) {
		t.Helper()
		c.last.Store(last)
		if err := log.DeleteRange(from, to); err != nil {
			t.Fatal(err)
		}
	}
	write(1, 10)
	cut(1, 5, 10)
	cut(10, 10, 9) // a new leader has other entries
	write(10, 13)
	cut(6, 13, 0) // a snapshot replaces them
	write(100, 105)
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}
	t.Logf("%d crashes", c.steps)
}

// TestNoRoomForTheNextFile makes writing the list of files fail when a file is full. The log says why it takes no more
// entries, and continues after it is opened again.
func TestNoRoomForTheNextFile(t *testing.T) {
	dir := t.TempDir()
	d, err := openSmallLog(t, dir)
	if err != nil {
		t.Fatal(err)
	}
	obstacle := filepath.Join(dir, metaName+".tmp")
	if err := os.Mkdir(obstacle, 0o700); err != nil {
		t.Fatal(err)
	}
	last := uint64(0)
	for err == nil {
		last++
		err = d.StoreLog(entryOf(last, 1000))
	}
	if why := d.failure.cause().Error(); !strings.Contains(why, "write the list of the log's files") || !strings.Contains(why, obstacle) {
		t.Errorf("entry %d can't be written: %s", last, why)
	}
	if err := errors.Join(d.Close(), os.Remove(obstacle), goesOn(t, dir, last-1)); err != nil {
		t.Error(err)
	}
}

// TestDamageBeforeTheEnd flips a byte in the log of a killed master. Only the last write may have been interrupted.
// Damage before it must not end the log early.
func TestDamageBeforeTheEnd(t *testing.T) {
	dir := t.TempDir()
	d, err := openSmallLog(t, dir)
	const last = 8
	for i := range uint64(last) {
		err = errors.Join(err, d.StoreLog(entryOf(i+1, 20)))
	}
	if err := errors.Join(err, d.Close()); err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*.wal"))
	content, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	entry := (readTail(content).end - segmentHeader) / last
	for at := range segmentHeader + (last-3)*entry {
		content[at] ^= 0x20
		if err := os.WriteFile(files[0], content, 0o600); err != nil {
			t.Fatal(err)
		}
		content[at] ^= 0x20
		d, err := openSmallLog(t, dir)
		if err != nil {
			continue
		}
		end, err := d.LastIndex()
		if errors.Join(err, d.verify()) == nil && end < last {
			t.Errorf("byte %d is damaged, and the log ends at entry %d", at, end)
		}
		if err := d.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// If a file of the log is gone, this is damage, and not a file that is yet to be created.
func TestMissingFile(t *testing.T) {
	dir := t.TempDir()
	d, err := openSmallLog(t, dir)
	if err != nil {
		t.Fatal(err)
	}
	for i := range uint64(4) {
		err = errors.Join(err, d.StoreLog(entryOf(i+1, 5000)))
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err := errors.Join(err, d.Close(), os.Remove(files[0])); err != nil {
		t.Fatal(err)
	}
	if _, err := openSmallLog(t, dir); !errors.Is(err, errDamaged) {
		t.Errorf("it is opened with: %v", err)
	}
}

// FuzzReadTail looks for a file that can't be read to its end.
func FuzzReadTail(f *testing.F) {
	f.Add(append(make([]byte, segmentHeader), entryFrame, 0, 0, 0, 1, 0, 0, 0, 'x', 0, 0, 0, 0, 0, 0, 0, commitFrame, 0, 0, 0, 0, 0, 0, 0))
	f.Fuzz(func(t *testing.T, content []byte) {
		if found := readTail(content); found.end > len(content) || found.index > found.end {
			t.Errorf("%+v of %d bytes", found, len(content))
		}
	})
}

func TestReadWritten(t *testing.T) {
	const block = 64 << 10
	for _, test := range []struct{ size, nonzero, want int }{ // nonzero counts from 1
		{0, 0, 0},
		{3 * block, 0, 0},
		{3 * block, 1, block},
		{3 * block, block, block},
		{3 * block, block + 1, 2 * block},
		{2*block + 5, 2*block + 1, 2*block + 5},
		{2*block + 5, 2 * block, 2 * block},
	} {
		data := make([]byte, test.size)
		if test.nonzero > 0 {
			data[test.nonzero-1] = 1
		}
		f, err := os.CreateTemp(t.TempDir(), "")
		if err != nil {
			t.Fatal(err)
		}
		_, written := f.Write(data)
		content, size, err := readWritten(f)
		if err := errors.Join(written, err, f.Close()); err != nil || size != int64(test.size) || !bytes.Equal(content, data[:test.want]) {
			t.Errorf("%+v: %d of %d bytes: %v", test, len(content), size, err)
		}
	}
}

// TestLogFrames fails if raft-wal changes the layout of its files.
func TestLogFrames(t *testing.T) {
	dir := t.TempDir()
	d, err := openSmallLog(t, dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(d.StoreLog(entryOf(1, 21)), d.StoreLog(entryOf(2, 8<<10)), d.Close()); err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*.wal"))
	content, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	var kinds []byte
	for f := range logFrames(content, segmentHeader) {
		kinds = append(kinds, f.kind)
	}
	if want := []byte{entryFrame, commitFrame, entryFrame, indexFrame, commitFrame}; !slices.Equal(kinds, want) {
		t.Errorf("the frames are %v, want %v", kinds, want)
	}
	if got := readTail(content); got.entries != 2 || got.end != len(content) {
		t.Errorf("the tail of %d bytes is %+v", len(content), got)
	}
}
