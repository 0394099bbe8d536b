package inspect

import (
	"regexp"
	"slices"
	"strings"

	"fletch/format/csvio"
	"fletch/internal/driver/probe"
)

// timeTypeOf returns the type of values that are all dates or times, and otherwise that of strings.
func timeTypeOf(values []string, options ...csvio.Option) probe.Type {
	switch {
	case !parses(probe.Time, values, options...) || slices.ContainsFunc(values, func(v string) bool { return strings.Trim(v, "0123456789") == "" }):
		return probe.String
	case !contains(values, ":Z") && parses(probe.Date, values, options...):
		return probe.Date
	}
	return probe.Time
}

var (
	// offsetPattern finds a time of day with an offset from UTC other than zero.
	offsetPattern = regexp.MustCompile(`[:T]\d[\d:.]* ?([AP]M ?)?[-+](0[1-9]|1|00:?[1-9])`)
	// versionPattern matches a date that may also be the number of a version.
	versionPattern = regexp.MustCompile(`^\d{4}\.\d+\.\d+$`)
)

const zonedNote = "The times of %s are converted to UTC. To keep their offsets, read the text with --strings."

// chooseLayout adds the layout of dates that end in the year, if a column proves whether the day or the month comes first.
func (in *Input) chooseLayout(columns []*textColumn, options *csvOptions) {
	if given := in.config.TimeLayout; given != "" {
		options.add(csvio.TimeLayout(given), "TimeLayout(%q)", given)
		return
	}
	var layout, swapped string
	var either []*textColumn
	for _, c := range columns {
		if len(c.known) == 0 || !contains(c.known[:1], "/-.") || parses(probe.Time, c.known) {
			continue
		}
		for _, mark := range []string{"/", "-", "."} {
			dayFirst, monthFirst := "02"+mark+"01"+mark+"2006", "01"+mark+"02"+mark+"2006"
			day, month := parses(probe.Time, c.known, csvio.TimeLayout(dayFirst)), parses(probe.Time, c.known, csvio.TimeLayout(monthFirst))
			if day && month {
				either = append(either, c)
			}
			switch {
			case layout != "":
			case day && (!month || mark == "."): // hardly anybody writes the month first with points
				layout, swapped = dayFirst, monthFirst
			case month && !day && mark != ".":
				layout, swapped = monthFirst, dayFirst
			}
		}
	}
	var guessed, unknown []string
	for _, c := range either {
		if layout != "" && parses(probe.Time, c.known, csvio.TimeLayout(layout)) {
			guessed = append(guessed, c.Name)
		} else {
			unknown = append(unknown, c.Name)
		}
	}
	if layout != "" {
		options.add(csvio.TimeLayout(layout), "TimeLayout(%q)", layout)
	}
	in.noteColumns(guessed, "No date of %s tells whether the day or the month comes first. The layout %s is a guess: for the other order, give "+
		"--time-layout %s, or keep the text with --strings.", layout, swapped)
	in.noteColumns(unknown, "No date of %s tells whether the day or the month comes first, so the type is string. For dates, give --time-layout, "+
		"such as --time-layout 02/01/2006 if the day comes first.")
}
