package exec

import (
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/batch"
)

// Mapper stores a function's results for the first records of a vector at out, and returns their number. It stops when the strings of the
// results, which are at the offsets texts, have VectorBytes.
type Mapper func(t *Task, in Vector, out unsafe.Pointer, texts []uintptr) (n, bytes int)

// Mapping returns the Mapper of f. If it were inlined, it would be compiled for each call, and nothing would be inlined in its result.
//
//go:noinline
func Mapping[T, U any](f func(T) U) Mapper {
	return func(t *Task, in Vector, out unsafe.Pointer, texts []uintptr) (n, bytes int) {
		recs, results := unsafe.Slice((*T)(in.First), len(in.Rows)), unsafe.Slice((*U)(out), len(in.Rows))
		for i, row := range in.Rows {
			t.Advance()
			t.row = int(row)
			results[i] = f(recs[i])
			if bytes += textBytes(unsafe.Pointer(&results[i]), texts); bytes >= VectorBytes {
				return i + 1, bytes
			}
		}
		return len(in.Rows), bytes
	}
}

// MappingRows is Mapping without types, for results of a size.
//
//go:noinline
func MappingRows(from *Type, size uintptr, f func(result, rec unsafe.Pointer)) Mapper {
	return func(t *Task, in Vector, out unsafe.Pointer, texts []uintptr) (n, bytes int) {
		for i, row := range in.Rows {
			t.Advance()
			t.row = int(row)
			result := unsafe.Add(out, uintptr(i)*size)
			f(result, from.Values(in.First).At(i))
			if bytes += textBytes(result, texts); bytes >= VectorBytes {
				return i + 1, bytes
			}
		}
		return len(in.Rows), bytes
	}
}

// Keying returns the Mapper that pairs each record with its key.
//
//go:noinline
func Keying[K, T any](key func(T) K) Mapper {
	return func(t *Task, in Vector, out unsafe.Pointer, texts []uintptr) (n, bytes int) {
		recs, results := unsafe.Slice((*T)(in.First), len(in.Rows)), unsafe.Slice((*batch.KV[K, T])(out), len(in.Rows))
		for i, row := range in.Rows {
			t.Advance()
			t.row = int(row)
			results[i].Key = key(recs[i])
			results[i].Value = recs[i]
			if bytes += textBytes(unsafe.Pointer(&results[i]), texts); bytes >= VectorBytes {
				return i + 1, bytes
			}
		}
		return len(in.Rows), bytes
	}
}

// Map returns the stream that feeds a function's result for each record to another stream.
func Map(t *Task, node int, from, typ *Type, f Mapper, to Stream) Stream {
	out := NewOutput(t, node, typ, to)
	return Stream{Consume: func(v Vector) bool { return out.passMapped(f, from, v) }}
}

// passMapped passes on the results of a function for a vector. It returns false if no more are wanted.
func (o *Output) passMapped(f Mapper, from *Type, v Vector) bool {
	o.task.op = o.node
	for at := 0; at < len(v.Rows); {
		at += o.addMapped(f, v.cut(from, at, min(at+o.most, len(v.Rows))))
		if (!o.waits() || at == len(v.Rows)) && !o.Flush() {
			return false
		}
	}
	return true
}

// Project is Map for a function that changes nothing, and whose results point only to what its records point to. These
// are valid as long as the records' vector, so they are passed on together, whatever their type.
func Project(t *Task, node int, from, typ *Type, f Mapper, to Stream) Stream {
	out := NewOutput(t, node, typ, to)
	out.most, out.extents = out.recs.rows, nil
	return Stream{Consume: func(v Vector) bool {
		t.op = node
		for at := 0; at < len(v.Rows); {
			at += out.addMapped(f, v.cut(from, at, min(at+out.most, len(v.Rows))))
			if v.Owned {
				out.owned = out.n
			}
			if !out.Flush() {
				return false
			}
		}
		return true
	}}
}

// addMapped adds the results of a function for the first records of a vector, and returns their number.
func (o *Output) addMapped(f Mapper, v Vector) int {
	n, bytes := f(o.task, v, o.Next(), o.typ.texts)
	copy(o.rows[o.n:], v.Rows[:n])
	o.n += n
	o.bytes += bytes
	return n
}

// Selector copies the records of a vector for which a function is true to out, and their rows to rows. It returns their number.
type Selector func(t *Task, in Vector, out unsafe.Pointer, rows []int32) int

// Selecting returns the Selector of keep.
//
//go:noinline
func Selecting[T any](keep func(T) bool) Selector {
	return func(t *Task, in Vector, out unsafe.Pointer, rows []int32) (n int) {
		recs, kept := unsafe.Slice((*T)(in.First), len(in.Rows)), unsafe.Slice((*T)(out), len(in.Rows))
		for i, row := range in.Rows {
			t.Advance()
			t.row = int(row)
			if keep(recs[i]) {
				kept[n], rows[n] = recs[i], row
				n++
			}
		}
		return n
	}
}

// Filter returns the stream that feeds the records that keep selects to another stream.
func Filter(t *Task, node int, typ *Type, keep Selector, to Stream) Stream {
	out := NewOutput(t, node, typ, to)
	out.extents = nil
	// The function gets such a record by value. It can't make that refer to memory which it uses again.
	keepsMemory := typ.lists != nil
	if keepsMemory {
		out.most = out.recs.rows
	}
	owns := !t.Borrows(node, typ)
	return Stream{Wants: to.Wants, EarlyFilter: newEarlyFilter(t, out, to), Consume: func(v Vector) bool {
		t.op = node
		for at := 0; at < len(v.Rows); at += out.most {
			out.n = keep(t, v.cut(typ, at, min(at+out.most, len(v.Rows))), out.Next(), out.rows[:])
			if keepsMemory && (owns || v.Owned) {
				out.owned = out.n
			}
			if !out.Flush() {
				return false
			}
		}
		return true
	}}
}

// Limit returns the stream that feeds its first n records to another stream, and then wants no more.
func Limit(t *Task, n int64, to Stream) Stream {
	RestoreOnFailure(t, &n)
	t.limited = true
	t.singly = t.MaxFailed > 0 // a search would not find a record that fails after the last one that is wanted
	return Stream{Finish: to.Finish, Consume: func(v Vector) bool {
		v.Rows = v.Rows[:min(int64(len(v.Rows)), n)]
		n -= int64(len(v.Rows))
		return len(v.Rows) > 0 && to.Consume(v) && n > 0
	}}
}

// Skip returns the stream that feeds all but its first n records to another stream.
func Skip(typ *Type, n int64, to Stream) Stream {
	return Stream{Consume: func(v Vector) bool {
		skipped := min(int64(len(v.Rows)), n)
		n -= skipped
		return int(skipped) == len(v.Rows) || to.Consume(v.cut(typ, int(skipped), len(v.Rows)))
	}}
}

// MapBatches returns the stream that collects records into batches, calls f with these, and feeds the rows of the batches that f
// returns to another stream. It releases both batches. So f may return the batch that it was given, after it has retained it. It may also
// return nil for no rows.
func MapBatches(t *Task, node int, from, typ *Type, f func(arrow.Record) (arrow.Record, error), to Stream) Stream {
	d, rows, more := typ.codec.NewDecoder(), typ.newBuffer(VectorRows), true
	var level int64
	e := NewInnerEncoder(t, node, from, BatchBytes, func(rec arrow.Record) error {
		if !more {
			return nil
		}
		got, err := f(rec)
		if err != nil {
			return t.BlameFunction(err, nil)
		}
		if got == nil {
			return nil
		}
		defer got.Release()
		if err := d.Reset(got); err != nil {
			return t.Blame(err, nil)
		}
		due := t.countMade(&level, int(batch.SizeOf(got)))
		for at := 0; at < d.Len() && more; at += VectorRows {
			n := min(VectorRows, d.Len()-at)
			t.Advance()
			t.op = node
			d.Read(rows.First, at, n)
			more = to.Consume(NewVector(rows.First, n))
			rows.used(n)
		}
		if due {
			t.dropViews()
		}
		return nil
	})
	return Stream{Consume: t.Each(from, func(one Vector) bool {
		e.AddInput(one.First)
		if t.Search != nil { // a failure has to belong to the current record
			t.AbortOn(e.Finish())
		}
		return more
	}), Finish: e.Finish}
}

// AnyFalse returns the consumer of booleans that passes one record on if any of them is false.
func AnyFalse(to Stream, record unsafe.Pointer) Stream {
	found := false
	return Stream{Finish: to.Finish, Consume: func(v Vector) bool {
		if !found && slices.Contains(unsafe.Slice((*bool)(v.First), len(v.Rows)), false) {
			found = true
			to.Consume(NewVector(record, 1))
		}
		return true // the operators upstream may count records
	}}
}

// Once returns the stream that ignores its records, and feeds another one with a single record at the end.
func Once(to Stream, record unsafe.Pointer) Stream {
	return Stream{Consume: func(Vector) bool { return true }, Finish: func() error {
		to.Consume(NewVector(record, 1))
		return to.Finish()
	}}
}
