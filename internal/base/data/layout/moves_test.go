package layout

import (
	"reflect"
	"testing"
	"unsafe"
)

// The fields are adjacent, or not, in both types, and have sizes that need each kind of step.
func TestMoves(t *testing.T) {
	type odd struct {
		Bytes [23]byte
		Flag  bool
		Bits  [3]byte
	}
	type pointed struct {
		A, B  *int
		Text  string
		List  []int
		Small int16
	}
	type from struct {
		Odd     odd
		Byte    byte
		Skipped string
		Pointed pointed
		Last    *int
	}
	type to struct {
		Pointed pointed
		Last    *int
		Kept    string
		Odd     odd
		Byte    byte
		Beside  byte
	}
	var m Moves
	for _, name := range []string{"Odd", "Byte", "Pointed", "Last"} {
		source, _ := reflect.TypeFor[from]().FieldByName(name)
		target, _ := reflect.TypeFor[to]().FieldByName(name)
		m.Add(Of(source.Type), source.Offset, target.Offset)
	}
	var pointers uintptr
	for _, s := range m.steps {
		if s.isPointer {
			pointers++
		}
	}
	if len(m.ranges) != 2 || pointers != 5 {
		t.Errorf("%d ranges and %d steps with pointers, want 2 and 5: %+v", len(m.ranges), pointers, m.steps)
	}

	src := make([]from, 3)
	for i := range src {
		n := byte(i + 1)
		src[i] = from{odd{[23]byte{0: n, 15: n, 19: n, 22: n}, true, [3]byte{n, n, n}}, n, "no", pointed{new(i), new(-i), "text", []int{i}, 9}, new(7)}
	}
	numbers := []int32{2, 0, 2}
	got, want := make([]to, len(numbers)), make([]to, len(numbers))
	for i, n := range numbers {
		got[i].Kept, got[i].Beside = "kept", 5
		want[i] = to{src[n].Pointed, src[n].Last, "kept", src[n].Odd, src[n].Byte, 5}
	}
	Gather(&m, Values{unsafe.Pointer(&got[0]), unsafe.Sizeof(to{})}, Values{unsafe.Pointer(&src[0]), unsafe.Sizeof(from{})}, numbers)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got\n%+v, want\n%+v", got, want)
	}
}
