package batch

import (
	"math"
	"reflect"
	"slices"
	"testing"
	"time"
	"unsafe"
)

// mixed has a value of each kind that is compared in a different way.
type mixed struct {
	Float  float64
	Small  float32
	Text   string
	Bytes  []byte
	At     time.Time
	Maybe  Optional[int]
	List   []float64
	Pair   [2]int8
	hidden int `fletch:"-"`
}

func TestApart(t *testing.T) {
	at := time.Unix(1e9, 0)
	first := mixed{1.5, 1.5, "1.5", []byte("ab"), at.UTC(), Optional[int]{}, []float64{1, 2, 2}, [2]int8{1, 2}, 1}
	for _, c := range []struct {
		name   string
		change func(*mixed)
		apart  bool
	}{
		{"nothing", func(*mixed) {}, false},
		{"float", func(m *mixed) { m.Float = 1.6 }, true},
		{"last digit", func(m *mixed) { m.Float = math.Nextafter(m.Float, 2) }, false},
		{"last digit and what may follow from it", func(m *mixed) { m.Float = math.Nextafter(m.Float, 2); m.Pair[0]++ }, false},
		{"no number", func(m *mixed) { m.Float = math.NaN() }, false},
		{"infinite", func(m *mixed) { m.Float = math.Inf(1) }, false},
		{"last digits of a float32", func(m *mixed) { m.Small = 1.50001 }, false},
		{"float32", func(m *mixed) { m.Small = 1.6 }, true},
		{"text", func(m *mixed) { m.Text = "a" }, true},
		{"text of a float", func(m *mixed) { m.Text = "1.6" }, true},
		{"last digit in a text", func(m *mixed) { m.Text = "1.50000000000001" }, false},
		{"bytes in another order", func(m *mixed) { m.Bytes = []byte("ba") }, true},
		{"time", func(m *mixed) { m.At = at.Add(1) }, true},
		{"time zone", func(m *mixed) { m.At = at.In(time.FixedZone("there", 3600)) }, false},
		{"absent", func(m *mixed) { m.Maybe.Value = 5 }, false},
		{"present", func(m *mixed) { m.Maybe = Some(0) }, true},
		{"list in another order", func(m *mixed) { m.List = []float64{2, 1, 2} }, false},
		{"list of others", func(m *mixed) { m.List = []float64{1, 1, 2} }, true},
		{"longer list", func(m *mixed) { m.List = []float64{1, 2, 2, 2} }, true},
		{"array in another order", func(m *mixed) { m.Pair = [2]int8{2, 1} }, true},
		{"what has no column", func(m *mixed) { m.hidden = 2 }, false},
	} {
		other := first
		other.List = slices.Clone(first.List)
		c.change(&other)
		typ := reflect.TypeFor[mixed]()
		a, b := unsafe.Pointer(&first), unsafe.Pointer(&other)
		if got := RowsApart(typ, a, b, RowMagnitude(typ, a)); got != c.apart {
			t.Errorf("%s: apart is %t", c.name, got)
		}
		if got := RowsApart(typ, a, b, 1e15); got && c.name == "float" {
			t.Errorf("%s: rounding of greater floats does not count", c.name)
		}
	}
}

func TestLeaver(t *testing.T) {
	type outer struct {
		N     int
		Inner mixed
		cache map[string]int `fletch:"-"`
	}
	rec := outer{1, mixed{Text: "a", hidden: 1}, map[string]int{}}
	RowLeaver(reflect.TypeFor[outer]())(unsafe.Pointer(&rec))
	if rec.N != 1 || rec.Inner.Text != "a" || rec.Inner.hidden != 0 || rec.cache != nil {
		t.Errorf("%+v is left", rec)
	}
	if RowLeaver(reflect.TypeFor[KV[string, []mixed]]()) != nil {
		t.Error("a type that crosses a shuffle whole has something to leave")
	}
}
