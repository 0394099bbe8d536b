package table

import (
	"encoding/hex"
	"testing"
)

var texts = []struct {
	kind       Kind
	text, want string // want is empty for an error
}{
	{Bool, "TRUE", "01"},
	{Bool, "yes", ""},
	{Int8, "-1", "ffffffff"},
	{Int8, "128", ""},
	{Float32, "-Infinity", "000080ff"},
	{Decimal, "-1E-2", "ffffffffffffffffffffffffffffffff"},
	{Decimal, "0.001", ""},
	{Decimal, "1e999999999", ""},
	{Date, "1969-12-31", "ffffffff"},
	{Time, "00:00:00.000002", "0200000000000000"},
	{Timestamp, "1970-01-01 00:00:00.000001", "0100000000000000"},
	{Timestamp, "1970-01-01T01:00:00+01:00", "0000000000000000"},
	{TimestampNanos, "2300-01-01T00:00:00", ""},
	{UUID, "00", ""},
}

func TestParse(t *testing.T) {
	for _, test := range texts {
		v, err := (&Field{Kind: test.kind, Scale: 2}).Parse(test.text)
		if hex.EncodeToString(v) != test.want || (err != nil) != (test.want == "") {
			t.Errorf("%q: got %x, %v; want %s", test.text, v, err, test.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, test := range texts {
		f.Add(uint8(test.kind), int32(2), test.text)
	}
	f.Fuzz(func(t *testing.T, kind uint8, scale int32, text string) {
		if v, err := (&Field{Kind: Kind(kind) % (Map + 1), Scale: scale}).Parse(text); (v == nil) == (err == nil) {
			t.Errorf("got %x and %v", v, err)
		}
	})
}
