package csvio

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// looseRecord is a record that may differ from RFC 4180.
type looseRecord struct {
	start     int
	fields    []span // valid until the next record is split
	end       int    // the offset of the line end, or of what is wrong; at the end of the text, more of the record may follow
	quotes    int    // the number of quotes that are plain characters, in fields that do not begin with one
	multiline bool   // a quoted field contains a line end, so all fields must be there
	from      int    // where the wrong field begins
	wrong     string // what is wrong with that field; empty: nothing is
}

// repair finds the fields of a record that is incomplete or differs from RFC 4180. It accepts only unambiguous
// deviations:
//
//   - In a field that does not begin with a quote, a quote is a plain character: 3" nail.
//   - Spaces may surround a field's quotes.
//   - Without the option Escape, a quote in a quoted field may have a backslash before it instead of being doubled. The record
//     is read so if doubled quotes yield the wrong number of fields, or quotes that are plain characters.
//   - Fields may be missing at the end, unless they are required.
//   - A line of spaces is an empty line.
//
// If a record's quoting is malformed, it ends with its first line, so that a surplus quote damages no other record.
func (s *scanner) repair(text []byte, start int, eof bool) (next int, wrong *badRecord) {
	s.sawQuotes = true
	fits := func(l *looseRecord) bool { return s.fits(text, start, l) }
	l, complete := s.parse(text, start, eof, fits, func(l *looseRecord) bool { return len(l.fields) >= s.columns() })
	switch {
	case !complete:
		return -1, nil
	case fits(&l) && (len(l.fields) >= s.required || isEmpty(text, l.fields)):
		s.add(text, start, &l)
		return l.end + 1, nil
	}
	if wrong = s.diagnose(text, start, &l); wrong.next > len(text) && !s.isEnough(text, start, eof) {
		return -1, nil // the first line is not complete
	}
	return 0, wrong
}

// isEnough reports whether more text would say nothing more about the record at start.
func (s *scanner) isEnough(text []byte, start int, eof bool) bool {
	return eof || len(text)-start > s.maxLine+1 // the additional byte may be a carriage return
}

// parse finds the fields of the record at start. If it has to guess, it first takes doubled quotes as escaped. If the result does not fit,
// it takes quotes after a backslash as escaped. If the first result fits but has quotes that are plain characters, the
// second one is preferred if it is a whole record. complete is false if more text may change the result.
func (s *scanner) parse(text []byte, start int, eof bool, fits, whole func(*looseRecord) bool) (l looseRecord, complete bool) {
	all := s.isEnough(text, start, eof)
	l = s.split(text, start, s.escape)
	if l.end == len(text) && !all {
		return l, false
	}
	doubled := fits(&l)
	if !s.guessesEscapes() || l.quotes == 0 && doubled || !bytes.Contains(text[start:l.end], []byte(`\"`)) {
		return l, true
	}
	l = s.split(text, start, '\\')
	switch {
	case l.end == len(text) && !all:
		return l, false
	case l.quotes == 0 && fits(&l) && (whole(&l) || !doubled):
		if !s.readOnly {
			if bytes.Contains(text[start:l.end], []byte(`\\`)) {
				s.escapes = certain
			}
			s.sawEscapes = true
			doubleQuotes(text[start:l.end])
		}
		return l, true
	}
	return s.split(text, start, 0), true
}

// split finds the fields of the record at start. escape is the character that escapes a quote, or zero.
func (s *scanner) split(text []byte, start int, escape byte) looseRecord {
	l := looseRecord{start: start, fields: s.fields[:0]}
	for at := afterBOM(text, start); ; at++ {
		field := span{from: uint32(at)}
		if open := s.spaces(text, at); open < len(text) && text[open] == '"' && !s.noQuotes {
			if field, at, l.wrong = s.closeQuote(text, open, escape); l.wrong != "" {
				l.from, l.end = open, at
				return l
			}
			l.multiline = l.multiline || bytes.IndexByte(field.of(text), '\n') >= 0
		} else {
			for ; at < len(text) && text[at] != s.delimiter && text[at] != '\n'; at++ {
				if text[at] == '"' && !s.noQuotes {
					l.quotes++
				}
			}
			field.to = uint32(at)
			if at == len(text) || text[at] == '\n' {
				field.to = field.from + uint32(length(text, int(field.from), at))
			}
		}
		l.fields = append(l.fields, field)
		s.fields = l.fields
		if at >= len(text) || text[at] == '\n' {
			l.end = at
			return l
		}
	}
}

// closeQuote finds the end of the field whose first quote is at open. mark is the offset of the delimiter or newline
// after the field.
func (s *scanner) closeQuote(text []byte, open int, escape byte) (field span, mark int, wrong string) {
	field.from = uint32(open + 1)
	var flag uint32
	for at := open + 1; ; at++ {
		i := bytes.IndexByte(text[at:], '"')
		if i < 0 {
			return field, len(text), "has no closing quote"
		}
		at += i
		within := text[open+1 : at]
		switch {
		case escape != 0 && endsInEscape(within, escape):
			continue
		case at+1 < len(text) && text[at+1] == '"':
			flag = doubled
			at++
			continue
		}
		if escape != 0 && bytes.IndexByte(within, escape) >= 0 {
			flag = doubled
		}
		field.to = uint32(at) | flag
		mark = s.spaces(text, at+1)
		if n := len(text[mark:]) - len(bytes.TrimLeft(text[mark:], "\r")); mark+n == len(text) || text[mark+n] == '\n' {
			mark += n
		}
		if mark < len(text) && text[mark] != '\n' && text[mark] != s.delimiter {
			return field, mark, "continues after its closing quote"
		}
		return field, mark, ""
	}
}

// spaces returns where the spaces at an offset end.
func (s *scanner) spaces(text []byte, at int) int {
	for at < len(text) && (text[at] == ' ' || text[at] == '\t') && text[at] != s.delimiter {
		at++
	}
	return at
}

// doubleQuotes replaces the backslashes before quotes with quotes.
func doubleQuotes(record []byte) {
	for i := 0; i+1 < len(record); i++ {
		if record[i] == '\\' {
			if record[i+1] == '"' {
				record[i] = '"'
			}
			i++
		}
	}
}

// fits reports whether a record has the shape of the file's records.
func (s *scanner) fits(text []byte, start int, l *looseRecord) bool {
	n, columns := len(l.fields), s.columns()
	switch {
	case l.wrong != "" || length(text, start, l.end) > s.maxLine:
		return false
	case n > columns:
		return isEmpty(text, l.fields[columns:])
	case n < columns:
		// A single field is probably a note below the table, and a last line without a line end was probably cut off.
		return isBlank(text[start:l.end]) || !l.multiline && l.end < len(text) && (n > 1 || columns == 2)
	}
	return true
}

// columns returns the number of columns in the file.
func (s *scanner) columns() int {
	if i := slices.Index(s.wanted, surplus); i >= 0 {
		return i
	}
	return len(s.wanted)
}

// add adds a record that fits, unless it is a line of spaces.
func (s *scanner) add(text []byte, start int, l *looseRecord) {
	if len(s.wanted) != 1 && len(l.fields) == 1 && isBlank(text[start:l.end]) {
		return
	}
	for column, i := range s.wanted {
		switch {
		case i < 0: // ignored or surplus
		case column < len(l.fields):
			s.spans[i][s.rows] = l.fields[column]
		default:
			s.spans[i][s.rows] = span{uint32(l.end), uint32(l.end)}
		}
	}
	s.starts[s.rows] = uint32(start)
	s.rows++
}

// diagnose describes what is wrong with a record that does not fit.
func (s *scanner) diagnose(text []byte, start int, l *looseRecord) *badRecord {
	wrong := &badRecord{from: start, to: min(l.end, len(text)), column: -1, begin: start}
	if l.wrong == "" && length(text, start, l.end) <= s.maxLine {
		wrong.next = l.end + 1
		wrong.why = fmt.Sprintf("has %d fields, but the file's first record has %d", len(l.fields), s.columns())
		if len(l.fields) == 1 {
			wrong.why = fmt.Sprintf("has only one field, but the file's first record has %d", s.columns())
		}
		first := bytes.IndexByte(text[start:l.end], '\n')
		switch {
		case first >= 0:
			wrong.next = start + first + 1
			wrong.why += ": look for a surplus quote in it"
		case text[start] == '#':
			wrong.why += ": if it is a comment, give Read the option csvio.Comment('#')"
		case l.end == len(text) && len(l.fields) < s.columns():
			wrong.why += ": if the file was not cut off there, end its last line with a newline"
		case s.fits(text, start, l):
			wrong.why += ": if rows may lack their last fields, give Read the option csvio.Partial()"
		}
		return wrong
	}
	first := bytes.IndexByte(text[start:], '\n')
	if first < 0 {
		first = len(text) - start
	}
	if length(text, start, start+first) <= s.maxLine {
		wrong.next = start + first + 1
	}
	if length(text, start, l.end) > s.maxLine {
		wrong.why = tooLong(s.maxLine)
		return wrong
	}
	wrong.from, wrong.column = l.from, len(l.fields)
	wrong.why = l.wrong + ": if quotes are plain characters in this file, give Read the option csvio.NoQuotes()"
	return wrong
}

// length returns the length of a record without the carriage returns of its line end. There are two of them if a
// program wrote \r\n and Windows turned its newline into \r\n.
func length(text []byte, start, end int) int {
	for end > start && text[end-1] == '\r' {
		end--
	}
	return end - start
}

// isEmpty reports whether the fields have no visible text.
func isEmpty(text []byte, fields []span) bool {
	return !slices.ContainsFunc(fields, func(f span) bool { return !isBlank(f.of(text)) })
}

// isBlank reports whether a text has no visible characters.
func isBlank(text []byte) bool { return len(bytes.TrimLeftFunc(text, isSpace)) == 0 }

// trim returns a text without the spaces around it.
func trim(text string) string { return strings.TrimFunc(text, isSpace) }

// isSpace reports whether a character is a space of any width.
func isSpace(r rune) bool { return unicode.IsSpace(r) || r == '\u200b' || r == '\ufeff' }
