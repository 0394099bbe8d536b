package batch

import (
	"fmt"
	"math"
	"reflect"
	"time"
)

// Date is a day of the Gregorian calendar, without a time of day or a zone. It counts the days since 1970-01-01, so dates compare with <
// and ==, d+1 is the next day, and int(a-b) is the number of days between two dates.
type Date int32

var dateType = reflect.TypeFor[Date]()

const secondsPerDay = 24 * 60 * 60

// Calendar arithmetic counts from a March 1, so that leap days come last, and from a year before the first Date, so that no number is
// negative. See Neri and Schneider, "Euclidean affine functions and their application to calendar algorithms".
const (
	daysPer4Years   = 4*365 + 1
	daysPer400Years = 400*365 + 97
	yearsBeforeZero = 14700 * 400
	daysBefore1970  = yearsBeforeZero/400*daysPer400Years + 719468
)

// NewDate returns a date. Like time.Date, it normalizes months and days outside their ranges: October 32 is November 1.
func NewDate(year int, month time.Month, day int) Date {
	if uint(year) > 9999 || uint(month-1) >= 12 || uint(day) > 31 {
		return DateOf(time.Date(year, month, day, 0, 0, 0, 0, time.UTC))
	}
	y, m := uint64(year+yearsBeforeZero), uint64(month)
	if month < time.March {
		y, m = y-1, m+12
	}
	return Date(y*daysPer4Years/4 - y/100 + y/400 + (153*m-457)/5 + uint64(day) - 1 - daysBefore1970)
}

// DateOf returns the date of t in t's zone. It panics if that is more than five million years away, where a Date ends.
func DateOf(t time.Time) Date {
	_, offset := t.Zone()
	seconds := t.Unix() + int64(offset)
	days := seconds / secondsPerDay
	if seconds%secondsPerDay < 0 {
		days--
	}
	if days < math.MinInt32 || days > math.MaxInt32 {
		panic(fmt.Sprintf("the year %d is outside the range of a Date", t.Year()))
	}
	return Date(days)
}

// ParseDate reads a date such as 2026-05-01.
func ParseDate(text string) (Date, error) {
	t, err := time.Parse(time.DateOnly, text)
	if err != nil {
		return 0, fmt.Errorf("%.60q is not a valid date such as 2026-05-01", text)
	}
	return DateOf(t), nil
}

// Time returns the midnight, in UTC, at which the day begins.
func (d Date) Time() time.Time { return time.Unix(int64(d)*secondsPerDay, 0).UTC() }

// Date returns the year, the month and the day of the month.
func (d Date) Date() (year int, month time.Month, day int) {
	quarters := 4*uint64(int64(d)+daysBefore1970) + 3 // of days
	ofCentury := uint32(quarters%daysPer400Years) | 3
	year = int(quarters/daysPer400Years)*100 + int(ofCentury/daysPer4Years) - yearsBeforeZero
	fifths := 5*(ofCentury%daysPer4Years/4) + 461 // of days: five months have 153
	month, day = time.Month(fifths/153), int(fifths%153/5)+1
	next := (time.December - month) >> 63 // -1 for January and February; a branch would often be mispredicted
	return year - int(next), month - next&12, day
}

// Year returns the year.
func (d Date) Year() int {
	year, _, _ := d.Date()
	return year
}

// Month returns the month of the year.
func (d Date) Month() time.Month {
	_, month, _ := d.Date()
	return month
}

// Day returns the day of the month.
func (d Date) Day() int {
	_, _, day := d.Date()
	return day
}

// Weekday returns the day of the week.
func (d Date) Weekday() time.Weekday { return d.Time().Weekday() }

// AddDate adds years, months and days. Like time.Time.AddDate, it normalizes the result: a month after October 31 is December 1.
func (d Date) AddDate(years, months, days int) Date {
	return DateOf(d.Time().AddDate(years, months, days))
}

// String returns the date in the form 2026-05-01.
func (d Date) String() string { return d.Time().Format(time.DateOnly) }

// AppendText appends the text of String. A year outside 0 to 9999 is an error, because that text could not be read again.
func (d Date) AppendText(dst []byte) ([]byte, error) {
	y, m, day := d.Date()
	if y < 0 || y > 9999 {
		return dst, fmt.Errorf("the date %v can't be written as text, which has the years 0 to 9999: map it to another value", d)
	}
	return append(dst, '0'+byte(y/1000), '0'+byte(y/100%10), '0'+byte(y/10%10), '0'+byte(y%10), '-',
		'0'+byte(m/10), '0'+byte(m%10), '-', '0'+byte(day/10), '0'+byte(day%10)), nil
}

// MarshalText returns the text of AppendText.
func (d Date) MarshalText() ([]byte, error) { return d.AppendText(nil) }

// UnmarshalText reads what ParseDate does.
func (d *Date) UnmarshalText(text []byte) (err error) {
	*d, err = ParseDate(string(text))
	return err
}
