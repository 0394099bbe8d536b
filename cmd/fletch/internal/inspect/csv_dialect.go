package inspect

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"fletch/format/csvio"
	"fletch/internal/driver/probe"
)

// dialect says how the records of CSV files are found.
type dialect struct {
	delimiter  byte
	noQuotes   bool
	escape     byte // see csvio.Escape; zero: the option is not given
	comment    byte
	skipLines  int
	emptyLines bool
	header     bool
	shortRows  bool // see csvio.Partial

	guesses []string // see Input.Guesses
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
	if d.escape != 0 && !d.noQuotes {
		all.add(csvio.Escape(rune(d.escape)), "Escape(%q)", d.escape)
	}
	if d.comment != 0 {
		all.add(csvio.Comment(rune(d.comment)), "Comment(%q)", d.comment)
	}
	if d.skipLines > 0 {
		all.add(csvio.SkipLines(d.skipLines), "SkipLines(%d)", d.skipLines)
	}
	if d.emptyLines {
		all.add(csvio.EmptyLines(), "EmptyLines()")
	}
	if d.shortRows {
		all.add(csvio.Partial(), "Partial()")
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

// detectDialect completes what the configuration gives. alone says that no other file will be read with the dialect.
func detectDialect(h head, c Config, alone bool) dialect {
	d := dialect{delimiter: c.Delimiter, noQuotes: c.Quotes == "no", emptyLines: c.EmptyLines, shortRows: c.shortRows}
	if c.SkipLines != nil {
		d.skipLines = *c.SkipLines
	}
	if c.Escape != nil {
		d.escape = cmp.Or(*c.Escape, '"')
	}
	if c.Comment != nil {
		d.comment = *c.Comment
	}
	if d.delimiter == 0 {
		d.chooseDelimiter(h)
	}
	if c.Quotes == "" && (c.Escape == nil || *c.Escape == 0) && d.hasPlainQuotes(h) {
		d.noQuotes = true
		d.guess("Quotes were taken for plain characters. If they enclose fields, give --quotes yes.")
	}
	if c.Quotes == "yes" && d.escape == 0 && d.delimiter == '\t' && d.hasPlainQuotes(h) { // the reader would doubt them
		d.escape = '"'
	}
	if c.Comment == nil && d.delimiter != '#' && bytes.IndexByte(h.text, '#') >= 0 {
		d.chooseComment(h, alone && c.SkipLines == nil)
	}
	rows := d.rows(h, dialectRows)
	if title := titleRows(rows); c.SkipLines == nil && title > 0 {
		d.skipLines, rows = rows[title].Line, rows[title:]
	}
	if d.skipLines > 0 && c.SkipLines == nil {
		d.guess("The lines above line %d were taken for a title, and are skipped. If they belong to the table, give --skip-lines 0.", d.skipLines+1)
	}
	d.chooseHeader(rows, c.Header)
	if !d.header && len(rows) > 0 && len(d.rows(h, 1)) == 0 { // the reader would count the columns in a row without values
		d.skipLines = rows[0].Line
	}
	return d
}

func (d *dialect) guess(format string, args ...any) {
	d.guesses = append(d.guesses, fmt.Sprintf(format, args...))
}

// chooseComment decides whether the lines that begin with # are comments. If mayTitle is set, it may skip them as a title instead.
func (d *dialect) chooseComment(h head, mayTitle bool) {
	rows := d.rows(h, math.MaxInt)
	first, body := slices.IndexFunc(rows, isMarked), slices.IndexFunc(rows, func(r probe.Row) bool { return !isMarked(r) })
	switch {
	case !hasComments(rows):
		if i := slices.IndexFunc(rows, func(r probe.Row) bool { return isMarked(r) && strings.HasPrefix(r.Fields[0], "# ") }); i >= 0 {
			d.guess("Lines that begin with #, such as line %d, were not taken for comments. If they are, give --comment '#'.", rows[i].Line+1)
		}
	case mayTitle && !h.eof && !slices.ContainsFunc(rows[body:], isMarked): // records that were not seen may begin with #
		d.skipLines = rows[body].Line
	default:
		d.comment = '#'
		d.guess("Lines that begin with #, such as line %d, were taken for comments, and are skipped. If they are records, give --comment ''.", rows[first].Line+1)
	}
}

func (d *dialect) chooseHeader(rows []probe.Row, given string) {
	header, sure := hasHeader(rows)
	switch d.header = header; {
	case given != "":
		d.header = given == "yes"
	case !header:
		d.guess("The first row was taken for a record. If it has the names of the columns, give --header yes.")
	case !sure:
		d.guess("The first row was taken for the names of the columns. If it is a record, give --header no.")
	}
}

// isTable reports whether a text is CSV even if its name does not say so.
func isTable(h head) bool {
	d := detectDialect(h, Config{}, false)
	rows := d.rows(h, dialectRows)
	width, share := commonWidth(rows)
	// Sentences and logs have commas, too.
	prose := d.delimiter == ',' && (bytes.Count(h.text, []byte(",")) == bytes.Count(h.text, []byte(", ")) || width == 2 && !every(rows[0].Fields, isShort))
	return width > 1 && len(rows) > max(10*d.skipLines, 1) && share >= 0.95 && !prose
}

// chooseDelimiter takes the delimiter with which the most records have the same number of fields. Of equally good ones, the comma is the
// least likely, because it also occurs in numbers and sentences.
func (d *dialect) chooseDelimiter(h head) {
	if d.delimiter = ','; bytes.Contains(bytes.ToLower(h.text[:min(len(h.text), 8)]), []byte("sep=")) { // the reader takes the one that the file names
		return
	}
	most, rival := 0.0, byte(0)
	for _, delimiter := range []byte("\t;|,") {
		switch share := d.shareWith(delimiter, h); {
		case share > most:
			d.delimiter, most, rival = delimiter, share, 0
		case share == most && share > 0:
			rival = delimiter
		}
	}
	switch {
	case rival != 0:
		d.guess("The delimiter %q is a guess, because %q fits as well. To change it, give --delimiter.", d.delimiter, rival)
	case most > 0 && d.delimiter == ',' && isColumnOfFractions(d.rows(h, dialectRows)):
		d.delimiter = ';'
		d.guess("The file was taken for one column of numbers with decimal commas. If commas separate its fields, give --delimiter ','.")
	}
}

// shareWith returns how well a delimiter fits, from zero to one.
func (d dialect) shareWith(delimiter byte, h head) (most float64) {
	d.delimiter = delimiter
	given := d.noQuotes
	for _, d.noQuotes = range []bool{given, true} {
		rows := d.rows(h, dialectRows)
		width, share := commonWidth(rows)
		if width == 1 && len(rows[0].Fields) > 1 { // rows may lack their last fields
			width, share = 2, (1-share)/2
		}
		if d.noQuotes != given {
			share /= 2
		}
		if width > 1 && share > most && (d.noQuotes == given || d.hasPlainQuotes(h)) {
			most = share
		}
	}
	return most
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
