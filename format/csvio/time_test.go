package csvio

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"fletch/internal/base/files/storagetest"
)

// times are valid times, almost valid ones, and other texts.
var times = rapid.OneOf(
	rapid.StringMatching(`[0-9]{4}-[01][0-9]-[0-3][0-9]`),
	rapid.StringMatching(`[0-9]{4}-[01][0-9]-[0-3][0-9][T ][0-2][0-9]:[0-6][0-9]:[0-6][0-9](\.[0-9]{1,10})?(Z|[+-]0[0-9]:00)?`),
	rapid.StringMatching(`[0-9/:]{4}[-/][0-9:]{1,2}[-/][0-9:]{1,2}([Tt ][0-9/]{1,2}:[0-9/]{2}:[0-9/]{2}([.,][0-9/]{0,10})?[Zz]?)?`),
	rapid.SampledFrom([]string{
		"", "2024-02-29", "2023-02-29", "1900-02-29", "2000-02-29", "2024-04-31", "0000-01-01", "2024-01-01T24:00:00Z", "2024-01-01 00:00:60",
		"2024-01-01T", "2024-01-01 ", "2024-01-01Z", "2024-01-01T00:00:00.", "2024-01-01T00:00:00.Z", "2024-01-01T00:00:00ZZ", "2024-01-01T00:00:00,5",
	}),
)

// What package time reads is read in the same way.
func TestTimesAgreeWithLayouts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { checkTime(t, times.Draw(t, "field")) })
}

func FuzzTime(f *testing.F) {
	f.Add("2024-02-29")
	f.Add("2024-02-29 23:59:59.123456789")
	f.Add("2024-02-29T23:59:59Z")
	f.Fuzz(func(t *testing.T, field string) { checkTime(t, field) })
}

func checkTime(t interface{ Fatalf(string, ...any) }, field string) {
	got, err := parseTime([]byte(field))
	for _, layout := range []string{time.RFC3339, "2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05Z07", "2006-01-02 15:04:05", "2006-01-02T15:04:05", time.DateOnly} {
		if want, wantErr := time.Parse(layout, field); wantErr == nil {
			if err != nil || !got.Equal(want) {
				t.Fatalf("time %q: %v, %v, want %v", field, got, err, want)
			}
			return
		}
	}
}

var parseTime = newTimeParser(nil).parse

// How times in the forms of people, databases and programs are read, and what the error says of ambiguous ones.
func TestForeignTimes(t *testing.T) {
	morning := time.Date(2024, 5, 1, 9, 30, 0, 0, time.UTC)
	for _, field := range []string{
		"2024-05-01 09:30", "2024-05-01T09:30", "2024-05-01T09:30Z", "2024-05-01T09:30z", "2024-05-01 9:30", "2024-5-1 9:30:00", "2024/05/01 09:30:00", "2024.05.01 09:30",
		"2024-05-01T11:30:00+0200", "2024-05-01 11:30:00 +0200", "2024-05-01 11:30:00 +02:00", "2024-05-01 11:30+02", "2024-05-01 09:30:00 UTC",
		"2024-05-01 09:30:00.000 GMT", "1 May 2024 09:30", "01-May-2024 09:30:00", "May 1, 2024 9:30 AM", "Wed, 01 May 2024 09:30:00 GMT",
		"2024-05-01 09:30:00 am", " 2024-05-01 09:30:00 ", "\u00a02024-05-01 09:30:00", "2024-05-01 11:30 GMT+0200", "2024-05-01 11:30 AM +02:00",
		"20240501T093000Z", "20240501T113000.000+0200", "20240501T0930", "20240501 093000", "20240501093000",
		// Go's forms.
		"2024-05-01 09:30:00 +0000 UTC", "2024-05-01 11:30:00 +0200 CEST", "2024-05-01 06:30:00 -0300 -03", "2024-05-01 15:00:00 +0530 +0530",
		"2024-05-01 05:30:00 -0400 EDT m=+0.012345678", "2024-05-01 09:30:00 +0000 UTC m=-12.5",
	} {
		if got, err := parseTime([]byte(field)); err != nil || !got.Equal(morning) {
			t.Errorf("%s: %v, %v", field, got, err)
		}
	}
	for _, field := range []string{"2024/05/01", "20240501", "1 May 2024", "1-May-2024", "May 1, 2024", "2024-5-1"} {
		if got, err := parseTime([]byte(field)); err != nil || !got.Equal(morning.Truncate(24*time.Hour)) {
			t.Errorf("%s: %v, %v", field, got, err)
		}
	}
	for _, c := range []struct{ field, words string }{
		{"01/05/2024", "csvio.TimeLayout"},
		{"5/1/2024", "csvio.TimeLayout"},
		{"01.05.2024", "csvio.TimeLayout"},
		{"2024-05", "csvio.TimeLayout"},
		{"09:30", "csvio.TimeLayout"},
		{"45413", "as a number"},
		{"45413.25", "as a number"},
		{"1714555800", "as a number"},
		{"1714555800000", "as a number"},
		{"171210180000", "as a number"},
		{"2024-05-01 09:30 CEST", "write the offset"},
		{"2024-05-01T09:30EST", "write the offset"},
		{"2024-05-01 25:00", "not followed by a time of day"},
		{"2024-05-01 09:30 +0200 UTC", "not followed by a time of day"},
		{"2024-05-01 09:30 +0200 +03", "not followed by a time of day"},
		{"NULL", `csvio.Null("NULL")`},
		{"0000-00-00", `csvio.Null("0000-00-00")`},
		{"0000-00-00 00:00:00", `csvio.Null("0000-00-00 00:00:00")`},
	} {
		got, err := readRows[time.Time](t, storagetest.Put("times", []byte(c.field+"\n")), NoHeader())
		checkValue(t, c.field, got, err, c.words)
	}
}

// Reading a column of dates allocates nothing for single fields. An error for each layout that does not fit would
// otherwise take most of a job's time.
func TestUsualTimesAllocateNothing(t *testing.T) {
	for _, field := range []string{"2024-02-29", "2024-02-29 23:59:59", "2024-02-29 23:59:59.125", "2024-02-29T23:59:59", "2024-02-29T23:59:59Z"} {
		s := []byte(field)
		if n := testing.AllocsPerRun(100, func() {
			if _, err := parseTime(s); err != nil {
				t.Fatal(err)
			}
		}); n != 0 {
			t.Errorf("%s: %v allocations", field, n)
		}
	}
}

func BenchmarkTimes(b *testing.B) {
	for _, field := range []string{"2024-02-29", "2024-02-29 23:59:59.125", "2024-02-29T23:59:59Z", "2024-02-29T23:59:59+01:00"} {
		b.Run(field, func(b *testing.B) {
			s := []byte(field)
			for b.Loop() {
				if _, err := parseTime(s); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
