package engine

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/plan"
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
	// Verify, if it is not nil, checks a file's checksums after a failure, or after a Limit has ended a task early. It
	// returns the error of Damaged if one is wrong. A format needs it if it returns records before their checksum.
	Verify func(t *Task, file plan.FileRange) error
	// KeepBeforeDamage keeps the records that the reader returns before the damage of a quarantined file.
	KeepBeforeDamage bool
	// Codec decodes the batches. If it is nil, that of batch.CodecOf does.
	Codec *batch.RowCodec
	// Conditions is the number of conditions by which the reader selects records. The planner estimates sizes from it.
	Conditions int
	// Options describes the settings that decide which records are read from the input, such as a delimiter. If it changes, a resumed job
	// does not use the checkpoints after the source. Only its hash is stored.
	Options string
	// Advice, if not empty, is added to the reader's errors about the input's content.
	Advice string
	// Err is a mistake that the format has found in T or in its options. Job.Err reports it with the operator's line. From reports a type
	// without a codec.
	Err error
}

// Damaged returns the error with which a Reader ends if a file is truncated or corrupt from an offset on. The job may then quarantine the
// file. The reader first returns the whole records before the offset. err is the message, and names the file. It must not be a failure of the
// storage, or one that another option would avoid.
func Damaged(file string, offset int64, err error) error {
	return fault.WithClass(fault.User, &exec.Damage{File: file, Offset: offset, Err: err})
}

// From returns the dataset of a source's records.
func From[T any](job *Job, src Source[T]) Dataset[T] {
	return Dataset[T]{d: job.from(reflect.TypeFor[T](), anySource(src))}
}

// anySource is a Source of records of any type.
type anySource = Source[struct{}]

func (j *Job) from(typ reflect.Type, src anySource) dataset {
	input := src.Input
	op := &exec.Operator{Kind: plan.Source, Op: src.Op, Source: &input, Reduces: uint8(min(max(src.Conditions, 0), 3))}
	if src.Codec != nil { // it may take other columns than the type's schema names, by json tags
		src.Options += "\n" + describe(src.Codec.Schema())
	}
	if op.KeepBeforeDamage = src.KeepBeforeDamage; op.KeepBeforeDamage {
		src.Options += "\nkeep before damage"
	}
	if src.Verify != nil {
		op.Verify = func(t *exec.Task, file plan.FileRange) error { return src.Verify(taskOf(t, op), file) }
	}
	out := j.add(op, typ).withOptions(src.Options)
	records := out.columns(src.Codec)
	if src.Err != nil {
		j.mistake(op, src.Err)
	}
	out.require(src.Open != nil, "the source has no Open function")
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
		return exec.Pull(t, s, records, to)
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
	if class := fault.ClassOf(err); err != nil && err != io.EOF && exec.DamageOf(err) == nil && (class == fault.User || class == fault.Permanent) { //nolint:errorlint // see Reader
		err = fmt.Errorf("%w; %s", err, r.advice)
	}
	return rec, err
}

// FromSlice returns the dataset of the given records, in their order. It copies them, so the caller may change them afterwards.
//
// On a cluster, every executor calls the job's function and so makes the slice again. It must be the same each time, so sort
// what comes from a Go map. The job fails if the slice has other records than the
// submitted one. Another order is accepted only if the slice is so small that one task reads it.
func FromSlice[T any](job *Job, records []T) Dataset[T] {
	return Dataset[T]{d: job.fromSlice(reflect.TypeFor[T](), unsafe.Pointer(unsafe.SliceData(records)), len(records))}
}

func (j *Job) fromSlice(typ reflect.Type, first unsafe.Pointer, n int) dataset {
	records := layout.Of(typ)
	all := records.Make(n)
	records.CopyAll(all.First, first, n)
	out := j.generated("FromSlice", typ, int64(n), func() itemsAt { return func(from int64, _ int) unsafe.Pointer { return all.At(int(from)) } })
	if out.typ != nil && out.typ.Clone != nil {
		err := batch.Catch(func() { out.typ.Clone.Each(all, n) })
		out.require(err == nil, "%w", err)
	}
	j.sums = append(j.sums, func() { out.op().Given = hashRecords(typ, all, n) })
	return out
}

// hashRecords returns two hashes of n records. The first one does not depend on their order, the second one does.
func hashRecords(typ reflect.Type, records layout.Values, n int) []uint64 {
	keyer, err := batch.RowKeyerOf(typ)
	if err != nil {
		return nil // the job reports an error
	}
	var v batch.Vector
	var all, ordered uint64
	for from := 0; from < n; from += vectorItems {
		if batch.Catch(func() { keyer.Normalise(&v, records.At(from), records.Stride, min(vectorItems, n-from)) }) != nil {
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
	out := job.generated("Range", reflect.TypeFor[int64](), max(to-from, 0), func() itemsAt {
		numbers := new([vectorItems]int64)
		return func(first int64, n int) unsafe.Pointer {
			for i := range n {
				numbers[i] = from + first + int64(i)
			}
			return unsafe.Pointer(numbers)
		}
	})
	out.op().Given = []uint64{uint64(from), uint64(from)}
	out.require(to >= from && to-from >= 0, "the range from %d to %d is not one", from, to)
	return Dataset[int64]{d: out}
}

// itemsAt returns n adjacent records, from the one with a number on. They are valid until the next call.
type itemsAt func(first int64, n int) unsafe.Pointer

// generated returns a dataset of n records. Each task calls open, whose result makes them from their numbers.
func (j *Job) generated(op string, typ reflect.Type, n int64, open func() itemsAt) (out dataset) {
	input := plan.Input{Items: n, ItemBytes: max(int64(typ.Size()), 1)}
	out = j.from(typ, anySource{Op: op, Input: input, Open: func(t *Task, split plan.Split) (Reader, error) {
		return &items{
			builder: out.typ.Codec().NewBuilder(t.Allocator()), size: typ.Size(), pointed: batch.RowPointed(typ),
			next: split.First, end: split.First + split.Count, at: open(),
		}, nil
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
type items struct {
	builder   *batch.RowBuilder
	size      uintptr                        // of a record
	pointed   func(rec unsafe.Pointer) int64 // nil if records point to nothing
	at        itemsAt
	next, end int64
	first     int64 // of the batch that Next returned most recently
}

func (r *items) Next() (arrow.Record, error) {
	if r.next == r.end {
		return nil, io.EOF
	}
	r.first = r.next
	for r.next < r.end && r.builder.Len() < batchItems && r.builder.Bytes() < batchBytes {
		n := int(min(vectorItems, r.end-r.next))
		recs := layout.Values{First: r.at(r.next, n), Stride: r.size}
		n = r.fitting(recs, n)
		if err := r.builder.Append(recs.First, n); err != nil {
			return nil, err
		}
		r.next += int64(n)
	}
	return r.builder.Record(), nil
}

// fitting returns how many of n records are added at once. Large records end a vector early.
func (r *items) fitting(recs layout.Values, n int) int {
	bytes := int64(0)
	for i := 0; i < n && r.pointed != nil; i++ {
		if bytes += r.pointed(recs.At(i)); bytes >= batchBytes {
			return i + 1
		}
	}
	return n
}

func (r *items) Position(row int) string { return fmt.Sprintf("item %d", r.first+int64(row)) }

func (r *items) Close() error {
	r.builder.Release()
	return nil
}
