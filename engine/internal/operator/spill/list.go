package spill

import (
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
)

// List is the part of runs that works on whole runs.
type List struct {
	task *exec.Task
	rows *batch.RowCodec
	All  []exec.Run
}

// NewList returns an empty list for runs of the given rows.
func NewList(t *exec.Task, rows *batch.RowCodec) List { return List{task: t, rows: rows} }

// MergeTo merges runs until all can be read at the same time with the memory that has been taken. The function merge makes one run
// of several.
func (l *List) MergeTo(read *Reading, merge func([]exec.Run) (exec.Run, error)) error {
	for len(l.All) > read.runs {
		if err := l.mergeSome(read.runs, merge); err != nil {
			return err
		}
		adjustReading(l.task, read, l.cost())
	}
	return nil
}

// mergeSome merges several neighbours into one run. They have to be neighbours because the order of the runs is that of equal
// keys. It merges no more than needed to leave atATime runs, and of all such neighbours, those with the fewest bytes.
func (l *List) mergeSome(atATime int, merge func([]exec.Run) (exec.Run, error)) error {
	n := min(atATime, len(l.All)-atATime+1)
	first, least := 0, int64(-1)
	for i := range len(l.All) - n + 1 {
		bytes := int64(0)
		for _, run := range l.All[i : i+n] {
			bytes += run.Bytes()
		}
		if least < 0 || bytes < least {
			first, least = i, bytes
		}
	}
	some := l.All[first : first+n]
	merged, err := merge(some)
	if err != nil {
		return err
	}
	for _, run := range some {
		run.Drop()
	}
	l.All = append(append(l.All[:first:first], merged), l.All[first+n:]...)
	return nil
}

// OpenEach opens runs for reading. After an error, none is open.
func OpenEach(some []exec.Run) (sources []exec.Source, err error) {
	for _, run := range some {
		src, err := Open(run)
		if err != nil {
			for _, open := range sources {
				open.Close() //nolint:errcheck // the error of Open counts
			}
			return nil, err
		}
		sources = append(sources, src)
	}
	return sources, nil
}

// Drop deletes the runs.
func (l *List) Drop() {
	for _, run := range l.All {
		run.Drop()
	}
	l.All = nil
}

// Open opens a run for reading. The source fails if the run ends before its last row.
func Open(run exec.Run) (exec.Source, error) {
	src, err := run.Open()
	if err != nil {
		return nil, err
	}
	return &runSource{src, run.Rows()}, nil
}

type runSource struct {
	exec.Source
	left int64 // rows that have not been read
}

func (s *runSource) Next() (arrow.Record, error) {
	rec, err := s.Source.Next()
	switch {
	case err == nil:
		s.left -= rec.NumRows()
	case err == io.EOF && s.left != 0: //nolint:errorlint // a wrapped io.EOF is damage, not the end of the run
		err = fmt.Errorf("read a spilled run: it ends %d rows early", s.left)
	}
	return rec, err
}
