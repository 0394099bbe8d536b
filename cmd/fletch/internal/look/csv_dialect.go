package look

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"fletch/format/csvio"
	"fletch/internal/probe"
)

// dialect says how the records of CSV files are found.
type dialect struct {
	delimiter byte
	noQuotes  bool
	comments  bool
	skipLines int
	header    bool
	windows   bool // the text is in Windows-1252
}

// dialectRows is how many records decide the dialect.
const dialectRows = 200

// options returns those that the dialect needs, apart from the one for its header.
func (d dialect) options() (all csvOptions) {
	if all.add(csvio.Delimiter(rune(d.delimiter)), "Delimiter(%q)", d.delimiter); d.delimiter == ',' {
		all.code = nil
	}
	if d.noQuotes {
		all.add(csvio.NoQuotes(), "NoQuotes()")
	}
	if d.comments {
		all.add(csvio.Comment('#'), "Comment('#')")
	}
	if d.skipLines > 0 {
		all.add(csvio.SkipLines(d.skipLines), "SkipLines(%d)", d.skipLines)
	}
	if d.windows {
		all.add(csvio.Encoding(charmap.Windows1252), "Encoding(charmap.Windows1252)")
	}
	return all
}

// csvOptions are options of csvio.Read, and how they are written.
type csvOptions struct {
	values []csvio.Option
	code   []string
}

func (o *csvOptions) add(option csvio.Option, format string, args ...any) {
	o.values, o.code = append(slices.Clip(o.values), option), append(slices.Clip(o.code), "csvio."+fmt.Sprintf(format, args...))
}

// rows returns those of the first n records that have a value.
func (d dialect) rows(h head, n int) []probe.Row {
	rows := probe.With(d.options().values...).Rows(h.text, h.eof, n)
	return slices.DeleteFunc(rows, func(r probe.Row) bool { return r.Fields != nil && filled(r.Fields) == 0 })
}

// filled returns the number of fields up to the last one that is not blank.
func filled(fields []string) int {
	n := len(fields)
	for n > 0 && trim(fields[n-1]) == "" {
		n--
	}
	return n
}

// commonWidth returns the most common number of fields, and the share of the records that have it.
func commonWidth(rows []probe.Row) (width int, share float64) {
	counts, all := map[int]int{}, 0
	for _, r := range rows {
		n := len(r.Fields)
		if n > 0 && strings.HasPrefix(r.Fields[0], "# ") {
			continue
		}
		if counts[n], all = counts[n]+1, all+1; n > 0 && (width == 0 || counts[n] > counts[width] || counts[n] == counts[width] && n > width) {
			width = n
		}
	}
	return width, float64(counts[width]) / float64(max(all, 1))
}

func detectDialect(h head, c Config) dialect {
	d := dialect{delimiter: c.Delimiter, windows: !isUTF8(h.text)}
	if c.SkipLines != nil {
		d.skipLines = *c.SkipLines
	}
	if d.delimiter == 0 {
		d.delimiter = d.detectDelimiter(h)
	}
	d.noQuotes = d.hasPlainQuotes(h)
	d.comments = d.delimiter != '#' && hasComments(d.rows(h, dialectRows))
	rows := d.rows(h, dialectRows)
	if title := titleRows(rows); c.SkipLines == nil && title > 0 {
		d.skipLines, rows = rows[title].Line, rows[title:]
	}
	d.header = c.Header == "yes" || c.Header == "" && hasHeader(rows)
	if !d.header && len(rows) > 0 && len(d.rows(h, 1)) == 0 { // the reader would count the columns in a row without values
		d.skipLines = rows[0].Line
	}
	return d
}

// isUTF8 reports whether at least as many bytes continue a character as are invalid, because UTF-8 may be damaged, too.
func isUTF8(text []byte) bool {
	valid := bytes.ToValidUTF8(text, nil)
	return len(text)-len(valid) <= len(valid)-utf8.RuneCount(valid)
}

// isTable reports whether a text is CSV even if its name does not say so.
func isTable(h head) bool {
	d := detectDialect(h, Config{})
	rows := d.rows(h, dialectRows)
	width, share := commonWidth(rows)
	// Sentences and logs have commas, too.
	prose := d.delimiter == ',' && (bytes.Count(h.text, []byte(",")) == bytes.Count(h.text, []byte(", ")) || width == 2 && !every(rows[0].Fields, isShort))
	return width > 1 && len(rows) > max(10*d.skipLines, 1) && share >= 0.95 && !prose
}

// detectDelimiter returns the delimiter with which the most records have the same number of fields. Of equally good ones, the comma is the
// least likely, because it also occurs in numbers and sentences.
func (d dialect) detectDelimiter(h head) byte {
	if bytes.Contains(bytes.ToLower(h.text[:min(len(h.text), 8)]), []byte("sep=")) { // the reader takes the one that the file names
		return ','
	}
	best, most := byte(','), 0.0
	for _, d.delimiter = range []byte("\t;|,") {
		for _, d.noQuotes = range []bool{false, true} {
			rows := d.rows(h, dialectRows)
			width, share := commonWidth(rows)
			if width == 1 && len(rows[0].Fields) > 1 { // rows may lack their last fields
				width, share = 2, (1-share)/2
			}
			if d.noQuotes {
				share /= 2
			}
			if width > 1 && share > most && (!d.noQuotes || d.hasPlainQuotes(h)) {
				best, most = d.delimiter, share
			}
		}
	}
	if d.delimiter, d.noQuotes = ',', false; most > 0 && best == ',' && isColumnOfFractions(d.rows(h, dialectRows)) {
		return ';'
	}
	return best
}

// isColumnOfFractions recognises a single column of numbers with decimal commas.
func isColumnOfFractions(rows []probe.Row) bool {
	return len(rows) > 1 && len(rows[0].Fields) == 1 && isShort(rows[0].Fields[0]) &&
		every(rows[1:], func(r probe.Row) bool { return len(r.Fields) <= 2 && every(r.Fields, isValue) })
}

func isShort(field string) bool { return strings.Count(trim(field), " ") < 3 }

// hasPlainQuotes reports whether quotes are ordinary characters: each line is then a whole record, and otherwise not.
func (d dialect) hasPlainQuotes(h head) bool {
	d.noQuotes = false
	quoted := d.rows(h, dialectRows)
	d.noQuotes = true
	plain := d.rows(h, dialectRows)
	if width, share := commonWidth(plain); width < 2 || share < 1 {
		return false
	}
	wrong, quotes := 0, 0
	for _, r := range quoted {
		if r.Fields == nil || d.delimiter == '\t' && r.End > r.Line+1 {
			wrong++
		}
	}
	for _, r := range plain {
		if slices.ContainsFunc(r.Fields, func(field string) bool { return strings.HasPrefix(field, `"`) }) {
			quotes++
		}
	}
	return wrong > 0 && 2*wrong >= quotes
}

// hasComments reports whether lines begin with # and none of them looks like a record.
func hasComments(rows []probe.Row) bool {
	width, _ := commonWidth(rows)
	marked := slices.DeleteFunc(slices.Clone(rows), func(r probe.Row) bool { return r.Fields == nil || !strings.HasPrefix(r.Fields[0], "#") })
	return len(marked) > 0 && len(marked) < len(rows) &&
		every(marked, func(r probe.Row) bool {
			return len(r.Fields) != width || strings.HasPrefix(r.Fields[0], "# ") && width > 1
		})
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
	valuePattern = regexp.MustCompile(`^([-+]?[.,]?\d[-+\d.,:/ TZ]*(e[-+]?\d+)?|(?i:true|false))$`)
	yearPattern  = regexp.MustCompile(`^(19|20)\d\d([-/].*)?$`)
)

// isValue reports whether a field looks like a number, a time or a bool, and so not like a name.
func isValue(field string) bool { return valuePattern.MatchString(trim(field)) }

// hasHeader reports whether the first row has names. It does unless some of its fields are values like those below them, and none is a
// word above a column of values.
func hasHeader(rows []probe.Row) bool {
	if len(rows) == 0 {
		return true
	}
	data := false
	for i, name := range rows[0].Fields {
		var below, values, years int
		for _, r := range rows[1:] {
			if i < len(r.Fields) && !isNull(trim(r.Fields[i])) {
				below++
				if isValue(r.Fields[i]) {
					values++
				}
				if yearPattern.MatchString(r.Fields[i]) {
					years++
				}
			}
		}
		switch name = trim(name); {
		case !isValue(name) && !isNull(name) && below > 0 && 10*values >= 9*below:
			return true
		case yearPattern.MatchString(name) && below > 0 && years == 0 && i > 0: // such as country,2025,2026
		case isValue(name):
			data = true
		}
	}
	return !data
}
