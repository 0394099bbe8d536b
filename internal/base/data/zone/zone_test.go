package zone

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have none

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func numberOf(location *time.Location) Number {
	return new(Coder).NumberOf(new(time.Unix(0, 0).In(location)))
}

// describe prints all that a zone says about a time.
func describe(t time.Time) string {
	return fmt.Sprint(t.Unix(), t.Format(" 2006-01-02 15:04:05.999999999 -070000 MST "), t.IsDST())
}

// The names differ from those that the process has seen, so Parse has only the definitions, as in another process.
func TestDefinitionsHaveAllRules(t *testing.T) {
	zones := []*time.Location{new(time.Location)}
	for _, name := range []string{
		"Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "Africa/Casablanca", "Europe/Dublin", "Pacific/Apia",
		"Asia/Kathmandu", "Etc/GMT+5",
	} {
		zones = append(zones, must(time.LoadLocation(name)))
	}
	for _, location := range zones {
		name := location.String()
		definition := numberOf(location).Definition()
		definition = strings.Replace(definition, string(appendBytes([]byte{0, 0}, name)), "\x00\x00\x05other", 1)
		made := must(Parse(definition)).Location()
		if made.String() != "other" {
			t.Fatalf("%s became %s", name, made)
		}
		for at := time.Date(1800, 1, 1, 0, 0, 0, 0, time.UTC); at.Year() < 2500; at = at.Add(191 * time.Hour) {
			if got, want := describe(at.In(made)), describe(at.In(location)); got != want {
				t.Fatalf("%s: %s, want %s", name, got, want)
			}
		}
	}
}

func TestEveryTimeComesBack(t *testing.T) {
	berlin := must(time.LoadLocation("Europe/Berlin"))
	zones := []*time.Location{
		berlin, time.Local, time.FixedZone("Europe/Berlin", 3600), time.FixedZone("", 19800), time.FixedZone("UTC", 0),
		time.FixedZone("a\x00b", -1),
	}
	var c Coder
	for _, sec := range []int64{0, -1, 1 << 31, 1 << 32, time.Time{}.Unix(), 1.8e12, 1 << 62, math.MinInt64} {
		for _, location := range zones {
			want := time.Unix(sec, 999_999_999).In(location)
			sec, nano := c.Encode(&want)
			got := c.Decode(sec, nano)
			if !HasNumber(nano) || describe(got) != describe(want) || got.Location().String() != location.String() {
				t.Errorf("%s in %s came back as %s in %s", describe(want), location, describe(got), got.Location())
			}
			if (got.Location() == time.Local) != (location == time.Local) {
				t.Errorf("%s came back in %s", location, got.Location())
			}
		}
	}
	if HasNumber(-999_999_999) {
		t.Error("the remainder of a time before 1970 is taken for a zone")
	}
}

func TestNewLocationsOfOneZoneAreNotKept(t *testing.T) {
	numbers := Set{}
	for range 4 * spareAddresses {
		numbers.Add(numberOf(must(time.LoadLocation("Asia/Tehran"))))
		numbers.Add(numberOf(must(time.Parse(time.RFC3339, "2026-01-01T00:00:00+05:41")).Location()))
	}
	kept := 0
	for range byAddress.Range {
		kept++
	}
	if len(numbers) != 2 || kept > table.size+spareAddresses {
		t.Errorf("%d numbers for two zones; %d locations are kept for %d zones", len(numbers), kept, table.size)
	}
}

func TestEqualHashesGetOtherNumbers(t *testing.T) {
	seen := map[uint32]string{}
	for i := uint64(1); ; i++ {
		name := fmt.Sprintf("%x", i*0x9e3779b97f4a7c15)
		sum := crc32.ChecksumIEEE(append(appendBytes([]byte{0, flagFixed}, name), 0))
		other, collides := seen[sum]
		if seen[sum] = name; !collides {
			continue
		}
		a, b := numberOf(time.FixedZone(other, 0)), numberOf(time.FixedZone(name, 0))
		if a != Number(sum) || a.Location().String() != other || b.Location().String() != name {
			t.Errorf("%s and %s have the numbers %x and %x, and the hash %x", other, name, a, b, sum)
		}
		return
	}
}

// nested returns a batch with a list of times and a number in each row.
func nested(sec int64, numbers ...Number) arrow.Record {
	timeType := arrow.StructOf(
		arrow.Field{Name: "sec", Type: arrow.FixedWidthTypes.Timestamp_s},
		arrow.Field{Name: "nano", Type: arrow.PrimitiveTypes.Int32})
	b := array.NewRecordBuilder(memory.NewGoAllocator(), arrow.NewSchema([]arrow.Field{
		{Name: "times", Type: arrow.ListOf(timeType)}, {Name: "key", Type: NumberType},
	}, nil))
	list := b.Field(0).(*array.ListBuilder)
	times := list.ValueBuilder().(*array.StructBuilder)
	add := func(sec int64, nano int32) {
		times.Append(true)
		times.FieldBuilder(0).(*array.TimestampBuilder).Append(arrow.Timestamp(sec))
		times.FieldBuilder(1).(*array.Int32Builder).Append(nano)
	}
	for _, n := range numbers {
		list.Append(true)
		add(sec, 7)
		add(withUpper(sec, n), 7|zoned)
		b.Field(1).(*array.Time32Builder).Append(arrow.Time32(n))
	}
	return b.NewRecord()
}

func TestNumbersOfAnotherProcess(t *testing.T) {
	east, west := numberOf(time.FixedZone("east", 60)), numberOf(time.FixedZone("west", -60))
	define := func(theirs, ours Number) []byte {
		return appendBytes(binary.AppendUvarint([]byte{1}, uint64(theirs)), ours.Definition())
	}
	var r Renumbering
	must(r.Learn(define(east, west)))
	must(r.Learn(define(west, east)))
	theirs := nested(5, east, west)
	if got := r.Apply(theirs); !array.RecordEqual(got, nested(5, west, east)) {
		t.Errorf("renumbered: %v", got)
	}
	if !array.RecordEqual(theirs, nested(5, east, west)) {
		t.Error("the batch was changed in place")
	}
	both := Set{east: {}, west: {}}
	definitions := both.AppendDefinitions(nil)
	if must(r.Learn(definitions)); len(r) != 0 || len(definitions) != both.DefinitionBytes() {
		t.Errorf("%v after the definitions of this process, which have %d bytes", r, len(definitions))
	}
	for n := range definitions {
		if _, err := r.Learn(definitions[:n]); err == nil {
			t.Errorf("the first %d bytes are accepted", n)
		}
	}
}

func TestZonesOfSomeRows(t *testing.T) {
	var zones []Number
	for offset := range 4 {
		zones = append(zones, numberOf(time.FixedZone("row", offset)))
	}
	var s Set
	s.AddRows(nested(5, zones...).NewSlice(1, 4), []uint32{0, 2})
	if want := (Set{zones[1]: {}, zones[3]: {}}); !s.Contains(want) || !want.Contains(s) {
		t.Errorf("%v, want %v", s, want)
	}
}

func FuzzParseAppendix(f *testing.F) {
	var a Appendix
	a.Remove(nested(5, numberOf(must(time.LoadLocation("Asia/Tokyo"))), numberOf(time.FixedZone("east", 60))))
	f.Add(a.Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		if a, err := ParseAppendix(b); err == nil {
			a.Restore(nested(5, UTC))
		}
	})
}
