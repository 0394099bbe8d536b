package attempt

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/plan"
	"fletch/shuffle"
)

// batchReader reads blocks or pieces.
type batchReader interface {
	Next() (arrow.Record, error)
	Close() error
}

// blockSource reads partitions as a Source.
type blockSource struct {
	Reader    batchReader
	replay    *exec.Replay  // nil unless the rounds of a loop read the same blocks
	share     *budget.Share // it includes the Reader's memory
	extra     int64         // of that memory, what exceeds shuffle.ReadBytes
	partition int           // the first one
	rows      int64         // of the batches before the last one
	last      int64         // rows of the last batch
	bytes     int64         // of all batches
}

// newBlockSource returns the source of a reader that begins at a partition.
func (r *run) newBlockSource(reader batchReader, partition int) *blockSource {
	r.task.Share.Must(shuffle.ReadBytes)
	return &blockSource{Reader: reader, share: r.task.Share, partition: partition}
}

func (s *blockSource) Next() (rec arrow.Record, err error) {
	if s.replay != nil {
		rec, err = s.replay.Next(s.Reader.Next)
	} else {
		rec, err = s.Reader.Next()
	}
	if r, ok := s.Reader.(interface{ Bytes() int64 }); ok && s.share != nil {
		extra := max(0, r.Bytes()-shuffle.ReadBytes)
		s.share.Must(max(0, extra-s.extra))
		s.share.Give(max(0, s.extra-extra))
		s.extra = extra
	}
	s.rows += s.last
	s.last = 0
	if err == nil {
		s.last = rec.NumRows()
		s.bytes += batch.SizeOf(rec)
	}
	return rec, err
}

// Close may be called more than once.
func (s *blockSource) Close() error {
	if s.share != nil {
		s.share.Give(shuffle.ReadBytes + s.extra)
		s.share = nil
	}
	if s.replay != nil {
		s.replay.Close()
	}
	return s.Reader.Close()
}

// BytesRead returns the bytes of the columns, without the frames around them.
func (s *blockSource) BytesRead() int64 { return s.bytes }

func (s *blockSource) Position(row int) string {
	return fmt.Sprintf("%d of partition %d", s.rows+int64(row), s.partition)
}

// runsSource is the exec.Runs of a task that reads an exchange. It knows no stripes, because a striped task has one run.
type runsSource struct {
	*blockSource // of the current run
	run          *run
	exchange     int
	left         []plan.Run
}

func (r *run) newRunsSource(exchange int, runs []plan.Run) *runsSource {
	s := &runsSource{run: r, exchange: exchange, left: runs}
	s.open()
	return s
}

func (s *runsSource) open() {
	r, next := s.run, s.left[0]
	s.left, r.task.Ordinal, r.task.Origin, r.task.OrdinalEnd = s.left[1:], next.Lo, next.Lo, next.Hi
	s.blockSource = r.readRoot(s.exchange, r.spec.Producers[s.exchange], next)
}

func (s *runsSource) NextRun() (bool, error) {
	if len(s.left) == 0 {
		return false, nil
	}
	err := s.Close()
	s.open()
	return true, err
}
