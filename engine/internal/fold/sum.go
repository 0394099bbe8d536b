package fold

import (
	"reflect"
	"unsafe"

	"fletch/engine/internal/operator/aggregate"
	"fletch/internal/base/data/layout"
)

// Sum is the fold that adds up values of one type. Its result has that type too, but its accumulator may be wider.
type Sum struct {
	Acc        reflect.Type
	Add, Merge aggregate.Folder
	Finish     func(result, acc unsafe.Pointer)
	Exact      bool // the result does not depend on the order of the values
}

// SumName is the Name of the State of a sum.
const SumName = "sum"

// SumOf returns the sum of values of a type.
func SumOf(t reflect.Type) Sum {
	f := Of(t)
	if t.Kind() != reflect.Float32 {
		return Sum{Acc: t, Add: f.add, Merge: f.add, Finish: layout.Of(t).Copy, Exact: !f.Inexact}
	}
	// A float32 has 24 bits, so from 2^24 on, adding 1 to it would change nothing.
	return Sum{
		Acc:    reflect.TypeFor[float64](),
		Add:    f.add,
		Merge:  addFloat[float64],
		Finish: func(result, acc unsafe.Pointer) { *(*float32)(result) = float32(*(*float64)(acc)) },
	}
}
