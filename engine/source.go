package engine

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/plan"
	"fletch/fault"
)

// Reader yields the batches of one split of a source. See exec.Source for their ownership.
type Reader = exec.Source

// Source describes how records of type T are read. A format, or a user with a new source, passes it to From.
type Source[T any] struct {
	// Op is the name in plans and messages, such as "textio.Read".
	Op string
	// Input describes what is read: files, which the engine lists and cuts into splits, or a number of items.
	Input plan.Input
	// Open opens one split. The batches have the schema of Codec.
	Open func(t *Task, split plan.Split) (Reader, error)
	// Codec decodes the batches. If it is nil, that of batch.CodecOf does.
	Codec *batch.Codec[T]
	// Conditions is the number of conditions by which the reader selects records. The planner estimates sizes from it.
	Conditions int
	// Advice, if not empty, is added to the reader's errors about the input's content.
	Advice string
	// Err is a mistake that the format has found in T or in its options. Job.Err reports it with the operator's line. From reports a type
	// without a codec.
	Err error
}

// From returns the dataset of a source's records.
func From[T any](job *Job, src Source[T]) Dataset[T] {
	input := src.Input
	op := &exec.Operator{Node: plan.Node{Kind: plan.Source, Op: src.Op, Source: &input, Reduces: uint8(min(max(src.Conditions, 0), 3))}}
	out := add[T](job, op)
	if src.Err != nil {
		job.mistake(op, src.Err)
	}
	job.require(op.ID, src.Open != nil, "the source has no Open function")
	op.Open = func(t *exec.Task, split plan.Split) (exec.Source, error) {
		r, err := src.Open(taskOf(t, op), split)
		if err == nil && r == nil {
			err = errors.New("its Open returned neither a reader nor an error")
		}
		return r, err
	}
	op.Pull = func(t *exec.Task, s exec.Source, to exec.Stream) error {
		if src.Advice != "" {
			s = advised{s, src.Advice}
		}
		return exec.Pull(t, s, cmp.Or(src.Codec, out.codec), to)
	}
	return out
}

// advised is a reader with the Advice of its source.
type advised struct {
	Reader
	advice string
}

func (r advised) Next() (arrow.Record, error) {
	rec, err := r.Reader.Next()
	if class := fault.ClassOf(err); err != nil && err != io.EOF && (class == fault.User || class == fault.Permanent) { //nolint:errorlint // see Reader
		err = fmt.Errorf("%w; %s", err, r.advice)
	}
	return rec, err
}

// FromSlice returns the dataset of the given records, in their order. On a cluster, every executor calls the job's function and so makes
// the slice again. It must be the same each time, so sort what comes from a Go map. The job fails if the slice has other records than the
// submitted one. Another order is accepted only if the slice is so small that one task reads it.
func FromSlice[T any](job *Job, records []T) Dataset[T] {
	size := int64(unsafe.Sizeof(*new(T)))
	out := generated(job, "FromSlice", int64(len(records)), max(size, 1), func(dst []T, first int64) { copy(dst, records[first:]) })
	job.sums = append(job.sums, func() { job.ops[out.node].Given = hashRecords(records) })
	return out
}

// hashRecords returns two hashes of records. The first one does not depend on their order, the second one does.
func hashRecords[T any](records []T) []uint64 {
	keyer, err := batch.KeyerOf[T]()
	if err != nil {
		return nil // the job reports an error
	}
	var v batch.Vector
	var all, ordered uint64
	for some := range slices.Chunk(records, vectorItems) {
		if batch.Catch(func() { keyer.Normalise(&v, &some[0], unsafe.Sizeof(some[0]), len(some)) }) != nil {
			return nil // the task that reads the record reports it
		}
		for _, w := range v.Words {
			all += w.Hash
			ordered = ordered*0x9e3779b97f4a7c15 + w.Hash // odd, so the multiplication loses nothing
		}
	}
	return []uint64{all, ordered}
}

// Range returns the integers from the first argument up to the second, which is not included: Range(job, 0, 3) has 0, 1 and 2.
func Range(job *Job, from, to int64) Dataset[int64] {
	out := generated(job, "Range", max(to-from, 0), 8, func(dst []int64, first int64) {
		for i := range dst {
			dst[i] = from + first + int64(i)
		}
	})
	job.ops[out.node].Given = []uint64{uint64(from), uint64(from)}
	job.require(out.node, to >= from && to-from >= 0, "the range from %d to %d is not one", from, to)
	return out
}

// generated returns a dataset of n records of about size bytes. The function fill makes them from their numbers.
func generated[T any](job *Job, op string, n, size int64, fill func(dst []T, first int64)) Dataset[T] {
	var out Dataset[T]
	out = From(job, Source[T]{Op: op, Input: plan.Input{Items: n, ItemBytes: size}, Open: func(t *Task, split plan.Split) (Reader, error) {
		return &items[T]{builder: out.codec.NewBuilder(t.Allocator()), next: split.First, end: split.First + split.Count, fill: fill}, nil
	}})
	return out
}

// Items become a batch one vector at a time, until the batch has batchItems of them or batchBytes.
const (
	vectorItems = 256
	batchItems  = 4096
	batchBytes  = 256 << 10
)

// items is a Reader of records that are made from their numbers.
type items[T any] struct {
	builder   *batch.Builder[T]
	fill      func(dst []T, from int64)
	next, end int64
	first     int64 // of the batch that Next returned most recently
	rows      []T
}

func (r *items[T]) Next() (arrow.Record, error) {
	if r.next == r.end {
		return nil, io.EOF
	}
	if r.rows == nil {
		r.rows = make([]T, vectorItems)
	}
	r.first = r.next
	for r.next < r.end && r.builder.Len() < batchItems && r.builder.Bytes() < batchBytes {
		rows := r.rows[:min(vectorItems, r.end-r.next)]
		r.fill(rows, r.next)
		if err := r.builder.Append(rows); err != nil {
			return nil, err
		}
		r.next += int64(len(rows))
	}
	return r.builder.Record(), nil
}

func (r *items[T]) Position(row int) string { return fmt.Sprintf("item %d", r.first+int64(row)) }

func (r *items[T]) Close() error {
	r.builder.Release()
	return nil
}
