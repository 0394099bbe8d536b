package postgres

import (
	"maps"
	"reflect"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgtype"
	"pgregory.net/rapid"

	_ "fletch/test/seed" // seeds rapid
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

func TestMoneyInOtherLocales(t *testing.T) {
	for _, c := range []struct{ sample, good, bad string }{
		{"$1,000.00", "($1,234.500)", "0.125"}, {"1.000,00 €", "1.234,50", "1.50"}, {"1\u202f000,00 €", "12,5 €", "12,505"},
		{"¥1,000", "1,000.0", "1.5"}, {"1.000 ₫", "1.234", "1,5"},
	} {
		if check := moneyCheck(c.sample); check([]byte(c.good)) != nil || check([]byte(c.bad)) == nil {
			t.Errorf("like %s: %v for %s, and %v for %s", c.sample, check([]byte(c.good)), c.good, check([]byte(c.bad)), c.bad)
		}
	}
}

// FuzzEncode checks that no text makes an encoder or its checks panic.
func FuzzEncode(f *testing.F) {
	f.Add("12:00:00.7")
	f.Add("-1,234.50")
	f.Add(`"\ud83d"`)
	f.Fuzz(func(_ *testing.T, text string) {
		for _, oid := range append(slices.Sorted(maps.Keys(scalars)), moneyOID, pgtype.IntervalOID, pgtype.QCharOID) {
			typ := &dataType{typeID: typeID{oid, 3<<16 | 6}, encoding: "LATIN1", money: "$1,000.00"}
			if c, ok := codecOf(typ, reflect.TypeFor[string](), checking); ok {
				c.write(nil, reflect.ValueOf(&text).Elem())
			}
		}
	})
}
