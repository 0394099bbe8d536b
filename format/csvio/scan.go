package csvio

import (
	"bytes"
	"fmt"
	"math/bits"
	"slices"
	"unsafe"

	"fletch/internal/base/files/content"
)

// padding is the number of bytes after a text that may be read but have no meaning. They let the scanner look at eight
// or sixteen bytes at a time without a check for the text's end. They are newlines, so that the last record has an end.
const padding = 16

// span is the place of a field in a text, without its quotes and without the carriage return that ends a line. The top
// bit of to is set if the field has doubled quotes in it, or the character that the option Escape names.
type span struct{ from, to uint32 }

const doubled = 1 << 31

func (s span) empty() bool { return s.from == s.to }

// of returns the field. It is a view of the text, unless doubled quotes have to be replaced.
func (s span) of(text []byte) []byte {
	b := text[s.from : s.to&^doubled]
	if s.to&doubled != 0 {
		return bytes.ReplaceAll(b, []byte(`""`), []byte(`"`))
	}
	return b
}

// scanner finds the records of a text and their wanted fields.
type scanner struct {
	noQuotes   bool // see NoQuotes
	emptyLines bool // see EmptyLines
	comment    byte // see Comment
	readOnly   bool // only the beginnings of records are wanted, so the text must not be changed
	maxLine    int  // the longest record, in bytes
	// weighsEscapes is set if no option says whether a backslash escapes a quote.
	weighsEscapes bool
	// Of the file that the text is from:
	isOwn       func() bool // see head.isOwn; nil unless the task itself scans
	head        *head       // nil while it is being read
	escape      byte        // see options.escapeChar
	sawEscapes  bool        // a record has parsed only with escapes
	required    int         // see head.required
	delimiter   byte
	wanted      []int // by column: the index of its fields in spans, or ignored or surplus
	escapes     evidence
	leading     bool // it has no header, and no earlier text had a record, so a comment may name the columns
	hidesRecord bool // a comment has as many fields as a record

	// Of the last text:
	sawQuotes bool // false only if its records have none
	rows      int
	starts    []uint32 // where each record begins
	spans     [][]span // by wanted column and row

	fields []span   // see looseRecord
	marks  []uint16 // see findMarks
}

// The values in wanted of columns that are not wanted.
const (
	ignored = -1 // the fields may hold anything
	surplus = -2 // the file's header has no such column: the fields must be empty
)

// newScanner returns a scanner for a number of wanted columns.
func newScanner(r *settings, columns int) *scanner {
	return &scanner{
		noQuotes: r.noQuotes, emptyLines: r.emptyLines, comment: r.comment, maxLine: r.maxLine, delimiter: r.delimiter, spans: make([][]span, columns),
		escape: r.escapeChar(), weighsEscapes: r.escape == 0 && !r.noQuotes,
	}
}

// begin prepares the scanner for a range of a file.
func (s *scanner) begin(h *head) {
	s.head = h
	s.delimiter = h.delimiter
	s.wanted = h.wanted
	s.escape = h.escapeChar()
	if !h.partial {
		s.required = h.required
	}
}

// guessesEscapes reports whether each record must show if a backslash escapes a quote in it: see parse.
func (s *scanner) guessesEscapes() bool { return s.weighsEscapes && s.escape == 0 }

// badRecord says where a record is wrong, and why.
type badRecord struct {
	from, to int    // the field if it is known, else the record
	column   int    // of the file; below zero: the error is in the record as a whole
	why      string // follows the field or the record in a message
	begin    int    // where the record begins
	next     int    // where the next record begins; zero: after its first line, which is too long
}

// scan finds the records of a text that begin before limit. Padding follows the text. Unless the file ends with the
// text, the last record may be incomplete and is left. end is where the first record that is left begins. A bad record
// ends the scan.
func (s *scanner) scan(text []byte, limit int, eof bool) (end int, wrong *badRecord) {
	s.reset()
	return s.resume(text, 0, limit, eof)
}

// reset forgets the records that were found.
func (s *scanner) reset() { s.rows, s.sawQuotes = 0, false }

// resume continues a scan with the record at start and keeps the records found before. It uses the fast path for runs of
// plain records.
func (s *scanner) resume(text []byte, start, limit int, eof bool) (end int, wrong *badRecord) {
	limit = min(limit, len(text))
	again, wait := start, fastPathBytes // where to try the fast path next, and how many bytes to back off if it fails
	for end = start; end < limit; {
		if end >= again {
			if next := s.scanPlain(text, end, limit); next > end {
				end, wait = next, fastPathBytes
				continue
			}
			again, wait = end+wait, 2*wait
		}
		if s.rows == len(s.starts) {
			s.grow()
		}
		next, wrong := s.record(text, end, eof)
		if next < 0 || wrong != nil {
			return end, wrong
		}
		end = next
	}
	return min(end, len(text)), nil
}

func (s *scanner) grow() {
	s.starts = append(s.starts, make([]uint32, max(len(s.starts), 64))...)
	for i := range s.spans {
		s.spans[i] = append(s.spans[i], make([]span, len(s.starts)-len(s.spans[i]))...)
	}
}

// record finds the fields of the record at start. An empty line has none and is skipped. It returns where the next
// record begins, or a number below zero if this one is incomplete.
//
// It moves from mark to mark: delimiters, newlines and quotes. Within quotes it searches only for the next quote. It
// leaves records that differ from RFC 4180 to repair, also those with escapes.
func (s *scanner) record(text []byte, start int, eof bool) (next int, wrong *badRecord) {
	if s.isComment(text, start) {
		return s.skipComment(text, start, eof)
	}
	p := unsafe.Pointer(unsafe.SliceData(text))
	delimiters := uint64(s.delimiter) * ones
	column, from := 0, afterBOM(text, start)
	word, marks := start, marksOf(wordAt(p, start), delimiters)
	for {
		for marks == 0 {
			word += 8
			marks = marksOf(wordAt(p, word), delimiters)
		}
		at := word + bits.TrailingZeros64(marks)/8
		marks &= marks - 1
		mark, field := byteAt(p, at), span{uint32(from), uint32(at)}
		switch {
		case mark == '"' && s.noQuotes:
			continue
		case mark == '"' && at == from:
			s.sawQuotes = true
			if at, field.to = s.quoted(text, at); at < 0 || s.escape != 0 && bytes.IndexByte(text[from:at], s.escape) >= 0 {
				return s.repair(text, start, eof)
			}
			field.from++
			mark = byteAt(p, at)
			word, marks = at+1, marksOf(wordAt(p, at+1), delimiters)
		case mark == '"':
			return s.repair(text, start, eof)
		case mark == '\n':
			for field.to > field.from && byteAt(p, int(field.to)-1) == '\r' {
				field.to--
			}
		}
		if column < len(s.wanted) {
			if i := s.wanted[column]; i >= 0 {
				s.spans[i][s.rows] = field
			} else if i == surplus && !field.empty() {
				return s.repair(text, start, eof)
			}
		}
		if mark != '\n' {
			column, from = column+1, at+1
			continue
		}
		return s.end(text, start, at, column+1, eof)
	}
}

// afterBOM returns where the record at start begins after a byte order mark, which concatenated files have between
// records.
func afterBOM(text []byte, start int) int {
	if start < len(text) && text[start] == content.Mark[0] && bytes.HasPrefix(text[start:], byteOrderMark) {
		return start + len(byteOrderMark)
	}
	return start
}

// quoted finds the end of the field whose first quote is at from. mark is the offset of the delimiter or newline after
// the field, which may be in the padding. to is the field's end as in a span. If mark is below zero, the field
// continues after the text or after its closing quote.
func (s *scanner) quoted(text []byte, from int) (mark int, to uint32) {
	p := unsafe.Pointer(unsafe.SliceData(text))
	var flag uint32
	for at := from + 1; ; at += 2 {
		i := bytes.IndexByte(text[at:], '"')
		if i < 0 {
			return -1, 0
		}
		at += i
		mark = at + 1
		switch byteAt(p, mark) {
		case '"':
			flag = doubled
			continue
		case '\n', s.delimiter:
			return mark, uint32(at) | flag
		case '\r':
			for byteAt(p, mark) == '\r' {
				mark++
			}
			if byteAt(p, mark) == '\n' {
				return mark, uint32(at) | flag
			}
		}
		return -1, 0
	}
}

// isComment reports whether a comment begins at an offset.
func (s *scanner) isComment(text []byte, at int) bool {
	if s.comment == 0 {
		return false
	}
	at = afterBOM(text, at)
	return at < len(text) && text[at] == s.comment
}

// skipComment skips the comment at start.
func (s *scanner) skipComment(text []byte, start int, eof bool) (next int, wrong *badRecord) {
	end := bytes.IndexByte(text[start:], '\n')
	ended := end >= 0 || eof
	if end < 0 {
		end = len(text) - start
	}
	switch {
	case length(text, start, start+end) > s.maxLine: // every task must find this, wherever its chunks end
		return 0, &badRecord{from: start, to: start + end, column: -1, why: tooLong(s.maxLine), begin: start}
	case ended:
		if n := s.columns(); n > 1 && !s.hidesRecord && (!s.leading || s.rows > 0) {
			s.hidesRecord = len(s.split(text[:start+end], start, s.escape).fields) == n
		}
		return min(start+end+1, len(text)), nil
	}
	return -1, nil
}

// skipComments returns where the comments that begin at an offset end.
func (s *scanner) skipComments(text []byte, at int, eof bool) (next int, complete bool) {
	for s.isComment(text, at) {
		i := bytes.IndexByte(text[at:], '\n')
		if i < 0 {
			return len(text), eof
		}
		at += i + 1
	}
	return at, true
}

// end ends the record whose last field is before mark.
func (s *scanner) end(text []byte, start, mark, fields int, eof bool) (next int, wrong *badRecord) {
	bytes := length(text, start, mark)
	switch {
	case bytes > s.maxLine:
		return s.repair(text, start, eof)
	case mark == len(text) && !eof:
		return -1, nil
	case bytes == 0 && (!s.emptyLines || len(s.wanted) != 1):
		return mark + 1, nil
	case fields != len(s.wanted):
		return s.repair(text, start, eof)
	case s.sawQuotes && s.weighsEscapes && s.areRows(text[start:mark], fields):
		const why = `has quotes around lines that each have all fields: if quotes are plain characters in this file, ` +
			`give Read the option csvio.NoQuotes(); if not, csvio.Escape('"')`
		return 0, &badRecord{from: start, to: mark, column: -1, why: why, begin: start, next: mark + 1}
	}
	s.starts[s.rows] = uint32(start)
	s.rows++
	return mark + 1, nil
}

// areRows reports whether a record has several lines that could each be a row. Databases write files without quoting,
// so two quotes in their texts would merge the rows between them.
func (s *scanner) areRows(record []byte, fields int) bool {
	leastLines, leastFields := 2, 2
	if s.delimiter != '\t' { // other delimiters are common in texts, so a few lines have the right number by chance
		leastLines, leastFields = 10, 3
	}
	if fields < leastFields || bytes.Count(record, []byte{'\n'})+1 < leastLines {
		return false
	}
	for line := range bytes.Lines(record) {
		if bytes.Count(line, []byte{s.delimiter}) != fields-1 {
			return false
		}
	}
	return s.isOwn == nil || !s.isOwn()
}

// recordOf returns the text of a row, with its line end.
func (s *scanner) recordOf(text []byte, row int) []byte {
	start, rows := int(s.starts[row]), s.rows
	if rows == len(s.starts) {
		s.grow()
	}
	next, _ := s.record(text, start, true) // it was complete before; its fields are now also stored after the last row
	s.rows = rows
	return text[start:min(next, len(text))]
}

// move copies the rows from to end-1 to an earlier place.
func (s *scanner) move(to, from, end int) {
	copy(s.starts[to:], s.starts[from:end])
	for _, spans := range s.spans {
		copy(spans[to:], spans[from:end])
	}
}

// leaveEmpty makes all fields of a cell empty.
func (s *scanner) leaveEmpty(cell int) { clear(s.spans[cell][:s.rows]) }

// keepEmpty makes the empty fields of a cell values. The bit for doubled quotes changes nothing in their text, but such
// a span is not empty.
func (s *scanner) keepEmpty(cell int) {
	for row, f := range s.spans[cell][:s.rows] {
		if f.empty() {
			s.spans[cell][row].to |= doubled
		}
	}
}

// trimLeft removes the spaces between a delimiter and the fields of a cell.
func (s *scanner) trimLeft(text []byte, cell int) {
	for row, f := range s.spans[cell][:s.rows] {
		if f.from > 0 && text[f.from-1] == s.delimiter {
			s.spans[cell][row].from += uint32(len(f.of(text)) - len(bytes.TrimLeft(f.of(text), " ")))
		}
	}
}

// rewrite replaces each field found in a text by what convert returns, unless that is nil. It returns the text, followed by the new fields.
func (s *scanner) rewrite(text []byte, convert func(row int, f span) []byte) []byte {
	all := text[:len(text):len(text)]
	for _, spans := range s.spans {
		for row, f := range spans[:s.rows] {
			field := convert(row, f)
			if field == nil {
				continue
			}
			all = append(all, '\n')                  // the last record may have no end
			if f.from > 0 && text[f.from-1] == '"' { // see dropNulls
				all = append(all, '"')
			}
			spans[row] = span{uint32(len(all)), uint32(len(all) + len(field))}
			all = append(all, field...)
		}
	}
	if len(all) == len(text) {
		return text
	}
	return pad(slices.Grow(all, padding))
}

// dropNonRecords removes rows that are not records: the header repeated in concatenated files, or rows of a spreadsheet
// without a value. If the row at from is of one of these kinds, dropNonRecords removes it and all later rows of
// its kind.
func (s *scanner) dropNonRecords(text []byte, from int, header string) bool {
	kind := func(row int) (repeated, empty bool) {
		start := int(s.starts[row])
		l := s.split(text, start, s.escape)
		if l.wrong != "" {
			return false, false
		}
		return string(bytes.TrimRightFunc(text[afterBOM(text, start):l.end], isSpace)) == header, isEmpty(text, l.fields)
	}
	repeated, empty := kind(from)
	if len(s.wanted) == 1 || !repeated && !empty {
		return false
	}
	kept := from
	for row := from; row < s.rows; row++ {
		if r, e := kind(row); repeated && r || empty && e {
			continue
		}
		s.move(kept, row, row+1)
		kept++
	}
	s.rows = kept
	return true
}

func tooLong(maxLine int) string {
	return fmt.Sprintf("is longer than %d bytes: raise --max-line if the record is correct, or look for a quote in it that is never closed", maxLine)
}

// columnOf returns the file's column whose fields are in spans[i].
func (s *scanner) columnOf(i int) int { return slices.Index(s.wanted, i) }

// Eight bytes are read as a little-endian number, so its lowest byte is the first one. Fletch runs only on such
// machines.
const (
	ones = 0x0101010101010101
	tops = 0x8080808080808080
)

// wordAt returns the eight bytes at an offset. Any of them may be padding.
func wordAt(p unsafe.Pointer, at int) uint64 {
	return *(*uint64)(unsafe.Add(p, at))
}

func byteAt(p unsafe.Pointer, at int) byte { return *(*byte)(unsafe.Add(p, at)) }

// marksOf sets the top bit of each byte that is the delimiter, a newline or a quote, and no other bit.
func marksOf(word, delimiters uint64) uint64 {
	return ^(nonZero(word^delimiters) & nonZero(word^'\n'*ones) & nonZero(word^'"'*ones)) & tops
}

// nonZero sets the top bit of each byte that is not zero. The other bits have no meaning.
func nonZero(word uint64) uint64 { return word&^tops + ^uint64(tops) | word }
