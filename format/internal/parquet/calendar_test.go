package parquet

import (
	"strings"
	"testing"
	"time"

	"fletch/format/internal/flat"
	"fletch/internal/base/data/zerocopy"
)

// TestJulianShift counts the days of the Julian calendar backwards from its last one.
func TestJulianShift(t *testing.T) {
	year, month, date := 1582, time.October, 4
	for day := int64(firstGregorianDay - 1); year > -500; day-- {
		if got, want := day+julianShift(day), time.Date(year, month, date, 0, 0, 0, 0, time.UTC).Unix()/daySeconds; got != want {
			t.Fatalf("%d-%d-%d became day %d, want %d", year, month, date, got, want)
		}
		if date--; date == 0 {
			if month--; month == 0 {
				year, month = year-1, time.December
			}
			date = time.Date(2000+year&3, month+1, 0, 0, 0, 0, 0, time.UTC).Day()
		}
	}
}

func TestCalendarInFooter(t *testing.T) {
	const spark, old, recent = "org.apache.spark.", "parquet-mr version 1.10.1", "parquet-mr version 1.15.2"
	for _, c := range []struct {
		writer string
		pairs  []string
		want   string // the columns that are rebased
	}{
		{old, nil, ""},
		{old, []string{spark + "sql.parquet.row.metadata", "{}"}, "date micros int96"},
		{recent, []string{spark + "sql.parquet.row.metadata", "{}"}, ""},
		{old, []string{spark + "version", "2.4.8"}, "date micros int96"},
		{old, []string{spark + "version", "3.0.3"}, "int96"},
		{old, []string{spark + "version", "3.1.1-amzn-0", spark + "sql.parquet.row.metadata", "{}"}, ""},
		{recent, []string{spark + "version", "10.0.0"}, ""},
		{recent, []string{spark + "version", "3.5.0", spark + "legacyDateTime", ""}, "date micros"},
		{recent, []string{"writer.date.proleptic", "false"}, "date"},
		{recent, []string{"writer.date.proleptic", "true"}, ""},
	} {
		var m metadata
		for i := 0; i < len(c.pairs); i += 2 {
			e := &encoder{}
			e.fields(func() {
				e.binary(1, []byte(c.pairs[i]))
				e.binary(2, []byte(c.pairs[i+1]))
			})
			(&decoder{data: e.data, typ: thriftStruct}).keyValue(&m)
		}
		f := &Footer{CreatedBy: c.writer, Root: &Node{Column: -1, Children: []*Node{
			{Name: "date", Type: Int32, Logical: Logical{Kind: Date}},
			{Name: "micros", Type: Int64, Logical: Logical{Kind: Timestamp, Nanos: 1e3, UTC: true}},
			{Name: "local", Type: Int64, Logical: Logical{Kind: Timestamp, Nanos: 1e3}},
			{Name: "int96", Type: Int96},
		}}}
		m.apply(f)
		var got []string
		for _, n := range f.Root.Children {
			if n.Calendar != nil {
				got = append(got, n.Name)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s with %q: %q are rebased, want %s", c.writer, c.pairs, got, c.want)
		}
	}
}

// An unknown zone matters only for the timestamps that need it.
func TestUnknownZone(t *testing.T) {
	n := &Node{Type: Int64, Logical: Logical{Kind: Timestamp, Nanos: 1e6}, Calendar: &HybridCalendar{zoneName: "Mars/Olympus"}}
	d, err := NewDecoder(n, PlainEncoding, zerocopy.SliceBytes([]int64{year1900 * 1000, year1900*1000 - 1}), 2, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := d.Decode(flat.NewValues(8), 1, 0); err != nil {
		t.Error(err)
	}
	if _, err := d.Decode(flat.NewValues(8), 1, 0); err == nil || !strings.Contains(err.Error(), "Mars/Olympus") {
		t.Errorf("the error is %v", err)
	}
}

func TestWrittenFooterStatesItsCalendar(t *testing.T) {
	for _, column := range []*Node{
		{Name: "date", Type: Int32, Logical: Logical{Kind: Date}},
		{Name: "micros", Type: Int64, Logical: Logical{Kind: Timestamp, Nanos: 1e3, UTC: true}},
	} {
		group := &Node{Name: "group", Column: -1, Children: []*Node{column}}
		data := AppendFooter(nil, &Node{Column: -1, Children: []*Node{group}}, nil, "Fletch", "")
		if text := string(data); !strings.Contains(text, sparkVersionKey) || !strings.Contains(text, hiveProlepticKey) {
			t.Errorf("the footer is %q", text)
		}
		none, hold := func(*Footer) []int { return nil }, func(int64) error { return nil }
		f, err := ReadFooter(data[:len(data)-TailBytes], 0, none, hold)
		if err != nil || f.Root.Children[0].Children[0].Calendar != nil {
			t.Errorf("%s is rebased, or can't be read: %v", column.Name, err)
		}
	}
}
