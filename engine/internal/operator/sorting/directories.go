package sorting

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/spill"
	"fletch/fault"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// GroupByDirectory groups the rows of a partitioned write (sink.By). The first column of each batch from src is the name of the row's output
// directory. It calls out with batches that each belong to one directory: directories in increasing order, and their rows in input order.
// Rows are never decoded. What does not fit in the task's share of memory is spilled.
func GroupByDirectory(t *exec.Task, src exec.Source, schema *arrow.Schema, rows *batch.RowCodec, out func(arrow.Record) error) error {
	buckets, err := spill.NewBuckets(t, schema, exec.BatchBytes)
	if err != nil {
		return err
	}
	s := &directorySorter{task: t, buckets: buckets, numbers: map[string]uint32{}, runs: spill.NewList(t, rows)}
	defer s.runs.Drop()
	defer s.reset()
	err = t.EachBatch(src, func(rec arrow.Record) error {
		t.CountRows(int(rec.NumRows()))
		return s.add(rec)
	})
	if err != nil {
		return err
	}
	if len(s.runs.All) == 0 {
		return s.each(out)
	}
	if err := s.spill(); err != nil {
		return err
	}
	return s.readAll(out)
}

// directorySorter buffers batches and returns their rows ordered by directory.
type directorySorter struct {
	task    *exec.Task
	buckets *spill.Buckets
	numbers map[string]uint32 // the bucket of each directory name
	held    int64
	runs    spill.List // spilled, each in the order of the names
}

// add reserves memory for a batch, adds it and releases it.
func (s *directorySorter) add(rec arrow.Record) error {
	defer rec.Release()
	bytes := spill.BucketBytes(rec, len(s.numbers))
	for {
		granted, err := s.task.Grant(bytes, s.held)
		if err != nil {
			return err
		}
		if granted {
			break
		}
		if err := s.spill(); err != nil {
			return err
		}
	}
	s.held += bytes
	numbers, err := s.number(rec.Column(0).(*array.String))
	if err != nil {
		return err
	}
	return s.buckets.Add(rec, numbers, len(s.numbers))
}

// number returns the directory number of each row.
func (s *directorySorter) number(names *array.String) ([]uint32, error) {
	numbers := make([]uint32, names.Len())
	for i := range numbers {
		s.task.MaybeYield()
		if i > 0 && names.Value(i) == names.Value(i-1) {
			numbers[i] = numbers[i-1]
			continue
		}
		number, known := s.numbers[names.Value(i)]
		if !known {
			if len(s.numbers) == plan.MaxFiles {
				return nil, s.task.WithOperator(fault.WithClass(fault.Permanent, fmt.Errorf(
					"partition %d has records for more than %d directories: write by columns with fewer values", s.task.Ordinal, plan.MaxFiles)))
			}
			number = uint32(len(s.numbers))
			s.numbers[strings.Clone(names.Value(i))] = number
		}
		numbers[i] = number
	}
	return numbers, nil
}

// each calls out with the rows in memory, and releases them.
func (s *directorySorter) each(out func(arrow.Record) error) error {
	for _, name := range slices.Sorted(maps.Keys(s.numbers)) {
		if err := s.buckets.Each(int(s.numbers[name]), out); err != nil {
			return err
		}
	}
	s.reset()
	return nil
}

// reset releases the batches in memory.
func (s *directorySorter) reset() {
	s.buckets.Clear()
	s.task.Share.Give(s.held)
	s.held = 0
	clear(s.numbers)
}

// spill writes the rows in memory as a run.
func (s *directorySorter) spill() error {
	run, err := s.write(s.each)
	if err == nil {
		s.runs.All = append(s.runs.All, run)
	}
	return err
}

func (s *directorySorter) write(batches func(out func(arrow.Record) error) error) (exec.Run, error) {
	w, err := s.task.Spill.Create(s.buckets.Schema)
	if err != nil {
		return nil, err
	}
	if err := batches(w.Write); err != nil {
		return nil, err
	}
	return w.Close()
}

// readAll calls out with all that was spilled. If memory is short, it makes fewer runs first.
func (s *directorySorter) readAll(out func(arrow.Record) error) error {
	read := s.runs.Reading()
	if err := spill.AwaitReading(s.task, &read); err != nil {
		return err
	}
	defer func() { s.task.Share.Give(read.Bytes()) }()
	err := s.runs.MergeTo(&read, func(some []exec.Run) (exec.Run, error) {
		return s.write(func(out func(arrow.Record) error) error { return s.merge(some, out) })
	})
	if err != nil {
		return err
	}
	return s.merge(s.runs.All, out)
}

// merge calls out with the batches of runs, ordered by directory. Within a directory, earlier runs come first.
func (s *directorySorter) merge(runs []exec.Run, out func(arrow.Record) error) error {
	sources, err := spill.OpenEach(runs)
	if err != nil {
		return err
	}
	next := make([]arrow.Record, len(sources)) // nil after the last one
	defer func() {
		for i, src := range sources {
			if next[i] != nil {
				next[i].Release()
			}
			src.Close() //nolint:errcheck // everything that was wanted of it has been read
		}
	}()
	for i, src := range sources {
		if next[i], err = nextOrNil(src); err != nil {
			return err
		}
	}
	for {
		s.task.Advance()
		first := -1
		for i, rec := range next {
			if rec != nil && (first < 0 || directoryOf(rec) < directoryOf(next[first])) {
				first = i
			}
		}
		if first < 0 {
			return nil
		}
		err := out(next[first])
		next[first].Release()
		if next[first] = nil; err == nil {
			next[first], err = nextOrNil(sources[first])
		}
		if err != nil {
			return err
		}
	}
}

// nextOrNil returns the next batch of a run, and nil after the last one.
func nextOrNil(src exec.Source) (arrow.Record, error) {
	rec, err := src.Next()
	if err == io.EOF { //nolint:errorlint // a wrapped io.EOF is damage, not the end of the input
		return nil, nil
	}
	return rec, err
}

// directoryOf returns the directory of a batch whose rows all have the same one.
func directoryOf(rec arrow.Record) string { return rec.Column(0).(*array.String).Value(0) }
