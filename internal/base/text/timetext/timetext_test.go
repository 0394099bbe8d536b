package timetext

import (
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"2026-01-05":                                    "2026-01-05T00:00:00Z",
		"2026-01-05T10:20:30Z":                          "2026-01-05T10:20:30Z",
		"2026-01-05 10:20:30.123456789":                 "2026-01-05T10:20:30.123456789Z",
		"2026-01-05t10:20:30.5+02:00":                   "2026-01-05T08:20:30.5Z",
		"2026-01-05 10:20":                              "2026-01-05T10:20:00Z",
		"20260105T102030Z":                              "2026-01-05T10:20:30Z",
		"20260105102030":                                "2026-01-05T10:20:30Z",
		" 5 Jan 2026 3:04 pm ":                          "2026-01-05T15:04:00Z",
		"Mon, 5 Jan 2026 10:20:30 GMT":                  "2026-01-05T10:20:30Z",
		"2026-01-05 10:20:30 +0200 CEST m=+0.000012345": "2026-01-05T08:20:30Z", // as Go prints it
	} {
		if got, err := Parse([]byte(text)); err != nil || got.UTC().Format(time.RFC3339Nano) != want {
			t.Errorf("%q is %v, %v; want %s", text, got, err, want)
		}
	}
	for text, want := range map[string]Hint{
		"":                       Count,
		"1767608430":             Count,
		"46027.5":                Count,
		"05/01/2026":             OtherLayout, // which of them is the month?
		"2026-02-29":             OtherLayout,
		"yesterday":              OtherLayout,
		"2026-01-05 25:00":       OtherClock,
		"2026-12-31T23:59:60Z":   OtherClock,
		"2026-01-05 10:20:30 ET": OtherZone,
	} {
		if got, err := Parse([]byte(text)); err != want {
			t.Errorf("%q is %v, %v; want the error %v", text, got, err, want)
		}
	}
}

func TestCutClock(t *testing.T) {
	for text, want := range map[string][2]string{
		"2006-01-02T15:04":   {"2006-01-02", "15:04"},
		"Jan 2, 2006 3:04":   {"Jan 2, 2006", "3:04"},
		"Jan 2, 2006":        {"Jan 2, 2006", ""},
		"20060102 1504":      {"20060102", "1504"},
		"20060102150405":     {"20060102", "150405"},
		"1767608430123":      {"1767608430123", ""}, // a count of milliseconds
		"15:04":              {"15:04", ""},
		"02/01/2006 3:04 PM": {"02/01/2006", "3:04 PM"},
	} {
		if date, clock := CutClock(text); date != want[0] || clock != want[1] {
			t.Errorf("%q: %q and %q, want %q", text, date, clock, want)
		}
	}
}

// FuzzParse compares the fast parser with the layouts.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{"2026-01-05", "2024-02-29T10:20:30Z", "0000-12-31 23:59:59.000000001", "20260105102030", "5 Jan 2026 3:04 PM GMT+02"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		slow, err := ParseForeign(text)
		if fast, ok := ParseUTC([]byte(text)); ok && (err != nil || !fast.Equal(slow)) {
			t.Errorf("%q is %v or %v, %v", text, fast, slow, err)
		}
	})
}
