package batch

import (
	"encoding/json"
	"math"
	"testing"
	"time"
)

func TestDateAgreesWithTime(t *testing.T) {
	for at := time.Date(0, 1, 1, 23, 59, 0, 0, time.FixedZone("", -5*3600)); at.Year() <= 9999; at = at.Add(997 * time.Hour) {
		d := DateOf(at)
		text, err := d.MarshalText()
		var again Date
		if err != nil || string(text) != at.Format(time.DateOnly) || d.String() != string(text) || again.UnmarshalText(text) != nil || again != d {
			t.Fatalf("%v is %s, read again as %v: %v", at, text, again, err)
		}
		if NewDate(d.Year(), d.Month(), d.Day()) != d || d.Weekday() != at.Weekday() || d.AddDate(1, -2, 3) != DateOf(at.AddDate(1, -2, 3)) {
			t.Fatalf("the parts of %v are wrong", d)
		}
	}
}

// The calendar repeats after 400 years.
func TestCalendar(t *testing.T) {
	for _, first := range []Date{math.MinInt32, -719600, -100, math.MaxInt32 - daysPer400Years} {
		for i := range Date(daysPer400Years + 1) {
			d := first + i
			year, month, day := d.Time().Date()
			if d.Year() != year || d.Month() != month || d.Day() != day || NewDate(year, month, day) != d {
				t.Fatalf("%v is %d-%d-%d, and made again %v", d, d.Year(), d.Month(), d.Day(), NewDate(year, month, day))
			}
		}
	}
	for month := range time.Month(14) {
		for _, day := range []int{-1, 0, 29, 31, 32} {
			if got, want := NewDate(2026, month, day), DateOf(time.Date(2026, month, day, 0, 0, 0, 0, time.UTC)); got != want {
				t.Errorf("day %d of month %d is %v, want %v", day, month, got, want)
			}
		}
	}
}

func TestDateLimits(t *testing.T) {
	for _, text := range []string{"", "2026-02-30", "2026-5-1", "2026-05-01T00:00:00Z"} {
		if d, err := ParseDate(text); err == nil {
			t.Errorf("%q is %v", text, d)
		}
	}
	for _, d := range []Date{NewDate(0, time.January, 0), NewDate(10000, time.January, 1), math.MinInt32, math.MaxInt32} {
		if text, err := json.Marshal(d); err == nil || DateOf(d.Time()) != d {
			t.Errorf("%d is %s", d, text)
		}
	}
	defer func() {
		if recover() == nil {
			t.Error("the day after the last one is a Date")
		}
	}()
	Date(math.MaxInt32).AddDate(0, 0, 1)
}
