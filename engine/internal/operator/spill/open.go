package spill

import (
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
)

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
