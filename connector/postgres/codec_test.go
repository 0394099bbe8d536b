package postgres

import (
	"maps"
	"reflect"
	"regexp"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestNumericRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringMatching(`-?(0|[1-9][0-9]{0,20})(\.[0-9]{1,20})?`).Draw(t, "text")
		binary, err := appendNumeric(nil, []byte(text), maxPlaces)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := appendNumericText(nil, binary); err != nil || string(got) != text {
			t.Fatalf("got %s, %v", got, err)
		}
		if _, err := appendNumeric(nil, []byte(text), 2); (err != nil) != regexp.MustCompile(`\...0*[1-9]`).MatchString(text) {
			t.Fatalf("with two places: %v", err)
		}
	})
}

// FuzzDecode checks that no bytes make a decoder panic.
func FuzzDecode(f *testing.F) {
	f.Add([]byte{0, 1, 0, 0, 0, 0, 0, 2, 0, 7})
	f.Add([]byte{0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 23, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 4, 0, 0, 0, 7})
	f.Fuzz(func(t *testing.T, from []byte) {
		for _, oid := range slices.Sorted(maps.Keys(scalars)) {
			scalar := &dataType{typeID: typeID{oid, -1}}
			for _, value := range []any{false, int16(0), 0.0, "", []byte{}, [16]byte{}, new(time.Time)} {
				g := reflect.TypeOf(value)
				for typ, g := range map[*dataType]reflect.Type{scalar: g, {element: scalar}: reflect.SliceOf(g)} {
					if c, ok := codecOf(typ, g, reading); ok {
						c.read(from, reflect.New(g).Elem())
					}
				}
			}
		}
	})
}
