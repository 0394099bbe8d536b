package attempt

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/mergesort"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
)

// failedList holds any number of lines of the quarantine, and sorts them by file and offset. Most arrive in that order, and make one run.
type failedList struct {
	stored  scratch
	runs    []int64 // where each sorted run begins in stored
	lastKey []byte  // of the last run
	pending []entry
	bytes   int // of pending

	file, absolute string // of the last record
}

// entry is a failed record: the sizes of the entry and its key in 4 bytes each, the ID, the key and the line.
type entry []byte

const entryHead = 8 + idBytes

func (e entry) id() plan.RecordID { return plan.RecordID(e[8:]) }
func (e entry) key() []byte       { return e[entryHead:][:binary.LittleEndian.Uint32(e[4:])] }
func (e entry) line() []byte      { return e[entryHead+len(e.key()):] }

func (l *failedList) add(f *exec.FailedRecord) error {
	if f.File != l.file {
		l.file, l.absolute = f.File, f.File
		if path, err := pathname.Absolute(f.File); err == nil && f.File != "" {
			l.absolute = path
		}
	}
	f.File = l.absolute
	return l.addLine(f.ID, binary.BigEndian.AppendUint64([]byte(l.file+"\x00"), uint64(f.Offset)), f.Line())
}

func (l *failedList) addLine(id plan.RecordID, key, line []byte) error {
	e := slices.Concat(make([]byte, 8), id[:], key, line)
	binary.LittleEndian.PutUint32(e, uint32(len(e)))
	binary.LittleEndian.PutUint32(e[4:], uint32(len(key)))
	if l.pending, l.bytes = append(l.pending, e), l.bytes+len(e); l.bytes < scratchBytes {
		return nil
	}
	return l.flush()
}

func (l *failedList) flush() error {
	if len(l.pending) == 0 {
		return nil
	}
	slices.SortStableFunc(l.pending, func(a, b entry) int { return bytes.Compare(a.key(), b.key()) })
	at, all := l.stored.size, slices.Concat(l.pending...)
	if at == 0 || bytes.Compare(l.pending[0].key(), l.lastKey) < 0 {
		l.runs = append(l.runs, at)
	}
	l.lastKey, l.pending, l.bytes = l.pending[len(l.pending)-1].key(), nil, 0
	if err := l.stored.grow(int64(len(all))); err != nil {
		return err
	}
	return l.stored.put(all, at)
}

// each calls f with the entries in their order. An entry is valid until f returns.
func (l *failedList) each(t *exec.Task, f func(entry) error) error {
	if err := l.flush(); err != nil || len(l.runs) == 0 {
		return err
	}
	var runs []mergesort.Cursor
	bounds := append(slices.Clip(l.runs), l.stored.size)
	for i, at := range l.runs {
		runs = append(runs, &entryCursor{in: bufio.NewReader(io.NewSectionReader(&l.stored, at, bounds[i+1]-at))})
	}
	for merged := mergesort.NewMerger(runs); t.Context.Err() == nil; t.Alive() {
		if more, err := merged.Next(); !more {
			return err
		}
		if err := f(*(*entry)(merged.Record())); err != nil {
			return err
		}
	}
	return context.Cause(t.Context)
}

// entryCursor is the mergesort.Cursor of a run.
type entryCursor struct {
	in      *bufio.Reader
	current entry
}

func (c *entryCursor) Next() (bool, error) {
	size, err := c.in.Peek(4)
	if err == io.EOF {
		return false, nil
	} else if err != nil {
		return false, err
	}
	c.current = append(c.current[:0], make([]byte, binary.LittleEndian.Uint32(size))...)
	_, err = io.ReadFull(c.in, c.current)
	return err == nil, err
}

func (c *entryCursor) Key() []byte            { return c.current.key() }
func (c *entryCursor) Record() unsafe.Pointer { return unsafe.Pointer(&c.current) }
func (*entryCursor) Close()                   {}
