package optest

import (
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
)

// RecordsSource yields records in batches.
type RecordsSource[T any] struct {
	memory    memory.Allocator
	Codec     *batch.Codec[T]
	Rows      []T
	batchRows int
}

// NewSource returns the source of rows, in batches of BatchRows.
func NewSource[T any](mem memory.Allocator, codec *batch.Codec[T], rows []T, batchRows int) *RecordsSource[T] {
	return &RecordsSource[T]{mem, codec, rows, batchRows}
}

// Next implements exec.Source.
func (s *RecordsSource[T]) Next() (arrow.Record, error) {
	if len(s.Rows) == 0 {
		return nil, io.EOF
	}
	b := s.Codec.NewBuilder(s.memory)
	n := min(s.batchRows, len(s.Rows))
	if err := b.Append(s.Rows[:n]); err != nil {
		return nil, err
	}
	s.Rows = s.Rows[n:]
	return b.Record(), nil
}

// Position implements exec.Source.
func (s *RecordsSource[T]) Position(row int) string { return fmt.Sprint("row ", row) }

// Close implements exec.Source.
func (s *RecordsSource[T]) Close() error { return nil }

// Replay returns a source of batches that stay valid, so that they can be read again.
func Replay(records []arrow.Record) exec.Source { return &replay{records} }

type replay struct{ records []arrow.Record }

func (l *replay) Next() (arrow.Record, error) {
	if len(l.records) == 0 {
		return nil, io.EOF
	}
	rec := l.records[0]
	l.records = l.records[1:]
	rec.Retain()
	return rec, nil
}

func (*replay) Position(int) string { return "" }

func (*replay) Close() error { return nil }

// EndingWith returns a source that owns some batches, and yields them and then an error. It adds its calls of Close to closed.
func EndingWith(records []arrow.Record, end error, closed *int) exec.Source {
	return &ending{records, end, closed}
}

type ending struct {
	records []arrow.Record
	end     error
	closed  *int
}

func (s *ending) Next() (arrow.Record, error) {
	if len(s.records) == 0 {
		return nil, s.end
	}
	rec := s.records[0]
	s.records = s.records[1:]
	return rec, nil
}

func (s *ending) Position(int) string { return "nowhere" }

func (s *ending) Close() error {
	exec.ReleaseAll(s.records)
	*s.closed++
	return nil
}
