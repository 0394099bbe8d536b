package batch

import (
	"bytes"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unsafe"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/layout"
)

const (
	// rounding is how far apart two floats may be and still count as the same result of another order of calculation. It is relative to the
	// greatest float that went into them: a thousandth of the digits that a float64, or a float32, has.
	rounding   = 1e-6
	rounding32 = 1e-3
	// maxUnordered is the number of elements up to which two slices are compared regardless of their order.
	maxUnordered = 256
)

// RowMagnitude returns the greatest absolute value of the floats in a record, including those in text.
func RowMagnitude(t reflect.Type, rec unsafe.Pointer) float64 {
	return magnitude(reflect.NewAt(t, rec).Elem())
}

func magnitude(v reflect.Value) (most float64) {
	if isOpaque(v) {
		return 0
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			return magnitude(v.Elem())
		}
	case reflect.Map:
		for _, value := range v.Seq2() {
			most = max(most, magnitude(value))
		}
	case reflect.Float32, reflect.Float64:
		if f := math.Abs(v.Float()); f <= math.MaxFloat64 { // neither infinite nor NaN
			return f
		}
	case reflect.String:
		if f, ok := number(v.String()); ok {
			return math.Abs(f)
		}
	case reflect.Struct:
		for f, field := range v.Fields() {
			if !convert.IsTime(v.Type()) && !skipped(f) {
				most = max(most, magnitude(field))
			}
		}
	case reflect.Array, reflect.Slice:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() != reflect.Uint8; i++ {
			most = max(most, magnitude(v.Index(i)))
		}
	}
	return most
}

// isOpaque reports whether only a value's encoding tells what it means.
func isOpaque(v reflect.Value) bool {
	if !convert.IsAny(v.Type()) {
		return isConverted(v.Type())
	}
	switch v.Interface().(type) {
	case nil, []any, map[string]any:
		return false
	}
	return !isScalar(v.Elem().Kind()) // it may have any fields, or contain itself
}

// RowsApart reports whether two records differ by more than floating-point rounding can explain, given the greatest magnitude of the floats
// from which they were computed. If some floats differ by rounding, other differences are ignored, because they may result from it. The
// order of slice elements is ignored.
func RowsApart(t reflect.Type, a, b unsafe.Pointer, magnitude float64) bool {
	d := difference{magnitude: magnitude}
	d.compare(reflect.NewAt(t, a).Elem(), reflect.NewAt(t, b).Elem())
	return d.apart()
}

// difference says how two values differ.
type difference struct {
	magnitude float64
	far       bool // floats differ by more than rounding
	rounded   bool // floats differ by rounding, or are not numbers
	other     bool // anything else differs
}

func (d *difference) apart() bool { return d.far || d.other && !d.rounded }

func (d *difference) compare(a, b reflect.Value) {
	if isOpaque(a) || isOpaque(b) {
		d.opaque(a, b)
		return
	}
	switch t := a.Type(); t.Kind() {
	case reflect.Pointer, reflect.Interface:
		if a.IsNil() || b.IsNil() || a.Elem().Type() != b.Elem().Type() {
			d.other = d.other || a.IsNil() != b.IsNil() || !a.IsNil()
			return
		}
		d.compare(a.Elem(), b.Elem())
	case reflect.Map:
		d.other = d.other || a.Len() != b.Len()
		for key, value := range a.Seq2() {
			if other := b.MapIndex(key); other.IsValid() {
				d.compare(value, other)
			} else {
				d.other = true
			}
		}
	case reflect.Struct:
		if convert.IsTime(t) {
			d.other = d.other || !a.Convert(timeType).Interface().(time.Time).Equal(b.Convert(timeType).Interface().(time.Time))
			return
		}
		if convert.IsOptional(t) && !a.FieldByName("Valid").Bool() && !b.FieldByName("Valid").Bool() {
			return
		}
		for f, field := range a.Fields() {
			if !skipped(f) {
				d.compare(field, b.FieldByIndex(f.Index))
			}
		}
	case reflect.Array:
		for i := range a.Len() {
			d.compare(a.Index(i), b.Index(i))
		}
	case reflect.Slice:
		d.slices(a, b)
	case reflect.Float32:
		d.floats(a.Float(), b.Float(), rounding32)
	case reflect.Float64:
		d.floats(a.Float(), b.Float(), rounding)
	case reflect.String:
		d.strings(a.String(), b.String())
	default:
		d.other = d.other || !a.Equal(b)
	}
}

// opaque compares encodings. Unless they are numbers, a difference may be due to floats in them.
func (d *difference) opaque(a, b reflect.Value) {
	if !a.CanInterface() { // an embedded struct of an unexported type
		d.rounded = true
		return
	}
	code := compileKey(a.Type(), true)
	var texts [2]string
	for i, v := range []reflect.Value{a, b} {
		addressable := reflect.New(v.Type())
		addressable.Elem().Set(v)
		texts[i] = string(code.encode(nil, addressable.UnsafePointer()))
	}
	x, isNumber := convert.NumberOfKey(texts[0])
	y, alsoNumber := convert.NumberOfKey(texts[1])
	switch {
	case texts[0] == texts[1]:
	case isNumber && alsoNumber:
		d.strings(x, y)
	default:
		d.rounded = true
	}
}

func (d *difference) floats(a, b, rounding float64) {
	switch distance := math.Abs(a - b); {
	case a == b || a != a && b != b:
	case distance > rounding*max(d.magnitude, math.Abs(a), math.Abs(b)) && distance <= math.MaxFloat64:
		d.far = true
	default:
		d.rounded = true
	}
}

func (d *difference) strings(a, b string) {
	if a == b {
		return
	}
	x, okX := number(a)
	y, okY := number(b)
	if okX && okY {
		d.floats(x, y, rounding)
	} else {
		d.other = true
	}
}

// number returns the float that a text represents. A text of digits only is not one, because it may be a name.
func number(s string) (float64, bool) {
	if !strings.ContainsAny(s, ".e") {
		return 0, false
	}
	f, err := strconv.ParseFloat(s, 64)
	return f, err == nil && !math.IsInf(f, 0)
}

// slices looks for each element of a among the remaining elements of b.
func (d *difference) slices(a, b reflect.Value) {
	switch {
	case a.Len() != b.Len():
		d.other = true
		return
	case a.Type().Elem().Kind() == reflect.Uint8:
		d.other = d.other || !bytes.Equal(a.Bytes(), b.Bytes())
		return
	}
	left := make([]int, b.Len())
	for i := range left {
		left[i] = i
	}
	for i := range a.Len() {
		found := slices.IndexFunc(left[:min(len(left), maxUnordered)], func(k int) bool {
			e := difference{magnitude: d.magnitude}
			e.compare(a.Index(i), b.Index(k))
			d.rounded = d.rounded || e.rounded && !e.apart()
			return !e.apart()
		})
		switch {
		case found == 0: // so it is for most slices, as their order is the same
			left = left[1:]
		case found > 0:
			left = slices.Delete(left, found, found+1)
		default:
			d.other = d.other || a.Len() <= maxUnordered // otherwise it may come later
			return
		}
	}
}

// RowLeaver returns a function that zeroes the fields of a record that have no column, as a shuffle does. It returns nil for a type without
// such fields. Fields within slices and arrays keep their values.
func RowLeaver(t reflect.Type) func(rec unsafe.Pointer) {
	keeps := func(f reflect.StructField) bool { return !skipped(f) || f.Name == "_" }
	dropped := slices.DeleteFunc(layout.Leaves(t, isStoredByFields), keeps)
	if len(dropped) == 0 {
		return nil
	}
	return func(p unsafe.Pointer) {
		for i := range dropped {
			reflect.NewAt(dropped[i].Type, unsafe.Add(p, dropped[i].Offset)).Elem().SetZero()
		}
	}
}

// isScalar reports whether values of a kind can't be changed.
func isScalar(k reflect.Kind) bool { return k <= reflect.Float64 || k == reflect.String }
