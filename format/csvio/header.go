package csvio

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"fletch/format/internal/dirs"
	"fletch/format/internal/input"
	"fletch/internal/base/text/units"
)

// byteOrderMark may be at the beginning of a file.
var byteOrderMark = []byte("\xef\xbb\xbf")

// head is what the beginning of a file says about its records.
type head struct {
	*options              // those of Read, with the file's own delimiter, decimal mark and escape character
	names      []string   // of the columns; without a header, the names that the records' type has for them
	wanted     []int      // by column: the number of its cell, or a value below zero
	header     string     // the text of the header
	isUTF8     bool       // the text is UTF-8, whatever the option Encoding says
	dirColumns dirColumns // the cells that have no column
	spaces     []int      // the cells whose fields may have a space before them that does not belong to them
	records    int64      // where the records begin
	// required is how many fields a row must have.
	required int
	// isOwn reports whether Fletch has written the file, which then follows RFC 4180 and has one header.
	isOwn func() bool
}

// headOf returns the head of a file that begins with text, or nil if it needs more text.
func (r *settings) headOf(path string, text []byte, eof, converted bool) (*head, error) {
	s := newScanner(r, 0)
	s.readOnly = r.noHeader // the first record will be read again, like all others
	begin, complete := s.skip(text, r.skipLines, eof)
	if !complete {
		return nil, nil
	}
	first, complete, err := r.first(s, text, begin, eof)
	if err != nil {
		return nil, fmt.Errorf("the first record %w", err)
	}
	if !complete {
		return nil, nil
	}
	h := &head{options: new(*r.options), records: int64(begin), isUTF8: converted || bytes.HasPrefix(text, byteOrderMark)}
	h.delimiter = s.delimiter
	if !r.hasDelimiter && h.delimiter != ',' {
		h.decimalMark = cmp.Or(h.decimalMark, eitherMark)
	}
	if r.noHeader {
		if err := h.assignInOrder(path, len(first.fields), r); err != nil {
			return nil, err
		}
		return h, nil
	}
	h.records = int64(min(first.end+1, len(text)))
	h.names, h.header = r.namesOf(text, first, h.isUTF8), string(bytes.TrimRightFunc(text[first.start:h.records], isSpace))
	for column, f := range first.fields {
		if quoted := f.from > 0 && text[f.from-1] == '"'; !quoted && strings.Contains(trim(h.names[column]), "\r") {
			return nil, errors.New("its lines end in carriage returns only: save it with the line ends of Unix or Windows")
		}
		if trim(h.names[column]) != "" {
			h.required = column + 1
		}
	}
	if len(h.names) == 0 && !r.isOnlyInput(path) {
		return h, nil
	}
	if h.wanted, err = r.match(path, h.names, bytes.Count(text[:h.records], []byte{'\n'})); errors.Is(err, errNoColumn) {
		err = fmt.Errorf("%w: %s", err, r.suggestOptions(text, h.names))
	}
	if err != nil {
		return nil, fmt.Errorf("the first record %w", err)
	}
	h.spaces = h.spaced(r.cells)
	if err := h.findLacking(path, r.cells); err != nil {
		return nil, err
	}
	if complete = r.widen(h, s, text, eof); !complete {
		return nil, nil
	}
	return h, nil
}

// scanBeginning scans the first records of a file, in no more text than the readers of all its ranges have.
func (r *settings) scanBeginning(h *head, text []byte, eof bool) (*scanner, *badRecord) {
	n := min(len(text), input.OverrunBytes)
	eof = eof && n == len(text)
	text = pad(append(make([]byte, 0, n+padding), text[:n]...)) // the scanner rewrites escaped quotes
	s := newScanner(r, len(r.cells))
	s.begin(h)
	end, wrong := s.resume(text, int(h.records), n, eof)
	s.weighEscapes(text, end, eof)
	return s, wrong
}

// widen adds columns without a name if the first record has more fields than the header, for example because each
// record ends in a delimiter. Their fields must be empty in all records. Otherwise a text may contain a delimiter and
// lack its quotes. A record may have even more empty fields, but expected ones are faster.
func (r *settings) widen(h *head, s *scanner, text []byte, eof bool) (complete bool) {
	s.readOnly = true
	for at := int(h.records); at < len(text); {
		if at, complete = s.skipComments(text, at, eof); !complete {
			return false
		}
		l, complete := s.parseAnyWidth(text, at, eof)
		if !complete {
			return false
		}
		if isBlank(text[at:l.end]) && l.end < len(text) {
			at = l.end + 1
			continue
		}
		if more := len(l.fields) - len(h.names); l.wrong == "" && more > 0 && isEmpty(text, l.fields[len(h.names):]) {
			h.names = append(h.names, make([]string, more)...)
			h.wanted = append(h.wanted, slices.Repeat([]int{surplus}, more)...)
		}
		return true
	}
	return eof
}

// skip returns where the header or the first record of a file may begin: after the given number of lines, and after a
// line that names the delimiter for spreadsheets. It sets that delimiter.
func (s *scanner) skip(text []byte, lines int, eof bool) (begin int, complete bool) {
	if bytes.HasPrefix(text, byteOrderMark) {
		begin = len(byteOrderMark)
	}
	line, _, ended := bytes.Cut(text[begin:], []byte{'\n'})
	if !ended && !eof && len(line) < len("\"sep=;\"\r") {
		return 0, false
	}
	if c, ok := separator(line); ok && c != s.comment {
		s.delimiter = c
		lines = max(lines, 1)
	}
	for ; lines > 0; lines-- {
		i := bytes.IndexByte(text[begin:], '\n')
		switch {
		case i >= 0:
			begin += i + 1
		case eof:
			return len(text), true
		default:
			return begin, len(text)-begin > s.maxLine+1 // a longer line is refused
		}
	}
	return begin, true
}

// separator returns the delimiter that a line such as sep=; names.
func separator(line []byte) (c byte, ok bool) {
	line = bytes.Trim(bytes.TrimSuffix(line, []byte{'\r'}), `"`)
	if len(line) != len("sep=;") || !bytes.EqualFold(line[:4], []byte("sep=")) || newOptions("", []Option{Delimiter(rune(line[4]))}).Err != nil {
		return 0, false
	}
	return line[4], true
}

// first returns the first record that begins at an offset or later. It has no fields if there is none. Lines that can't
// be the first record are skipped.
func (r *settings) first(s *scanner, text []byte, at int, eof bool) (l looseRecord, complete bool, err error) {
	for ; at < len(text); at = l.end + 1 {
		if at, complete = s.skipComments(text, at, eof); !complete {
			return l, false, nil
		}
		l, complete = s.parseAnyWidth(text, at, eof)
		switch {
		case !complete:
			return l, false, nil
		case length(text, at, l.end) > s.maxLine:
			return l, true, errors.New(tooLong(s.maxLine))
		case l.wrong != "":
			return l, true, fmt.Errorf("cannot be read: %s %s", excerpt(text[l.from:l.end]), l.wrong)
		case r.canBeFirst(text, text[at:l.end], l.fields):
			return l, true, nil
		}
	}
	return looseRecord{end: len(text)}, eof, nil
}

// canBeFirst reports whether a line can be the first record. A header must have names. Another record must have some
// text; if there is only one column, a space is enough.
func (r *settings) canBeFirst(text, line []byte, fields []span) bool {
	if r.noHeader {
		return !isBlank(line) || len(r.cells) == 1 && len(bytes.TrimSuffix(line, []byte{'\r'})) > 0
	}
	return !isEmpty(text, fields)
}

// parseAnyWidth finds the fields of a record that may have any number of them.
func (s *scanner) parseAnyWidth(text []byte, start int, eof bool) (l looseRecord, complete bool) {
	fits := func(l *looseRecord) bool { return l.wrong == "" && length(text, start, l.end) <= s.maxLine }
	return s.parse(text, start, eof, fits, fits)
}

// namesOf returns the column names in a header.
func (o *options) namesOf(text []byte, header looseRecord, isUTF8 bool) (names []string) {
	for _, f := range header.fields {
		name := o.unescaped(text, f)
		if name == nil {
			name = f.of(text)
		}
		if decoded, _ := o.decoded(name); decoded != nil && !isUTF8 {
			name = decoded
		}
		names = append(names, string(name))
	}
	return names
}

// errNoColumn begins the error for a missing column.
var errNoColumn = errors.New("has no column")

// match returns the wanted columns of a file whose header has the given names and ends after the given number of lines.
// A cell takes the column with exactly its name. If there is none, it takes one whose name differs only in the spaces
// around it, or else also in case, or else its fallback. The file may lack what the directories in its path name.
func (r *settings) match(path string, names []string, lines int) ([]int, error) {
	wanted := slices.Repeat([]int{ignored}, len(names))
	if len(names) == 0 {
		return nil, errors.New("is missing: the file is empty and has no header: write it again, or leave it out")
	}
	// Searching for each of thousands of names would take seconds.
	columns, has := make(map[string]int, len(names)), make([]bool, len(r.cells))
	for column, name := range names {
		if _, twice := columns[name]; twice {
			column = ignored
		}
		columns[name] = column
	}
	for cell, n := range r.cells {
		if column, ok := columns[n.name]; ok && column >= 0 {
			wanted[column], has[cell] = cell, true
		}
	}
	for _, alike := range []func(name string, n *node) bool{
		func(name string, n *node) bool { return name == n.name },
		func(name string, n *node) bool { return trim(name) == trim(n.name) },
		func(name string, n *node) bool { return strings.EqualFold(trim(name), trim(n.name)) },
		func(name string, n *node) bool { return trim(name) == trim(n.fallback) },
		func(name string, n *node) bool { return strings.EqualFold(trim(name), trim(n.fallback)) },
	} {
		for cell, n := range r.cells {
			if has[cell] {
				continue
			}
			found := find(names, func(column int) bool { return wanted[column] < 0 && alike(names[column], n) })
			switch {
			case len(found) == 1:
				wanted[found[0]], has[cell] = cell, true
			case len(found) > 1 && names[found[0]] == names[found[1]]:
				return nil, fmt.Errorf("has the name %q twice, in the columns %d and %d: to read the columns by their position, give Read the options "+
					"csvio.SkipLines(%d) and csvio.NoHeader(), and give the records' type a field for each column from the first one on", names[found[0]], found[0]+1, found[1]+1, lines)
			case len(found) > 1:
				return nil, fmt.Errorf("has both %q and %q for the column %q: choose one with the field's tag `fletch:\"name\"`", names[found[0]], names[found[1]], n.name)
			}
		}
	}
	none := !slices.ContainsFunc(wanted, func(cell int) bool { return cell >= 0 })
	for cell, n := range r.cells {
		if !has[cell] && !dirs.Has(path, n.name) && (none || !r.partial || !r.mayLack(wanted, n)) {
			return nil, fmt.Errorf("%w %q, only %s", errNoColumn, n.name, quoteAll(names))
		}
	}
	return wanted, nil
}

// mayLack reports whether a file may lack the column of a cell: if the cell may have no value, or if the file lacks its
// whole enclosing struct.
func (r *settings) mayLack(wanted []int, n *node) bool {
	return n.field.Nullable || n.within != nil && !slices.ContainsFunc(wanted, func(cell int) bool { return cell >= 0 && r.cells[cell].within == n.within })
}

// findLacking notes the cells without a column in the file, and the values that its directories have for them.
func (h *head) findLacking(path string, cells []*node) (err error) {
	h.dirColumns = dirColumns{}
	for cell, n := range cells {
		if slices.Contains(h.wanted, cell) {
			continue
		}
		f := n.field
		f.Name = n.name
		if h.dirColumns[cell], err = dirs.New(path, f); err != nil {
			return err
		}
	}
	return nil
}

// spaced returns the cells whose names have a space before them in the header, but not in the records' type. Their
// fields may have one, too; it belongs to the delimiter.
func (h *head) spaced(cells []*node) (spaced []int) {
	for column, cell := range h.wanted {
		if cell >= 0 && strings.HasPrefix(h.names[column], " ") && h.names[column] != cells[cell].name {
			spaced = append(spaced, cell)
		}
	}
	return spaced
}

// suggestOptions names the options that would find the missing column, or else the probable cause.
func (r *settings) suggestOptions(text []byte, names []string) string {
	const lines = 100
	s := newScanner(r, 0)
	s.readOnly = true // another delimiter may yet read the text
	for line, at := 0, 0; line < lines && at < len(text); line++ {
		for _, s.delimiter = range append([]byte{r.delimiter}, delimiters...) {
			l, _ := s.parseAnyWidth(text, at, true)
			if _, err := r.match("", r.namesOf(text, l, false), 0); l.wrong != "" || err != nil {
				continue
			}
			var options []string
			switch {
			case line != r.skipLines && areComments(text[:at]):
				options = append(options, "csvio.Comment('#')")
			case line != r.skipLines:
				options = append(options, fmt.Sprintf("csvio.SkipLines(%d)", line))
			}
			if s.delimiter != r.delimiter {
				options = append(options, fmt.Sprintf("csvio.Delimiter(%q)", s.delimiter))
			}
			return fmt.Sprintf("to find it in line %d, give Read %s", line+1, strings.Join(options, " and "))
		}
		i := bytes.IndexByte(text[at:], '\n')
		if i < 0 {
			break
		}
		at += i + 1
	}
	if i := strings.IndexAny(names[0], delimiters); i >= 0 && len(names) == 1 {
		return fmt.Sprintf("if its delimiter is %q, give Read the option csvio.Delimiter(%[1]q)", names[0][i])
	}
	if slices.ContainsFunc(names, func(name string) bool { _, err := strconv.ParseFloat(name, 64); return err == nil }) {
		return "if this is a record and not a header, give Read the option csvio.NoHeader()"
	}
	if slices.ContainsFunc(names, func(name string) bool { return !utf8.ValidString(name) }) {
		return `its names are not in UTF-8: name its encoding with an option such as source.Encoding("windows-1252")`
	}
	partial := *r
	partial.options = &options{partial: true}
	if _, err := partial.match("", names, 0); err == nil {
		return "if files may lack it, give Read the option csvio.Partial()"
	}
	return "if the column has another name, write that into the field's tag `fletch:\"name\"`"
}

// areComments reports whether all lines are comments.
func areComments(lines []byte) bool {
	for line := range bytes.Lines(lines) {
		if line[0] != '#' {
			return false
		}
	}
	return true
}

func find(names []string, is func(column int) bool) (found []int) {
	for column := range names {
		if is(column) {
			found = append(found, column)
		}
	}
	return found
}

// quoteAll lists names in a message.
func quoteAll(names []string) string {
	const most = 50
	quoted := make([]string, len(names))
	for i, name := range names[:min(len(names), most)] {
		quoted[i] = fmt.Sprintf("%.40q", name)
	}
	return units.List(quoted, most)
}

// dirColumns has the cells that a file lacks, each with the column that its directory names give, or else nil.
type dirColumns map[int]*dirs.Column
