// Package timetext reads times as people, databases and programs write them, for all text formats and for conditions on
// directories. It accepts only unambiguous forms.
package timetext

import (
	"bytes"
	"strings"
	"time"
)

// Hint is an error that says what to do about a time.
type Hint string

func (h Hint) Error() string { return string(h) }

// The errors of Parse.
const (
	OtherLayout Hint = "write it in a layout such as 2006-01-02T15:04:05Z, or read it as a string and convert it in the job"
	Count       Hint = "if it is a number of seconds, or of a spreadsheet's days, read it as a number and convert it in the job"
	OtherClock  Hint = "its date is not followed by a time of day such as 15:04:05 or 3:04 PM"
	OtherZone   Hint = "its zone is an abbreviation, which may mean several offsets: write the offset from UTC instead, such as +02:00, or read it as a string and convert it in the job"
)

// dateLayouts and clockLayouts are the forms of dates and times of day that are unambiguous. All clockLayouts accept a
// fraction of the second.
var (
	dateLayouts  = [...]string{time.DateOnly, "2006-1-2", "2006/1/2", "2006.1.2", "20060102", "2 Jan 2006", "2-Jan-2006", "Jan 2, 2006", "2 January 2006", "January 2, 2006", "Mon, 2 Jan 2006"}
	clockLayouts = [...]string{"15:04:05", "15:04", "3:04:05 PM", "3:04 PM", "150405", "1504"}
	// zoneLayouts holds the layout of a zone by the zone's length.
	zoneLayouts = map[int]string{len("Z"): "Z07", len("+02"): "Z07", len("+0200"): "Z0700", len("+02:00"): "Z07:00"}
)

// Parse parses a time. Without a zone, it is in UTC. The error is a Hint.
func Parse(s []byte) (time.Time, error) {
	if v, ok := ParseUTC(s); ok {
		return v, nil
	}
	return ParseForeign(string(bytes.TrimSpace(s)))
}

// ParseForeign parses a time in the forms that people, databases and programs use.
func ParseForeign(text string) (time.Time, error) {
	date, clock := CutClock(text)
	for _, layout := range dateLayouts {
		if day, err := time.Parse(layout, date); err == nil {
			return ParseClock(day, clock)
		}
	}
	if strings.Trim(text, "0123456789.") == "" && strings.Count(text, ".") < 2 {
		return time.Time{}, Count
	}
	return time.Time{}, OtherLayout
}

// CutClock splits a time, or a layout of times, before the time of day. clock is empty if none follows the date.
func CutClock(text string) (date, clock string) {
	if hour, _, ok := strings.Cut(text, ":"); ok {
		if i := strings.LastIndexAny(hour, "Tt "); i >= 0 {
			return text[:i], text[i+1:]
		}
		return text, ""
	}
	const day = len("20060102")
	if len(text) < len("20060102T1504") || strings.Trim(text[:day], "0123456789") != "" {
		return text, ""
	}
	if text[day] == 'T' || text[day] == ' ' {
		return text[:day], text[day+1:]
	}
	if len(text) == len("20060102150405") { // counts of seconds or milliseconds have fewer digits
		return text[:day], text[day:]
	}
	return text, ""
}

// ParseClock parses what follows a date: nothing, or a time of day and perhaps its zone.
func ParseClock(day time.Time, clock string) (time.Time, error) {
	if clock == "" {
		return day, nil
	}
	clock, zone, err := cutZone(strings.ToUpper(clock))
	if err != nil {
		return day, err
	}
	for _, layout := range clockLayouts {
		if t, err := time.Parse(time.DateOnly+" "+layout+zoneLayouts[len(zone)], day.Format(time.DateOnly)+" "+clock+zone); err == nil {
			return t, nil
		}
	}
	return day, OtherClock
}

// cutZone splits a time of day, in capitals, before its zone: Z or an offset. A name may accompany the offset. The
// reading of the monotonic clock that Go prints after both is ignored.
func cutZone(clock string) (_, zone string, err error) {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	clock, _, _ = strings.Cut(clock, " M=")
	if i := strings.IndexAny(clock, "+-"); i >= 0 {
		offset, name, _ := strings.Cut(clock[i:], " ")
		isUTC := name == "UTC" || name == "GMT"
		if isUTC && strings.Trim(offset, "+-0:") != "" || strings.Trim(name, letters) != "" && !strings.HasPrefix(offset, name) {
			return "", "", OtherClock
		}
		clock = strings.TrimSuffix(strings.TrimSuffix(clock[:i], "UTC"), "GMT") // as in GMT+0200
		return strings.TrimRight(clock, " "), offset, nil
	}
	rest := strings.TrimRight(clock, letters)
	switch clock[len(rest):] {
	case "", "AM", "PM":
		return clock, "", nil
	case "Z", "UTC", "GMT":
		return strings.TrimRight(rest, " "), "Z", nil
	}
	return "", "", OtherZone
}

// ParseUTC parses the times that most files have: a date, or a date and a time of day with a Z or without a zone.
// Trying the layouts in turn takes twenty times as long, because each one that does not fit allocates an error. All
// other times, and all wrong ones, are left to the layouts.
func ParseUTC(s []byte) (v time.Time, ok bool) {
	if len(s) < len(time.DateOnly) || s[4] != '-' || s[7] != '-' {
		return v, false
	}
	year, month, day := 100*twoDigits(s)+twoDigits(s[2:]), twoDigits(s[5:]), twoDigits(s[8:])
	hour, minute, second, nano := 0, 0, 0, 0
	if s = s[len(time.DateOnly):]; len(s) > 0 {
		if len(s) < len("T15:04:05") || s[0] != 'T' && s[0] != ' ' || s[3] != ':' || s[6] != ':' {
			return v, false
		}
		hour, minute, second = twoDigits(s[1:]), twoDigits(s[4:]), twoDigits(s[7:])
		if nano, ok = parseFraction(s[len("T15:04:05"):]); !ok {
			return v, false
		}
	}
	if year < 0 || month < 1 || month > 12 || day < 1 || uint(hour) > 23 || uint(minute) > 59 || uint(second) > 59 {
		return v, false
	}
	v = time.Date(year, time.Month(month), day, hour, minute, second, nano, time.UTC)
	return v, day <= 28 || v.Day() == day // Date turns the 30th of February into a day in March
}

// parseFraction parses what may follow a second: a point and up to nine digits, and a Z. It returns nanoseconds.
func parseFraction(s []byte) (nanos int, ok bool) {
	if n := len(s); n > 0 && s[n-1] == 'Z' {
		s = s[:n-1]
	}
	if len(s) == 0 {
		return 0, true
	}
	if s[0] != '.' || len(s) < 2 || len(s) > 10 {
		return 0, false
	}
	for i := 1; i < 10; i++ {
		nanos *= 10
		if i < len(s) {
			digit := s[i] - '0'
			if digit > 9 {
				return 0, false
			}
			nanos += int(digit)
		}
	}
	return nanos, true
}

// twoDigits returns the value of the first two bytes of s. If they are not digits, it returns a number so far below
// zero that a year computed from it is negative, too.
func twoDigits(s []byte) int {
	high, low := s[0]-'0', s[1]-'0'
	if high > 9 || low > 9 {
		return -10_000
	}
	return 10*int(high) + int(low)
}
