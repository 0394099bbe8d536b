package optest

import (
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
)

// ErrInjected is the error of a MemorySpill that fails.
var ErrInjected = errors.New("injected failure")

// MemorySpill is a Spill that keeps the batches in memory.
type MemorySpill struct {
	FailAt int         // the number of the call that fails; zero for none
	OnCall func(n int) // called before each call that can fail, unless it is nil
	Short  bool        // runs are read without their last batch
	Calls  int         // that can fail
	Runs   int
	Rows   int64 // written
	Read   int64 // rows
	open   int   // sources
	held   []arrow.Record
}

// Close deletes all runs, as the end of an attempt does.
func (s *MemorySpill) Close() {
	exec.ReleaseAll(s.held)
	s.held = nil
}

// Open returns how many sources have not been closed.
func (s *MemorySpill) Open() int { return s.open }

func (s *MemorySpill) call() error {
	s.Calls++
	if s.OnCall != nil {
		s.OnCall(s.Calls)
	}
	if s.Calls == s.FailAt {
		return ErrInjected
	}
	return nil
}

// Create implements exec.Spill.
func (s *MemorySpill) Create(schema *arrow.Schema) (exec.SpillWriter, error) {
	s.Runs++
	return &memoryRun{spill: s, schema: schema}, s.call()
}

// memoryRun is a run and its writer.
type memoryRun struct {
	spill   *MemorySpill
	schema  *arrow.Schema
	batches []arrow.Record
	rows    int64
	bytes   int64
	largest int64
	dropped bool
}

func (r *memoryRun) Write(rec arrow.Record) error {
	if !rec.Schema().Equal(r.schema) {
		return errors.New("the batch does not have the run's schema")
	}
	rec, err := Copied(rec)
	if err != nil {
		return err
	}
	size := batch.SizeOf(rec)
	r.batches, r.spill.held = append(r.batches, rec), append(r.spill.held, rec)
	r.rows, r.bytes, r.largest = r.rows+rec.NumRows(), r.bytes+size, max(r.largest, size)
	r.spill.Rows += rec.NumRows()
	return r.spill.call()
}

// Copied returns a copy of a batch in memory that no share counts.
func Copied(rec arrow.Record) (arrow.Record, error) {
	columns := make([]arrow.Array, rec.NumCols())
	for i, c := range rec.Columns() {
		var err error
		if columns[i], err = array.Concatenate([]arrow.Array{c}, memory.DefaultAllocator); err != nil {
			return nil, err
		}
	}
	return array.NewRecord(rec.Schema(), columns, rec.NumRows()), nil
}

func (r *memoryRun) Close() (exec.Run, error) { return r, r.spill.call() }
func (r *memoryRun) Rows() int64              { return r.rows }
func (r *memoryRun) Bytes() int64             { return r.bytes }
func (r *memoryRun) ReadBytes() int64         { return 2 * r.largest }

func (r *memoryRun) Open() (exec.Source, error) {
	if r.dropped {
		return nil, errors.New("the run has been dropped")
	}
	if err := r.spill.call(); err != nil {
		return nil, err
	}
	r.spill.open++
	left := slices.Clone(r.batches)
	if r.spill.Short {
		left = left[:len(left)-1]
	}
	return &memorySource{run: r, left: left}, nil
}

func (r *memoryRun) Drop() { r.dropped = true }

// memorySource reads a run.
type memorySource struct {
	run  *memoryRun
	left []arrow.Record
}

func (s *memorySource) Next() (arrow.Record, error) {
	if err := s.run.spill.call(); err != nil {
		return nil, err
	}
	if len(s.left) == 0 {
		return nil, io.EOF
	}
	rec := s.left[0]
	s.left = s.left[1:]
	s.run.spill.Read += rec.NumRows()
	rec.Retain()
	return rec, nil
}

func (s *memorySource) Position(int) string { return "" }

func (s *memorySource) Close() error {
	s.run.spill.open--
	return nil
}
