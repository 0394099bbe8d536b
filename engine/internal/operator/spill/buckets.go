package spill

import (
	"errors"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/gather"
)

// Buckets holds batches whose rows have each been assigned to a numbered bucket, and returns the rows of one bucket at a time. Rows
// are copied between columns, and never decoded. The owner takes the memory: see BucketBytes.
type Buckets struct {
	task    *exec.Task
	Schema  *arrow.Schema
	limit   int64 // the size in bytes of the batches that it returns
	batches []bucketBatch
	builder *gather.Builder
}

// bucketBatch is a batch with its rows grouped by bucket.
type bucketBatch struct {
	arrow.Record
	source  *gather.Source
	rows    gather.Selection
	buckets int // later batches may have more
}

// NewBuckets returns empty buckets that return batches of about limit bytes.
func NewBuckets(t *exec.Task, schema *arrow.Schema, limit int64) (*Buckets, error) {
	builder, err := gather.NewBuilder(schema)
	return &Buckets{task: t, Schema: schema, limit: limit, builder: builder}, err
}

// BucketBytes returns the memory of a batch whose rows are in n buckets.
func BucketBytes(rec arrow.Record, n int) int64 {
	const rowBytes = 4 // in a Selection
	return batch.SizeOf(rec) + rowBytes*(rec.NumRows()+int64(n)) + exec.BatchOverhead*(1+rec.NumCols())
}

// Add retains a batch. Row i is in bucket numbers[i], which is below n.
func (s *Buckets) Add(rec arrow.Record, numbers []uint32, n int) error {
	rec.Retain()
	s.batches = append(s.batches, bucketBatch{Record: rec, source: gather.NewSource(s.Schema), buckets: n})
	b := &s.batches[len(s.batches)-1]
	return errors.Join(b.source.Reset(rec), b.rows.Group(numbers, n))
}

// Each calls out with the rows of one bucket, in the order in which they came. A batch is valid during the call.
func (s *Buckets) Each(bucket int, out func(arrow.Record) error) error {
	for i := range s.batches {
		s.task.Advance()
		b := &s.batches[i]
		if bucket >= b.buckets {
			continue
		}
		rows := b.rows.Rows(bucket)
		if len(rows) == 0 {
			continue
		}
		if s.builder.Rows() == 0 && int64(len(rows)) == b.NumRows() { // there is nothing to select
			if err := out(b.Record); err != nil {
				return err
			}
			continue
		}
		s.builder.Append(b.source, rows)
		if s.builder.Bytes() >= s.limit {
			if err := s.flush(out); err != nil {
				return err
			}
		}
	}
	return s.flush(out)
}

func (s *Buckets) flush(out func(arrow.Record) error) error {
	if s.builder.Rows() == 0 {
		return nil
	}
	rec := s.builder.Record()
	err := out(rec)
	rec.Release()
	s.builder.Reset()
	return err
}

// Clear releases the batches.
func (s *Buckets) Clear() {
	for i := range s.batches {
		s.batches[i].Release()
	}
	s.batches = nil
}
