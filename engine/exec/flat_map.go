package exec

import (
	"iter"
	"sync/atomic"
	"unsafe"
)

// Expander makes what calls a function that passes any number of results to a feed: yield or emit. It is called once for each run.
type Expander func(f *Feed) (call func(rec unsafe.Pointer))

// Yielding returns the function through which user code feeds results of type U.
//
//go:noinline
func Yielding[U any](f *Feed) func(U) bool {
	recs, texts := unsafe.Slice((*U)(f.recs.First), f.recs.rows), f.typ.texts
	return func(u U) bool {
		if f.at != inFunction {
			return f.refuse()
		}
		f.at = inConsumer
		n := f.n
		recs[n] = u // checked, as a wrong job may emit from several goroutines
		f.n = n + 1
		if unsafe.Sizeof(u) == unsafe.Sizeof("") && len(texts) > 0 { // it is a string; the compiler decides the first condition
			f.bytes += len(*(*string)(unsafe.Pointer(&recs[n])))
		} else {
			f.bytes += textBytes(unsafe.Pointer(&recs[n]), texts)
		}
		if n+1 >= f.most || f.bytes >= VectorBytes {
			return f.pass()
		}
		if atomic.LoadUint32(&f.at) != inConsumer { // the compiler must not assume that nothing has changed it
			return f.refuse()
		}
		f.at = inFunction
		return true
	}
}

// Sequences returns the Expander of a function that returns a sequence. A nil sequence is empty.
//
//go:noinline
func Sequences[T, U any](f func(T) iter.Seq[U]) Expander {
	return func(feed *Feed) func(unsafe.Pointer) {
		yield := Yielding[U](feed)
		return func(rec unsafe.Pointer) {
			if elements := f(*(*T)(rec)); elements != nil {
				elements(yield)
			}
		}
	}
}

// SequencesWith is Sequences for a function that also gets all records of a side input.
//
//go:noinline
func SequencesWith[T, B, U any](f func(T, []B) iter.Seq[U], all func() Records) Expander {
	return func(feed *Feed) func(unsafe.Pointer) {
		yield := Yielding[U](feed)
		var small []B
		return func(rec unsafe.Pointer) {
			if small == nil {
				records := all()
				small = unsafe.Slice((*B)(records.First), records.Len)
			}
			if elements := f(*(*T)(rec), small); elements != nil {
				elements(yield)
			}
		}
	}
}

// FlatMap returns the stream that feeds the results of a function for each record to another stream. The function gets a callback with the
// given name.
func FlatMap(t *Task, node int, name string, from, typ *Type, f Expander, to Stream) Stream {
	feed := NewFeed(t, node, name, typ, to)
	call := f(feed)
	return Stream{Consume: func(v Vector) bool {
		recs := from.Values(v.First)
		for i, row := range v.Rows {
			t.Advance()
			t.row = int(row)
			feed.Begin()
			call(recs.At(i))
			if !feed.End() {
				return false
			}
		}
		return feed.Flush()
	}}
}

// Add feeds a copy of a record. It is for functions of the engine, which need no guard.
func (f *Feed) Add(rec unsafe.Pointer) { f.Output.Add(rec, -1) }

// Fail unwinds the run because the function has returned an error.
func (f *Feed) Fail(err error) { f.task.AbortOn(f.task.BlameFunction(err, nil)) }
