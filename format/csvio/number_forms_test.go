package csvio

import (
	"fmt"
	"math"
	"reflect"
	"strings"
	"testing"
	"time"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/decimal"
	"fletch/internal/base/files/storagetest"
)

// How values in the forms of people and programs are read, or what the error says.
func TestForeignNumbers(t *testing.T) {
	comma, point := []Option{DecimalMark(',')}, []Option{DecimalMark('.')}
	for _, c := range []struct {
		field   string
		options []Option
		float   any
		integer any
	}{
		{" 30 ", nil, 30., 30},
		{"\u00a030\u00a0", nil, 30., 30},
		{"30.0", nil, 30., 30},
		{"30.", nil, 30., 30},
		{"-30.00", nil, -30., -30},
		{"30.5", nil, 30.5, "not a valid int"},
		{"+7", nil, 7., 7},
		{"-007", nil, -7., -7},
		{"\u22125", nil, -5., -5},
		{"\uff0d\uff12\uff0e\uff10", nil, -2., -2},
		{"1e+05", nil, 1e5, 100000},
		{"1.5e3", nil, 1500., 1500},
		{"1500e-2", nil, 15., 15},
		{"15e-1", nil, 1.5, "not a valid int"},
		{"1e99", nil, 1e99, "does not fit"},
		{"1e400", nil, "does not fit", "not a valid int"},
		{"1.23457E+11", nil, 123457000000., "rounded"},
		{"1,234,567", nil, 1234567., 1234567},
		{"1,234.50", nil, 1234.5, "not a valid int"},
		{"12,34,567", nil, 1234567., 1234567},
		{"12,34,567.50", nil, 1234567.5, "not a valid int"},
		{"-1,23,45,678", point, -12345678., -12345678},
		{"123,45,678", nil, "not a valid float", "not a valid int"},
		{"12,34,56", nil, "not a valid float", "not a valid int"},
		{"12,345,67,890", nil, "not a valid float", "not a valid int"},
		{"12.34.567", comma, "not a valid float", "not a valid int"},
		{"1 234 567", nil, 1234567., 1234567},
		{"1\u202f234.5", nil, 1234.5, "not a valid int"},
		{"1'234.5", nil, 1234.5, "not a valid int"},
		// A comma may be a decimal mark, and a point may be a separator.
		{"1,250", nil, "a thousand times", "a thousand times"},
		{"1,250", point, 1250., 1250},
		{"1,250", comma, 1.25, "not a valid int"},
		{"1.250", nil, 1.25, "a thousand times"},
		{"1.250", comma, 1250., 1250},
		{"30.000", nil, 30., "a thousand times"},
		{"30.000", point, 30., 30},
		{"30,0", comma, 30., 30},
		{"2,5", nil, "DecimalMark(',')", "DecimalMark(',')"},
		{"0,250", nil, "DecimalMark(',')", "DecimalMark(',')"},
		{"1.250,50", nil, "DecimalMark(',')", "DecimalMark(',')"},
		{"1 234,50", nil, "DecimalMark(',')", "DecimalMark(',')"},
		{"-1\u202f234,50", nil, "DecimalMark(',')", "DecimalMark(',')"},
		{"1.250.000", nil, "DecimalMark(',')", "DecimalMark(',')"},
		{"1.250.000,5", comma, 1250000.5, "not a valid int"},
		{"1 250,5", comma, 1250.5, "not a valid int"},
		{"-0,5e1", comma, -5., -5},
		{"1.25", comma, "not a valid float", "not a valid int"},
		{"1,250.5", comma, "not a valid float", "not a valid int"},
		{"inf", comma, math.Inf(1), "not a valid int"},
		// Texts that are not numbers.
		{"$5", nil, "(--max-failed-records", "(--max-failed-records"},
		{"5%", nil, "(--max-failed-records", "(--max-failed-records"},
		{"(5)", nil, "(--max-failed-records", "(--max-failed-records"},
		{"5-", nil, "(--max-failed-records", "(--max-failed-records"},
		{"--5", nil, "(--max-failed-records", "(--max-failed-records"},
		{"0x10", nil, "(--max-failed-records", "(--max-failed-records"},
		{"1 2", nil, "(--max-failed-records", "(--max-failed-records"},
		{"5\x00", nil, "(--max-failed-records", "(--max-failed-records"},
		{"NULL", nil, `csvio.Null("NULL")`, `csvio.Null("NULL")`},
		{`\N`, nil, `csvio.Null("\\N")`, `csvio.Null("\\N")`},
		{"#DIV/0!", nil, `csvio.Null("#DIV/0!")`, `csvio.Null("#DIV/0!")`},
	} {
		text := []byte("\"" + c.field + "\"\n")
		floats, floatErr := readRows[float64](t, storagetest.Put("value", text), append(c.options, NoHeader())...)
		checkValue(t, c.field, floats, floatErr, c.float)
		integers, integerErr := readRows[int](t, storagetest.Put("value", text), append(c.options, NoHeader())...)
		checkValue(t, c.field, integers, integerErr, c.integer)
	}
	small, err := readRows[uint8](t, storagetest.Put("value", []byte("+7\n7.0\n-0\n255.00\n")), NoHeader())
	if !reflect.DeepEqual(small, []uint8{7, 7, 0, 255}) {
		t.Errorf("%v, %v", small, err)
	}
	for _, field := range []string{"-1", "-9223372036854775809", "-18446744073709551615", "--5"} {
		if got, err := readRows[uint64](t, storagetest.Put("value", []byte(field+"\n")), NoHeader()); err == nil {
			t.Errorf("%s is %v", field, got)
		}
	}
}

func checkValue[T comparable](t *testing.T, field string, got []T, err error, want any) {
	t.Helper()
	if words, ok := want.(string); ok {
		if err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("%s: %v, error %v, want one with %q", field, got, err, words)
		}
	} else if err != nil || len(got) != 1 || any(got[0]) != want {
		t.Errorf("%s: %v, error %v, want %v", field, got, err, want)
	}
}

func TestForeignDecimals(t *testing.T) {
	comma, point := []Option{DecimalMark(',')}, []Option{DecimalMark('.')}
	for _, c := range []struct {
		field   string
		options []Option
		want    string
	}{
		{"12.5", nil, "12.50"},
		{"-0.05", nil, "-0.05"},
		{"7", nil, "7.00"},
		{" +7. ", nil, "7.00"},
		{"12.5000", nil, "12.50"},
		{"1e3", nil, "1000.00"},
		{"1,234.5", nil, "1234.50"},
		{"-12,34,567.05", nil, "-1234567.05"},
		{"\u22121 234.5", nil, "-1234.50"},
		{"1.234,5", comma, "1234.50"},
		{"1.234", comma, "1234.00"},
		{"12.500", point, "12.50"},
		{"999999999999999999999999999999999999.99", nil, "999999999999999999999999999999999999.99"},
		{"1.234", nil, "it has more places, and would have to be rounded"},
		{"1.234", nil, "if the point separates thousands"},
		{"1.2345", nil, "use engine.RoundDecimal (--max-failed-records"},
		{"1.234", point, "use engine.RoundDecimal (--max-failed-records"},
		{"12.500", nil, "a thousand times"},
		{"1,234", nil, "a thousand times"},
		{"1.234,50", nil, "DecimalMark(',')"},
		{"1.23457E+11", nil, "rounded"},
		{"1000000000000000000000000000000000000", nil, "does not fit in decimal with 2 places"},
		{"$5", nil, "is not a valid decimal with 2 places"},
		{"NaN", nil, "is not a valid decimal with 2 places"},
		{"NULL", nil, `csvio.Null("NULL")`},
	} {
		file := storagetest.Put("value", []byte("\""+c.field+"\"\n"))
		got, err := readRows[decimal.Decimal[decimal.Places2]](t, file, append(c.options, NoHeader())...)
		if text := fmt.Sprint(got, err); !strings.Contains(text, c.want) || err == nil && text != "["+c.want+"] <nil>" {
			t.Errorf("%s: %v, error %v, want %s", c.field, got, err, c.want)
		}
	}
}

func TestForeignBools(t *testing.T) {
	got, err := readRows[bool](t, storagetest.Put("bools", []byte("yes\nNo\nY\nn\non\nOFF\ntRUE\n false\n1\n0\n")), NoHeader())
	if want := []bool{true, false, true, false, true, false, true, false, true, false}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v, %v", got, err)
	}
}

func TestForeignDurations(t *testing.T) {
	got, err := readRows[time.Duration](t, storagetest.Put("durations", []byte("1:02:03\n-00:00:01.5\n 90m\n125:00:00\n")), NoHeader())
	if want := []time.Duration{time.Hour + 2*time.Minute + 3*time.Second, -1500 * time.Millisecond, 90 * time.Minute, 125 * time.Hour}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v, %v", got, err)
	}
	for _, field := range []string{"01:15", "1:60:00", "1:2:3", "90"} {
		if got, err := readRows[time.Duration](t, storagetest.Put("durations", []byte(field+"\n")), NoHeader()); err == nil {
			t.Errorf("%s: %v", field, got)
		}
	}
}

// Words for no value are read as such in every column that may lack a value. In quotes they are text.
func TestNull(t *testing.T) {
	type row struct {
		Amount batch.Optional[float64]
		Word   batch.Optional[string]
		Text   string
	}
	some, word := batch.Some[float64], batch.Some[string]
	got, err := readRows[row](t, storagetest.Put("null", []byte("Amount,Word,Text\n1,NA,a\nNA,\"NA\",\"\\N\"\n\"\\N\",na,\\N\n,x,NAN\n NA ,,\n")), Null("NA", `\N`))
	want := []row{{some(1), batch.Optional[string]{}, "a"}, {Word: word("NA"), Text: `\N`}, {Word: word("na"), Text: `\N`}, {Word: word("x"), Text: "NAN"}, {}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got  %v, %v\nwant %v", got, err, want)
	}
	type person struct {
		Name string
		Age  int
	}
	people, err := readRows[struct{ P batch.Optional[person] }](t, storagetest.Put("null", []byte("P.Name,P.Age\nNA,5\nNA,NA\n")), Null("NA"))
	if err != nil || len(people) != 2 || people[0].P != batch.Some(person{"NA", 5}) || people[1].P.Valid {
		t.Errorf("in a struct: %+v, %v", people, err)
	}
}
