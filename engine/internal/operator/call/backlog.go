package call

import (
	"io"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/spill"
	"fletch/internal/base/data/batch"
)

// backlog is a queue of records that are all added before the first one is taken. What does not fit into the task's share goes to disk.
type backlog struct {
	task    *exec.Task
	typ     *exec.Type
	encoder *exec.Encoder
	room    int64            // bytes that may still be held
	held    []arrow.Record   // the first batches
	writer  exec.SpillWriter // of the others; nil if there are none
	cursor  *spill.Cursor    // nil until the first record is taken
	spilled exec.Source
}

func newBacklog(t *exec.Task, node int, typ *exec.Type) *backlog {
	b := &backlog{task: t, typ: typ, room: t.Share.Sure() / 4}
	b.encoder = exec.NewInnerEncoder(t, node, typ, spill.RunBatchBytes, b.write)
	return b
}

func (b *backlog) write(rec arrow.Record) (err error) {
	if b.room -= batch.SizeOf(rec); b.room >= 0 {
		rec.Retain()
		b.held = append(b.held, rec)
		return nil
	}
	if b.writer == nil {
		if b.writer, err = b.task.Spill.Create(rec.Schema()); err != nil {
			return err
		}
	}
	return b.writer.Write(rec)
}

// next returns the next record, which is valid until the following call, or nil after the last one. It unwinds the run if that fails.
func (b *backlog) next() unsafe.Pointer {
	if b.cursor == nil {
		b.task.AbortOn(b.open())
	}
	more, err := b.cursor.Next()
	if b.task.AbortOn(err); !more {
		return nil
	}
	return b.cursor.Record()
}

func (b *backlog) open() error {
	if err := b.encoder.Finish(); err != nil {
		return err
	}
	if b.writer != nil {
		run, err := b.writer.Close()
		if err != nil {
			return err
		}
		if b.spilled, err = spill.Open(run); err != nil {
			return err
		}
		b.task.Share.Must(run.ReadBytes())
	}
	noKey := func(dst []byte, _ unsafe.Pointer) []byte { return dst }
	b.cursor = spill.NewCursor(b.task, backlogSource{b}, b.typ, noKey, 0)
	return nil
}

func (b *backlog) close() {
	if b.cursor != nil {
		b.cursor.Close()
	}
	if b.spilled != nil {
		b.spilled.Close() //nolint:errcheck // it was only read
	}
	exec.ReleaseAll(b.held)
}

// backlogSource yields the batches of a backlog, which closes what they come from.
type backlogSource struct{ *backlog }

func (s backlogSource) Next() (rec arrow.Record, err error) {
	switch {
	case len(s.held) > 0:
		rec, s.held[0], s.held = s.held[0], nil, s.held[1:]
		return rec, nil
	case s.spilled != nil:
		return s.spilled.Next()
	}
	return nil, io.EOF
}

func (backlogSource) Position(int) string { return "" }
func (backlogSource) Close() error        { return nil }
