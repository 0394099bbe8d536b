package csvio

import (
	"testing"
	"time"

	"fletch/internal/base/files/storagetest"
)

// How times are read with layouts given to Read, or what the error says.
func TestTimeLayouts(t *testing.T) {
	local := time.Local
	defer func() { time.Local = local }()
	time.Local = time.FixedZone("EST", -5*60*60) // no result may depend on it

	dayFirst, monthFirst := TimeLayout("02/01/2006"), TimeLayout("01/02/2006")
	withClock, withZone := TimeLayout("02/01/2006 15:04"), TimeLayout("02/01/2006 15:04 MST")
	for _, c := range []struct {
		field   string
		options []Option
		want    string // in RFC 3339, or words of the error
	}{
		{"01/05/2024", []Option{dayFirst}, "2024-05-01T00:00:00Z"},
		{"1/5/2024", []Option{dayFirst}, "2024-05-01T00:00:00Z"},
		{"01/05/2024", []Option{TimeLayout("2/1/2006")}, "2024-05-01T00:00:00Z"},
		{"2024-05-01", []Option{dayFirst}, "2024-05-01T00:00:00Z"},
		{"1 May 2024", []Option{dayFirst}, "2024-05-01T00:00:00Z"},
		{"1/May/2024:10:30:00 +0200", []Option{TimeLayout("02/Jan/2006:15:04:05 -0700")}, "2024-05-01T08:30:00Z"},
		{"01052024", []Option{TimeLayout("02012006")}, "2024-05-01T00:00:00Z"},
		{"2024_05_01", []Option{TimeLayout("2006_01_02")}, "2024-05-01T00:00:00Z"},
		// The layout reads the date, and any time of day may follow.
		{"01/05/2024 10:30", []Option{dayFirst}, "2024-05-01T10:30:00Z"},
		{"1/5/2024 9:30:15.5 PM", []Option{dayFirst}, "2024-05-01T21:30:15.5Z"},
		{"01/05/2024T10:30:00+02:00", []Option{dayFirst}, "2024-05-01T08:30:00Z"},
		{"01/05/2024", []Option{withClock}, "2024-05-01T00:00:00Z"},
		{"1/5/2024 10:30:15", []Option{withClock}, "2024-05-01T10:30:15Z"},
		{"01/05/2024 25:00", []Option{dayFirst}, "not followed by a time of day"},
		{"May 1 10:30:00", []Option{TimeLayout("Jan 2 15:04:05 2006")}, "no layout given"},
		// The abbreviation of a zone has other meanings elsewhere.
		{"01/05/2024 10:30 UTC", []Option{withZone}, "2024-05-01T10:30:00Z"},
		{"01/05/2024 10:30 GMT", []Option{withZone}, "2024-05-01T10:30:00Z"},
		{"01/05/2024 10:30 Z", []Option{withZone}, "2024-05-01T10:30:00Z"},
		{"01/05/2024 10:30 +03", []Option{withZone}, "2024-05-01T07:30:00Z"},
		{"01/05/2024 10:30 -0500 EST", []Option{withZone}, "2024-05-01T15:30:00Z"},
		{"01/05/2024 10:30 EST -0500", []Option{TimeLayout("02/01/2006 15:04 MST -0700")}, "2024-05-01T15:30:00Z"},
		{"01/05/2024 10:30 EST", []Option{withZone}, "write the offset"},
		{"01/05/2024 10:30 CEST", []Option{dayFirst}, "write the offset"},
		{"Wed May  1 10:30:00 EST 2024", []Option{TimeLayout(time.UnixDate)}, "write the offset"},
		{"Wed May  1 10:30:00 UTC 2024", []Option{TimeLayout(time.UnixDate)}, "2024-05-01T10:30:00Z"},
		// Several layouts may contradict each other.
		{"01.05.2024 00:00", []Option{dayFirst, TimeLayout("02.01.2006 15:04")}, "2024-05-01T00:00:00Z"},
		{"01/05/2024", []Option{dayFirst, withClock}, "2024-05-01T00:00:00Z"},
		{"01/05/2024", []Option{monthFirst, dayFirst}, `the layouts "01/02/2006" and "02/01/2006" read it as different times: give`},
		{"05/05/2024", []Option{monthFirst, dayFirst}, "2024-05-05T00:00:00Z"},
		{"31/05/2024", []Option{monthFirst}, `the layout "01/02/2006" does not read it, but "02/01/2006" does`},
		{"5/31/2024 10:30", []Option{TimeLayout("2/1/2006 15:04")}, `the layout "2/1/2006 15:04" does not read it, but "1/2/2006 15:04" does`},
		{"01.05.2024", []Option{monthFirst}, "add one that does, and remove"},
		// A given layout has priority over the usual one.
		{"2024-01-05", []Option{TimeLayout("2006-02-01")}, "2024-05-01T00:00:00Z"},
		{"2024-01-05 10:30:00", []Option{TimeLayout("2006-02-01")}, "2024-05-01T10:30:00Z"},
		{"2024-01-05", []Option{TimeLayout("2006-02-01"), TimeLayout("2006-01-02")}, "read it as different times"},
		{"2024-05-01 10:30:00", []Option{TimeLayout("2006-01-02")}, "2024-05-01T10:30:00Z"},
		{"2024-01-31", []Option{TimeLayout("2006-02-01")}, `"2006-01-02" does`},
	} {
		got, err := readRows[time.Time](t, storagetest.Put("times", []byte(c.field+"\n")), append(c.options, NoHeader())...)
		if want, wantErr := time.Parse(time.RFC3339, c.want); wantErr != nil {
			checkValue(t, c.field, got, err, c.want)
		} else if err != nil || len(got) != 1 || !got[0].Equal(want) {
			t.Errorf("%s: %v, error %v, want %v", c.field, got, err, want)
		}
	}
}
