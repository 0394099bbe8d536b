package exec

import (
	"iter"
	"reflect"
	"strings"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
)

// Map returns the stream that feeds f of each record to another stream.
func Map[T, U any](t *Task, node int, f func(T) U, to Stream) Stream {
	out := to.Consume.(func(U) bool)
	s := Stream{Consume: func(rec T) bool {
		t.op = node
		return out(f(rec))
	}}
	next, texts := vectorFor[U](to)
	if next == nil {
		return s
	}
	results := new([vectorRows]U)
	s.Vector = func(recs []T, rows []int) bool {
		for len(recs) > 0 {
			n := mapVector(t, node, f, recs, rows, results, texts)
			if !next(results[:n], rows[:n]) {
				return false
			}
			dropLarge(results[:n])
			recs, rows = recs[n:], rows[n:]
		}
		return true
	}
	return s
}

// mapVector stores f of the first records in results, until these are a vector, and returns their number. A result has strings at
// the offsets texts.
func mapVector[T, U any](t *Task, node int, f func(T) U, recs []T, rows []int, results *[vectorRows]U, texts []uintptr) int {
	t.op = node
	n, bytes := 0, 0
	for ; n < len(recs) && bytes < vectorBytes; n++ {
		t.advance()
		t.row = rows[n]
		results[n] = f(recs[n])
		bytes += textBytes(unsafe.Pointer(&results[n]), texts)
	}
	return n
}

// Filter returns the stream that feeds the records for which keep is true to another stream.
func Filter[T any](t *Task, node int, keep func(T) bool, to Stream) Stream {
	out := to.Consume.(func(T) bool)
	s := Stream{Consume: func(rec T) bool {
		t.op = node
		return !keep(rec) || out(rec)
	}}
	next, _ := vectorFor[T](to)
	if next == nil {
		return s
	}
	kept, keptRows := new([vectorRows]T), new([vectorRows]int)
	s.Vector = func(recs []T, rows []int) bool {
		t.op = node
		n := 0
		for i, row := range rows[:len(recs)] {
			t.advance()
			t.row = row
			if keep(recs[i]) {
				kept[n], keptRows[n] = recs[i], row
				n++
			}
		}
		more := n == 0 || next(kept[:n], keptRows[:n])
		dropLarge(kept[:n])
		return more
	}
	return s
}

// FlatMap returns the stream that feeds each element of f's sequences to another stream.
func FlatMap[T, U any](t *Task, node int, f func(T) iter.Seq[U], to Stream) Stream {
	if reflect.ValueOf(f).Pointer() == reflect.ValueOf(strings.FieldsSeq).Pointer() {
		return splitWords(t, to)
	}
	next := newFeed(t, node, "yield", to.Consume.(func(U) bool))
	yield := next.yield
	return Stream{Consume: func(rec T) bool {
		next.begin()
		if elements := f(rec); elements != nil {
			elements(yield)
		}
		return next.end()
	}}
}

// Process returns the consumer that feeds what f emits for each record to out.
func Process[T, U any](t *Task, node int, f func(rec T, emit func(U)) error, out func(U) bool) func(T) bool {
	next := newFeed(t, node, "emit", out)
	emit := func(u U) { next.yield(u) }
	return func(rec T) bool {
		next.begin()
		if err := f(rec, emit); err != nil {
			t.check(t.blameFunction(err, nil))
		}
		return next.end()
	}
}

// MapBatches returns the stream that collects records into batches, calls f with these, and feeds the rows of the batches that f
// returns to out. It releases both batches. So f may return the batch that it was given, after it has retained it. It may also
// return nil for no rows.
func MapBatches[T, U any](t *Task, node int, in *batch.Codec[T], to *batch.Codec[U], f func(arrow.Record) (arrow.Record, error), out func(U) bool) Stream {
	d := to.NewDecoder()
	rows := make([]U, vectorRows)
	more := true
	e := newInnerEncoder(t, node, typeOf(in), batchBytes, func(rec arrow.Record) error {
		if !more {
			return nil
		}
		got, err := f(rec)
		if err != nil {
			return t.blameFunction(err, nil)
		}
		if got == nil {
			return nil
		}
		defer got.Release()
		if err := d.Reset(got); err != nil {
			return t.blame(err, nil)
		}
		for from := 0; from < d.Len() && more; from += len(rows) {
			some := rows[:min(len(rows), d.Len()-from)]
			d.Read(some, from)
			for i := range some {
				t.advance()
				if more = out(some[i]); !more {
					break
				}
			}
		}
		return nil
	})
	e.flushOnLoaded()
	return Stream{Consume: func(rec T) bool {
		put(e, rec)
		if t.Search != nil { // a failure has to belong to the current record
			t.check(e.finish())
		}
		return more
	}, Finish: e.finish}
}
