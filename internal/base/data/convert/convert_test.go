package convert

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"unsafe"
)

func TestRegisterAfterUse(t *testing.T) {
	type late struct{}
	Of(reflect.TypeFor[late](), Shuffle)
	for want, typ := range map[string]reflect.Type{"already used": reflect.TypeFor[late](), "declare one": reflect.TypeFor[[]int]()} {
		if err := Register(typ, &Conversion{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: error %v, want one with %q", typ, err, want)
		}
	}
}

// onlyJSON has no structure, and any JSON as its encoding.
type onlyJSON struct{ text string }

func (j onlyJSON) MarshalJSON() ([]byte, error)     { return []byte(j.text), nil }
func (j *onlyJSON) UnmarshalJSON(text []byte) error { j.text = string(text); return nil }

func TestReadableJSON(t *testing.T) {
	e := Readable(reflect.TypeFor[onlyJSON]())
	for value, want := range map[string]string{`"red"`: `red`, `""`: ``, `"12"`: `"12"`, `12`: `12`, `"a\nb"`: `"a\nb"`, `{"a":"<"}`: `{"a":"<"}`} {
		var back onlyJSON
		text, err := e.Marshal(unsafe.Pointer(&onlyJSON{value}))
		if err == nil {
			err = e.Unmarshal(text, unsafe.Pointer(&back))
		}
		if err != nil || string(text) != want || back.text != value {
			t.Errorf("%s is written as %s and read as %s, %v; want %s", value, text, back.text, err, want)
		}
	}
}

// overriding has a method of its own beside that of its embedded field.
type overriding struct {
	onlyJSON
	N int
}

func (overriding) MarshalJSON() ([]byte, error) { return []byte("1"), nil }

func TestOwnAndPromotedMethods(t *testing.T) {
	if e := JSONOf(reflect.TypeFor[overriding]()); e.Marshal == nil || e.Unmarshal != nil {
		t.Errorf("own method found: %v; promoted one found: %v", e.Marshal != nil, e.Unmarshal != nil)
	}
	if !JSONOf(reflect.TypeFor[struct{ onlyJSON }]()).Complete() {
		t.Error("a struct with nothing but an embedded field lacks its methods")
	}
}

// FuzzDynamic decodes any bytes. What it accepts must survive being encoded and decoded again.
func FuzzDynamic(f *testing.F) {
	for _, use := range []Use{Shuffle, Key} {
		seed, err := dynamicEncoder{use == Key, true}.append(nil, map[string]any{"a\x00": []any{1, 2.5, json.Number("3"), nil, true, "s", []int{1}}}, 0)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(seed, use == Key)
		f.Add(seed[:len(seed)-3], use == Key)
	}
	f.Fuzz(func(t *testing.T, data []byte, ranked bool) {
		c := dynamic(map[bool]Use{true: Key}[ranked])
		var encoded [2][]byte
		for i := range encoded {
			var value any
			err := c.Decode(unsafe.Pointer(&data), unsafe.Pointer(&value))
			if err == nil {
				err = c.Encode(unsafe.Pointer(&value), unsafe.Pointer(&encoded[i]))
			}
			if err != nil && i == 0 {
				return
			}
			if data = encoded[i]; err != nil || i == 1 && string(encoded[0]) != string(encoded[1]) {
				t.Fatalf("%q became %q: %v", encoded[0], encoded[1], err)
			}
		}
	})
}
