package field

import (
	"math"
	"math/rand/v2"
	"reflect"
	"time"

	"fletch/engine/batch/decimal"
)

// values has a value for each kind of field.
type values struct {
	number float64
	units  int64 // of a decimal
	text   string
	time   time.Time
	set    bool // a bool is true, a pointer is not nil, and a slice or a map has an element
}

// usual are values that most computations change, such as trimming and rounding, so that Describe notices an
// assignment.
var usual = values{
	number: -117.0625,
	units:  11706257,
	text:   " A placeholder/1.é ",
	time:   time.Date(2001, 2, 3, 4, 5, 6, 7, time.FixedZone("", 60)),
}

// others lie on both sides of most thresholds. Small numbers come first, because a function may count up to one.
var others = []values{
	{},
	{1, 1, "a", time.Date(2020, 6, 15, 12, 30, 0, 0, time.UTC), true},
	{1e18, 1e18, "\U0010ffff", time.Date(2200, 12, 31, 23, 59, 59, 0, time.UTC), true},
	{-1e18, 0, "0", time.Unix(0, 0).UTC(), true},
}

// Variations is the number of different results of Varied.
const Variations = 24

// Varied returns placeholders with other values than those of New. In the first variations, all fields are alike. In
// the others they differ, for functions that compare two fields.
func Varied(types [2]reflect.Type, variation int) [2]Record {
	random := rand.New(rand.NewPCG(uint64(variation), 0))
	next := func() *values {
		if variation < len(others) {
			return &others[variation]
		}
		return &others[random.IntN(len(others))]
	}
	return [2]Record{filled(types[0], next), filled(types[1], next)}
}

// filled returns a record. It calls next for each field.
func filled(t reflect.Type, next func() *values) Record {
	v := reflect.New(t)
	fill(v.Elem(), next)
	return Record{v.UnsafePointer(), t}
}

func fill(v reflect.Value, next func() *values) {
	switch {
	case v.Type() == reflect.TypeFor[time.Time]() && v.CanSet():
		v.Set(reflect.ValueOf(next().time))
	case decimal.Is(v.Type()):
		*(*int64)(v.Addr().UnsafePointer()) = next().units
	case v.Kind() == reflect.Array:
		for i := range v.Len() {
			fill(v.Index(i), next)
		}
	case v.Kind() == reflect.Struct:
		for _, f := range v.Fields() {
			fill(f, next)
		}
	case v.CanSet():
		next().store(v)
	}
}

// store sets a field that is zero, and neither a struct nor an array.
func (x *values) store(v reflect.Value) {
	switch t := v.Type(); {
	case v.Kind() == reflect.String:
		v.SetString(x.text)
	case v.CanInt():
		most := int64(math.MaxInt64) >> (64 - t.Bits())
		v.SetInt(max(-most, min(int64(x.number), most)))
	case v.CanUint():
		most := uint64(math.MaxUint64) >> (64 - t.Bits())
		v.SetUint(min(uint64(math.Abs(x.number)), most))
	case v.CanFloat():
		v.SetFloat(x.number)
	case !x.set:
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(t.Elem()))
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(t, 1, 1))
	case v.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(t))
		v.SetMapIndex(reflect.Zero(t.Key()), reflect.Zero(t.Elem()))
	}
}
