package inspect

import (
	"regexp"
	"slices"
	"strings"

	"fletch/internal/driver/probe"
)

// This file tells the rows of a table from comments, titles and headers.

// isMarked reports whether a row begins like a comment.
func isMarked(r probe.Row) bool { return r.Fields != nil && strings.HasPrefix(r.Fields[0], "#") }

// hasComments reports whether lines begin with #, and none of them looks like a record or the header.
func hasComments(rows []probe.Row) bool {
	others := slices.DeleteFunc(slices.Clone(rows), isMarked)
	if len(others) == 0 || len(others) == len(rows) {
		return false
	}
	others = others[:min(len(others), dialectRows)]
	width, _ := commonWidth(others)
	header, _ := hasHeader(others)
	typed := make([]bool, width)
	for i := range typed {
		typed[i] = columnOf(others[1:], i).isTyped()
	}
	isSpaced := func(r probe.Row) bool { return len(r.Fields) > 1 && strings.HasPrefix(r.Fields[1], " ") }
	for i, r := range rows {
		switch {
		case !isMarked(r) || len(r.Fields) != width:
		case !strings.HasPrefix(r.Fields[0], "# ") || width == 1:
			return false
		case isSpaced(r) && !isSpaced(others[0]): // a sentence with a comma
		case fitsTypes(r, typed), !header && i+1 < len(rows) && rows[i+1].Line == others[0].Line:
			return false
		}
	}
	return true
}

// fitsTypes reports whether a row has no word in the columns that are typed.
func fitsTypes(r probe.Row, typed []bool) bool {
	for i, field := range r.Fields {
		if typed[i] && !isValue(field) && !isPlaceholder(field) {
			return false
		}
	}
	return true
}

// titleRows returns how many rows at the beginning are too narrow to belong to the table.
func titleRows(rows []probe.Row) int {
	if len(rows) == 0 {
		return 0
	}
	widths := make([]int, len(rows))
	for i, r := range rows {
		widths[i] = filled(r.Fields)
	}
	slices.Sort(widths)
	usual := widths[len(widths)/2]
	for i, r := range rows {
		texts := len(slices.DeleteFunc(slices.Clone(r.Fields), func(field string) bool { return trim(field) == "" }))
		// A row above the header may name groups of columns.
		groups := 2*texts < usual && i+1 < len(rows) && every(rows[i+1].Fields, func(field string) bool { return !isNull(trim(field)) && !isValue(field) })
		if len(r.Fields) >= usual && (2*filled(r.Fields) > usual && !groups || slices.ContainsFunc(r.Fields, isValue)) {
			return i
		}
	}
	return 0
}

var (
	valuePattern       = regexp.MustCompile(`^([-+]?[.,]?\d[-+\d.,:/ TZ]*([eE][-+]?\d+)?|(?i:true|false))$`)
	placeholderPattern = regexp.MustCompile(`^(?i:[-+]?(nan|inf|infinity)|null|none|n/?a|--?|[.?]|#[a-z/0]+[!?])$`)
	yearPattern        = regexp.MustCompile(`^(19|20)\d\d([-/].*)?$`)
)

// isValue reports whether a field looks like a number, a time or a bool, and so not like a name.
func isValue(field string) bool { return valuePattern.MatchString(trim(field)) }

// isPlaceholder reports whether a field is empty, or has what programs write among values if there is no ordinary one.
func isPlaceholder(field string) bool {
	return isNull(trim(field)) || placeholderPattern.MatchString(trim(field))
}

// census counts the fields of a column that are not placeholders.
type census struct{ all, values, years int }

func columnOf(rows []probe.Row, i int) (c census) {
	for _, r := range rows {
		if i >= len(r.Fields) || isPlaceholder(r.Fields[i]) {
			continue
		}
		if c.all++; isValue(r.Fields[i]) {
			c.values++
		}
		if yearPattern.MatchString(r.Fields[i]) {
			c.years++
		}
	}
	return c
}

// isTyped reports whether nearly all fields are values.
func (c census) isTyped() bool { return c.all > 0 && 10*c.values >= 9*c.all }

// hasHeader reports whether the first row has names. A word above a column of values speaks for that, and a value or a placeholder against
// it. sure is set if the row has such a word, and no value.
func hasHeader(rows []probe.Row) (header, sure bool) {
	if len(rows) == 0 {
		return true, false
	}
	var words, values, placeholders bool
	for i, field := range rows[0].Fields {
		switch below, name := columnOf(rows[1:], i), trim(field); {
		case isPlaceholder(name):
			placeholders = placeholders || name != "" && below.isTyped()
		case !isValue(name):
			words = words || below.isTyped()
		case i == 0 && below.isTyped(): // even a table with values as names has a word in its corner
			return false, false
		case i > 0 && yearPattern.MatchString(name) && below.all > 0 && below.years == 0: // such as country,2025,2026
		default:
			values = true
		}
	}
	return words || !values && !placeholders, words && !values
}
