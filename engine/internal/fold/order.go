package fold

import (
	"bytes"
	"reflect"
	"unsafe"

	"fletch/internal/base/data/batch"
)

// Before reports whether a value comes before another one.
type Before = func(a, b unsafe.Pointer) bool

// Order compares the values of any type as keys.
type Order struct {
	// Exact is set if equal values can't be told apart, as 0 and -0 can.
	Exact bool
	keyer batch.RowKeyer
	basic Before // nil unless it agrees with the keyer
}

// OrderOf returns the order of a type. The error says why it can't be a key.
func OrderOf(t reflect.Type) (Order, error) {
	keyer, err := batch.RowKeyerOf(t)
	if err != nil {
		return Order{}, err
	}
	o := Order{Exact: keyer.Exact(), keyer: keyer}
	if o.Exact && t.PkgPath() == "" { // a named type may have a codec of its own
		o.basic = Of(t).Before
	}
	return o, nil
}

// NewBefore returns the comparison for one goroutine.
func (o *Order) NewBefore() Before {
	if o.basic != nil {
		return o.basic
	}
	keyer := o.keyer.Clone()
	var left, right []byte
	return func(a, b unsafe.Pointer) bool {
		left = keyer.Append(left[:0], a)
		right = keyer.Append(right[:0], b)
		return bytes.Compare(left, right) < 0
	}
}
