package csvio

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"fletch/internal/base/text/timetext"
)

// timeLayout is a layout that was given to Read.
type timeLayout struct {
	given string
	// whole is the given layout, and date its part before the time of day. Both accept days and months with or without
	// a leading zero.
	whole, date string
	// mark is the character after the digits at the beginning of the layout. It is zero if the layout begins otherwise.
	mark byte
	// abbreviates is set if the layout has the abbreviation of a zone, but no offset.
	abbreviates bool
}

// dayOrMonth finds a numeric day or month without digits or letters next to it.
var dayOrMonth = regexp.MustCompile(`\b0?[12]\b`)

func newTimeLayout(given string) timeLayout {
	unpadded := func(layout string) string {
		return dayOrMonth.ReplaceAllStringFunc(layout, func(part string) string { return strings.TrimPrefix(part, "0") })
	}
	l := timeLayout{given: given, whole: unpadded(given)}
	l.date = l.whole
	if date, _ := timetext.CutClock(given); strings.Contains(date, "06") { // else the year follows the time of day
		l.date = unpadded(date)
	}
	if mark := markOf(given); strings.IndexByte("/.-", mark) >= 0 && given[0] != mark {
		l.mark = mark
	}
	l.abbreviates = strings.Contains(given, "MST") && !strings.Contains(given, "07")
	return l
}

// markOf returns the first character that is not a digit, or zero.
func markOf(text string) byte {
	for i := range len(text) {
		if c := text[i]; c < '0' || c > '9' {
			return c
		}
	}
	return 0
}

// swapped returns the layout with day and month exchanged.
func (l *timeLayout) swapped() timeLayout {
	return newTimeLayout(dayOrMonth.ReplaceAllStringFunc(l.given, func(part string) string {
		if zero, isDay := strings.CutSuffix(part, "2"); isDay {
			return zero + "1"
		}
		return strings.TrimSuffix(part, "1") + "2"
	}))
}

// parse parses a time in the layout, or a date in it followed by any time of day. If only the date fits, the error is a
// hint.
func (l *timeLayout) parse(text string) (time.Time, error) {
	if l.mark != 0 && l.mark != markOf(text) { // package time would allocate an error, which takes longer than parsing a time
		return time.Time{}, errOtherLayout
	}
	// In a location other than UTC, an abbreviation would depend on this machine's time zone.
	v, err := time.ParseInLocation(l.whole, text, time.UTC)
	if err == nil && l.abbreviates {
		if zone, _ := v.Zone(); zone != "UTC" && zone != "GMT" {
			err = timetext.OtherZone
		}
	}
	if err == nil {
		return v, nil
	}
	date, clock := timetext.CutClock(text)
	day, dateErr := time.ParseInLocation(l.date, date, time.UTC)
	if dateErr != nil {
		return v, err
	}
	return timetext.ParseClock(day, clock)
}

// timeLayouts are the layouts given to Read, each with its swapped one.
type timeLayouts []struct{ layout, swapped timeLayout }

func newTimeLayouts(given []string) timeLayouts {
	layouts := make(timeLayouts, len(given))
	for i, layout := range given {
		layouts[i].layout = newTimeLayout(layout)
		layouts[i].swapped = layouts[i].layout.swapped()
	}
	return layouts
}

// errOtherLayout says that no layout fits a time.
var errOtherLayout = errors.New("the time is in another layout")

// parse parses a time on which the layouts agree. Any error except errOtherLayout is a hint.
func (ls timeLayouts) parse(text string) (v time.Time, err error) {
	var by *timeLayout
	err = errOtherLayout
	for i := range ls {
		l := &ls[i].layout
		other, otherErr := l.parse(text)
		switch {
		case otherErr != nil:
			if h, ok := errors.AsType[hint](otherErr); ok && by == nil {
				err = h
			}
		case by == nil:
			v, by, err = other, l, nil
		case !v.Equal(other):
			return v, hint(fmt.Sprintf("the layouts %q and %q read it as different times: give csvio.TimeLayout only the one that the column is written in, "+
				"and read columns written in the other one as strings, to convert them in the job", by.given, l.given))
		}
	}
	if !errors.Is(err, errOtherLayout) {
		return v, err
	}
	for i := range ls {
		l, swapped := &ls[i].layout, &ls[i].swapped
		if _, err := swapped.parse(text); err == nil {
			return v, hint(fmt.Sprintf("the layout %q does not read it, but %q does: if the column is written so, replace the first with the second in csvio.TimeLayout; "+
				"with both, other fields would have two meanings", l.given, swapped.given))
		}
	}
	return v, errOtherLayout
}
