package look

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/csvio"
	"fletch/internal/probe"
)

// trim removes what csvio takes for spaces.
func trim(field string) string {
	return strings.TrimFunc(field, func(r rune) bool { return unicode.IsSpace(r) || r == '\u200b' || r == '\ufeff' })
}

// isNull reports whether a field is empty, or a word that programs write for no value.
func isNull(field string) bool {
	switch field {
	case "", "NULL", "null", "Null", "(null)", `\N`, "NA", "N/A", "n/a", "#N/A", "<NA>", "NaT", "None", "nil":
		return true
	}
	return false
}

// maxIntegerDigits is how many digits a spreadsheet or a float64 keeps. A longer number is more often an ID than an amount.
const maxIntegerDigits = 15

// isIdentifier reports whether a text would lose something as a number, as postal codes, phone numbers and long IDs do.
func isIdentifier(text string) bool {
	rest := strings.TrimLeft(text, "+-")
	digits := len(rest) - len(strings.TrimLeft(rest, "0123456789"))
	whole := !strings.ContainsAny(rest, ".,")
	return digits > maxIntegerDigits || digits > 1 && rest[0] == '0' || whole && (strings.HasPrefix(text, "+") || strings.Contains(rest, " "))
}

// parses reports whether the reader takes all values for a type.
func parses(t probe.Type, values []string, options ...csvio.Option) bool {
	return probe.With(options...).Parses(arrow.Field{Type: leaves[t]}, values)
}

func areNumbers(values []string, options ...csvio.Option) bool {
	return parses(probe.Float, values, options...) && !slices.ContainsFunc(values, isIdentifier) &&
		slices.ContainsFunc(values, func(v string) bool { return strings.ContainsAny(v, "0123456789") }) // not only Nan and Inf
}

// timeTypeOf returns the type of values that are all dates or times, and otherwise that of strings.
func timeTypeOf(values []string, options ...csvio.Option) probe.Type {
	switch {
	case !parses(probe.Time, values, options...) || slices.ContainsFunc(values, func(v string) bool { return strings.Trim(v, "0123456789") == "" }):
		return probe.String
	case !slices.ContainsFunc(values, func(v string) bool { return strings.ContainsAny(v, ":Z") }) && parses(probe.Date, values, options...):
		return probe.Date
	}
	return probe.Time
}

// typeColumns returns the columns of a table, and adds the options that their values need.
func (in *Input) typeColumns(t *table, d dialect, options *csvOptions) []*probe.Column {
	columns, known := make([]*probe.Column, len(t.names)), make([][]string, len(t.names))
	for i, name := range t.names {
		if name == "" && !d.header {
			name = "column" + strconv.Itoa(i+1)
		}
		columns[i] = &probe.Column{Name: name, Type: probe.String}
		known[i] = slices.DeleteFunc(slices.Clone(t.values[i]), isNull)
	}
	mark := in.chooseMark(columns, known, d, options)
	in.chooseLayout(columns, known, options)
	var nulls []string
	for i, c := range columns {
		if len(known[i]) > 0 {
			c.Type = typeOfTexts(known[i], mark, options.values)
		}
		if len(t.values[i]) < t.rows {
			c.Optional, in.partial = true, true
		}
		for _, v := range t.values[i] {
			if isNull(v) && (c.Type != probe.String || v == `\N`) { // in a string, the other words may be meant
				if c.Optional = true; v != "" && !slices.Contains(nulls, v) {
					nulls = append(nulls, v)
				}
			}
		}
	}
	if len(nulls) > 0 {
		options.add(csvio.Null(nulls...), "Null(%s)", quoteAll(nulls))
	}
	return columns
}

// typeOfTexts returns the narrowest type that reads all values. Numbers that have the decimal mark are floats, unless it is unknown.
func typeOfTexts(values []string, mark byte, options []csvio.Option) probe.Type {
	switch {
	case every(values, func(v string) bool { return strings.EqualFold(v, "true") || strings.EqualFold(v, "false") }):
		return probe.Bool
	case !areNumbers(values, options...):
		return timeTypeOf(values, options...)
	case mark == 0 && contains(values, ".,"):
		return probe.String
	case !contains(values, string(mark)+"eE") && parses(probe.Int, values, options...):
		return probe.Int
	}
	return probe.Float
}

func contains(values []string, characters string) bool {
	return slices.ContainsFunc(values, func(v string) bool { return strings.ContainsAny(v, characters) })
}

// chooseMark returns the decimal mark that the most columns prove. It is zero if the file may be from a locale that has either one.
func (in *Input) chooseMark(columns []*probe.Column, known [][]string, d dialect, options *csvOptions) byte {
	var points, commas int
	var either []string
	grouped := false // a column needs to be told that the mark is a point
	for i, values := range known {
		if !contains(values, ".,") {
			continue
		}
		point, comma := areNumbers(values, csvio.DecimalMark('.')), areNumbers(values, csvio.DecimalMark(','))
		needs := point && !areNumbers(values)
		switch grouped = grouped || needs; {
		case point && !comma:
			points++
		case comma && !point && contains(values, ","):
			commas++
		case point && (needs || d.delimiter == ';'):
			either = append(either, columns[i].Name)
		}
	}
	switch {
	case commas > points:
		options.add(csvio.DecimalMark(','), "DecimalMark(',')")
		return ','
	case points > 0 && grouped:
		options.add(csvio.DecimalMark('.'), "DecimalMark('.')")
	case points == 0 && len(either) > 0:
		in.note("Nothing tells whether a point or a comma is the decimal mark, so columns such as %q are strings. To read them as numbers, give Read the "+
			"option csvio.DecimalMark('.') or csvio.DecimalMark(',').", either[0])
		if d.delimiter == ';' {
			return 0
		}
	}
	return '.'
}

// chooseLayout adds the layout of dates that end in the year, if a column proves whether the day or the month comes first.
func (in *Input) chooseLayout(columns []*probe.Column, known [][]string, options *csvOptions) {
	var either []string
	for i, values := range known {
		if len(values) == 0 || !contains(values[:1], "/-.") || parses(probe.Time, values) {
			continue
		}
		layouts := []string{"02/01/2006", "01/02/2006", "02-01-2006", "01-02-2006", "02.01.2006"} // nobody writes the month first with points
		switch layouts = slices.DeleteFunc(layouts, func(l string) bool { return !parses(probe.Time, values, csvio.TimeLayout(l)) }); len(layouts) {
		case 1:
			options.add(csvio.TimeLayout(layouts[0]), "TimeLayout(%q)", layouts[0])
			return
		case 2:
			either = append(either, columns[i].Name)
		}
	}
	if len(either) > 0 {
		in.note("Nothing tells whether the day or the month comes first, so columns such as %q are strings. To read them as dates, give Read the "+
			"option csvio.TimeLayout.", either[0])
	}
}

func quoteAll(texts []string) string {
	quoted := make([]string, len(texts))
	for i, text := range texts {
		quoted[i] = strconv.Quote(text)
	}
	return strings.Join(quoted, ", ")
}
