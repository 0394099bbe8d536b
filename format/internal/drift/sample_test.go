package drift

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/form"
	"fletch/format/sink"
)

type point struct {
	X int `json:"x"`
}

type record struct {
	ID     int64            `json:"id"`
	Price  float64          `json:"price,omitzero"`
	Paid   bool             `json:"paid,omitzero"`
	Code   int              `json:"code,string,omitzero"`
	At     time.Time        `json:"at,omitzero"`
	Raw    json.RawMessage  `json:"raw,omitzero"`
	Origin *point           `json:"origin,omitzero"`
	Path   []point          `json:"path,omitzero"`
	Places map[string]point `json:"places,omitzero"`
}

func fieldOf[T any](t *testing.T) arrow.Field {
	codec, err := form.WriteJSON(reflect.TypeFor[T](), []sink.Option{sink.Natural()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return arrow.Field{Type: arrow.StructOf(codec.Schema().Fields()...)}
}

// samples has the changes for some records, which are separated by spaces.
var samples = map[string]string{
	``: "",
	`{"id":1,"price":1.5,"paid":true,"code":"7","at":"2026-05-01T00:00:00Z"}`: "",
	`{"id":1,"origin":{"x":1},"path":[{"x":1}],"places":{"a":{"x":1}}}`:       "",

	`{"id":null,"price":2,"origin":null,"path":[]}`: "",
	`{"id":1,"raw":[1]} {"id":1,"raw":{"a":1}}`:     "",
	`{} {"id":1} {}`:                       "",
	`{} {}`:                                `it adds "id"`,
	`{"id":1,"b":1,"a":1} {"id":1,"b":1}`:  `it adds "at", "code", "origin", "paid", "path", "places", "price", "raw"; it lacks "a", "b"`,
	`{"id":1.5}`:                           `it changes "id" from number to integer`,
	`{"id":1e3}`:                           `it changes "id" from number to integer`,
	`{"id":1,"code":7}`:                    `it changes "code" from integer to string`,
	`{"id":1,"paid":"yes"}`:                `it changes "paid" from string to boolean`,
	`{"id":1,"at":{}}`:                     `it changes "at" from object to string`,
	`{"id":1,"places":[]}`:                 `it changes "places" from array to object`,
	`{"id":1,"origin":{"y":1}}`:            `it adds "origin.x"; it lacks "origin.y"`,
	`{"id":1,"path":[{"x":1},{"x":true}]}`: `it changes "path.x" from boolean to integer`,
	`{"id":1,"places":{"a":{},"b":{}}}`:    `it adds "places.value.x"`,
}

func TestSampleOfJSON(t *testing.T) {
	field := fieldOf[record](t)
	for records, want := range samples {
		var s Sample
		for text := range strings.FieldsSeq(records) {
			if err := s.JSON(text, field); err != nil {
				t.Fatal(err)
			}
		}
		if got := s.Changes().String(); got != want {
			t.Errorf("%s: got %s, want %s", records, got, want)
		}
	}
	if new(Sample).JSON(`{"id":`, field) == nil {
		t.Error("half a record is accepted")
	}
}

func TestSampleOfAHeader(t *testing.T) {
	type row struct {
		ID   int       `json:"id"`
		At   time.Time `json:"at"`
		Paid bool      `json:"paid"`
	}
	var s Sample
	columns := fieldOf[row](t).Type.(*arrow.StructType)
	s.Names("", []string{"at", "paid", "old"}, columns.Fields())
	for _, name := range []string{"at", "paid", "at"} {
		f, _ := columns.FieldByName(name)
		s.Unfit(f)
	}
	want := `it adds "id"; it lacks "old"; it changes "at" from another type to time, "paid" from another type to bool`
	if got := s.Changes().String(); got != want {
		t.Errorf("got %s", got)
	}
}
