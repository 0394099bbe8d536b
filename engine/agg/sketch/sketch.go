// Package sketch has approximate columns for engine.Summarize. They move some kilobytes for each key and task, however many values there are,
// while the exact ones of package agg move the values:
//
//	engine.Summarize(events, func(e *event, r *report) agg.Columns {
//		return agg.Columns{
//			agg.Key(&r.Page, &e.Page),
//			sketch.CountDistinct(&r.Users, &e.User),
//			sketch.Quantile(&r.P99, &e.Millis, 0.99),
//		}
//	})
//
// A result depends only on the values of its key: not on their order, the partitions or the memory. Absent values are treated as in package
// agg.
package sketch

import (
	"reflect"

	"fletch/engine/exec"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/layout"
)

// state is the accumulator of a sketch. It holds no objects of a library, so the engine moves, spills and measures it as any record, and a
// key with few values takes a few words.
type state struct {
	Encoded []byte   // a sketch of the earlier values; it may be a view of a batch, and is replaced instead of changed
	Recent  []uint64 // the hashes or bits of the others
}

// library returns the encoding of a sketch that has the contents of some states.
type library func(states ...state) []byte

// add adds values. It encodes them once there are enough to pay for decoding the sketch.
func (s *state) add(encode library, values ...uint64) {
	if s.Recent = append(s.Recent, values...); len(s.Recent) >= max(256, len(s.Encoded)/8) {
		*s = state{Encoded: encode(*s)}
	}
}

func (s *state) merge(encode library, other state) {
	switch {
	case len(other.Encoded) == 0:
		s.add(encode, other.Recent...)
	case len(s.Encoded) == 0:
		s.Encoded = other.Encoded
		s.add(encode, other.Recent...)
	default:
		*s = state{Encoded: encode(*s, other)}
	}
}

// folding returns the fold of a sketch. The function words calls add with the number of each value, and with what the sketch keeps of it.
func folding(name string, encode library, words func(values layout.Values, n int, add func(i int, word uint64))) []fold.State {
	return []fold.State{{
		Name: name, Type: reflect.TypeFor[state](), Exact: true, Grows: 16,
		Add: func(f exec.Folding, of []uintptr) {
			_, _, values := f.Parts()
			words(values.Field(of[0]), len(f.Fresh), func(i int, word uint64) { (*state)(f.Acc(i)).add(encode, word) })
		},
		Merge: exec.Each(func(s *state, other state, _ bool) { s.merge(encode, other) }),
	}}
}

// must fails the job on an error of a library. None is expected: it gets only values in its range, and bytes that it has encoded.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
