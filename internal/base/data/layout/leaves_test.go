package layout

import (
	"reflect"
	"slices"
	"testing"
	"time"
)

func TestPointersOfNestedTypes(t *testing.T) {
	type pair struct {
		N int
		S string
	}
	type record struct {
		At    time.Time
		One   pair
		Two   [2]pair
		Any   any
		Bytes []byte
	}
	counts := func(t reflect.Type) bool { return t != reflect.TypeFor[time.Time]() && t.Kind() != reflect.Slice }
	if got, want := Pointers(reflect.TypeFor[record](), counts), []uintptr{32, 56, 80, 104}; !slices.Equal(got, want) {
		t.Errorf("the pointers are at %v, want %v", got, want)
	}
}
