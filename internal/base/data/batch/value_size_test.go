package batch_test

import (
	"reflect"
	"testing"
	"time"
	"unsafe"

	"fletch/internal/base/data/batch"
)

func TestPointed(t *testing.T) {
	if batch.Pointed[struct {
		A int
		B [3]float64
		C time.Time
	}]() != nil {
		t.Error("a type of fixed size has a function")
	}
	type inner struct {
		Name string
		Next []string
	}
	type record struct {
		N     int
		Text  string
		Bytes []byte
		In    [2]inner
		Maybe batch.Optional[string]
		List  []inner
	}
	size := batch.Pointed[record]()
	rec := record{
		Text: "12345", Bytes: make([]byte, 3, 10), Maybe: batch.Some("12"),
		In:   [2]inner{{Name: "123"}, {Next: []string{"1234", "1"}}},
		List: make([]inner, 1, 2),
	}
	rec.List[0].Name = "1234567"
	if got, want := size(&rec), int64(5+10+3+(2*16+5)+2+(2*40+7)); got != want {
		t.Errorf("%d bytes, want %d", got, want)
	}
	if got, want := batch.RowListed(reflect.TypeFor[record]())(unsafe.Pointer(&rec)), int64(10+2*16+2*40); got != want {
		t.Errorf("%d bytes beside the batch, want %d", got, want)
	}
	if batch.RowListed(reflect.TypeFor[inner]()) == nil || batch.RowListed(reflect.TypeFor[struct{ Text string }]()) != nil {
		t.Error("a list has no function, or views have one")
	}
	if got := size(new(record)); got != 0 {
		t.Errorf("%d bytes of nothing", got)
	}
}

// node holds others of its type in a field that is not moved.
type node struct {
	Text string
	Kids []node `fletch:"-"`
}

func TestPointedSkipsFields(t *testing.T) {
	if got := batch.Pointed[node]()(&node{Text: "12", Kids: []node{{Text: "345"}}}); got != 2 {
		t.Errorf("%d bytes, want those of the text", got)
	}
}

// TestSizer compares with Pointed, for types that it knows by themselves and others.
func TestSizer(t *testing.T) {
	type text string
	type place struct {
		Zip  int
		Name [2]text
		City struct{ Name, Country string }
		At   time.Time
	}
	word, named, number, rec := "word", text("named"), 7, node{Text: "12"}
	flat := struct {
		N     int
		Text  text
		Place struct{ Name, Country string }
		At    time.Time
	}{1, "123", struct{ Name, Country string }{"1", "1234"}, time.Now()}
	mixed := place{Name: [2]text{"1", "12"}}
	mixed.City.Country = "123"
	for _, c := range []struct {
		rec  any
		want int64
	}{{&word, 4}, {&named, 5}, {&number, 0}, {&rec, 2}, {&flat, 8}, {&mixed, 6}} {
		p := reflect.ValueOf(c.rec)
		size := batch.NewSizer(p.Type().Elem())
		if got, bound := size.Of(p.UnsafePointer()), size.Bound(p.UnsafePointer(), 0, 3); got != c.want || bound != c.want {
			t.Errorf("%T: %d bytes, at most %d; want %d", c.rec, got, bound, c.want)
		}
	}
}
