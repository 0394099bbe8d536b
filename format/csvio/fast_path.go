package csvio

import (
	"bytes"

	"fletch/internal/base/files/content"
)

// fastPathBytes is how much text the fast path searches for marks (delimiters and newlines) at once. Their offsets fit
// into 16 bits, and stay in the L1 cache until the fields are extracted.
const fastPathBytes = 16 << 10

// scanPlain finds the records at start if they are plain: lines with one field for each column, in which quotes enclose
// whole fields and occur nowhere else. It returns where the next record begins. This is start if the first record is not
// plain or does not end before limit.
//
// Unlike record, it finds the marks of many records before it looks at any of them. So no branch depends on the length
// of a field. Such a branch would be mispredicted for every other field, which costs more than all the other work.
func (s *scanner) scanPlain(text []byte, start, limit int) (next int) {
	columns := len(s.wanted)
	if columns < 2 || s.maxLine < fastPathBytes {
		return start
	}
	lines := text[start:min(limit, start+fastPathBytes)]
	isQuoted := !s.noQuotes && bytes.IndexByte(lines, '"') >= 0
	if isQuoted && s.escape != 0 && bytes.IndexByte(lines, s.escape) >= 0 {
		return start
	}
	s.sawQuotes = s.sawQuotes || isQuoted
	marks := s.findMarks(lines, isQuoted)
	for len(marks) > 1 && lines[marks[len(marks)-1]] != '\n' {
		marks = marks[:len(marks)-1]
	}
	lines = lines[:marks[len(marks)-1]+1]
	rows := bytes.Count(lines, []byte{'\n'})
	if rows == 0 || len(marks) != rows*columns+1 || !s.takeStarts(lines, uint32(start), marks) {
		return start
	}
	quotes := 0 // around fields
	for column, cell := range s.wanted {
		if cell == ignored && !isQuoted {
			continue
		}
		n, ok := s.takeFields(lines, uint32(start), marks, column, isQuoted)
		if !ok {
			return start
		}
		quotes += n
	}
	if isQuoted && quotes != bytes.Count(lines, []byte{'"'}) {
		return start
	}
	s.rows += rows
	return start + len(lines)
}

// takeStarts stores where the rows of lines begin.
func (s *scanner) takeStarts(lines []byte, start uint32, marks []uint16) (ok bool) {
	columns := len(s.wanted)
	for row := s.rows; len(marks) > columns; row++ {
		first, end := marks[0]+1, marks[columns]
		if c := lines[first]; lines[end] != '\n' || c == s.comment || c == content.Mark[0] {
			return false
		}
		if row == len(s.starts) {
			s.grow()
		}
		s.starts[row] = start + uint32(first)
		marks = marks[columns:]
	}
	return true
}

// takeFields stores the fields of a column, each of which is between two marks. It returns the number of quotes around
// them.
func (s *scanner) takeFields(lines []byte, start uint32, marks []uint16, column int, isQuoted bool) (quotes int, ok bool) {
	columns, cell := len(s.wanted), s.wanted[column]
	isLast := column == columns-1
	var spans []span
	if cell >= 0 {
		spans = s.spans[cell][s.rows:]
	}
	if cell >= 0 && !isQuoted && (!isLast || bytes.IndexByte(lines, '\r') < 0) {
		takeWhole(spans[:len(marks)/columns], start, marks[column:], columns)
		return 0, true
	}
	row := 0
	for at := column; at+1 < len(marks); at += columns {
		from, to := marks[at]+1, marks[at+1]
		for isLast && to > from && lines[to-1] == '\r' {
			to--
		}
		if isQuoted && to > from && lines[from] == '"' {
			if to-from == 1 || lines[to-1] != '"' {
				return 0, false
			}
			from, to = from+1, to-1
			quotes += 2
		}
		if cell >= 0 {
			spans[row] = span{start + uint32(from), start + uint32(to)}
			row++
		} else if cell == surplus && from != to {
			return 0, false
		}
	}
	return quotes, true
}

// takeWhole stores fields that reach from one mark to the next. Inlined, its loop would lack registers.
//
//go:noinline
func takeWhole(spans []span, start uint32, marks []uint16, columns int) {
	for row := range spans {
		at := row * columns
		spans[row] = span{start + uint32(marks[at]+1), start + uint32(marks[at+1])}
	}
}

// findMarks returns the offsets of all delimiters and newlines in lines that are not within quotes. They follow an
// offset of -1, as a mark before the first field.
func (s *scanner) findMarks(lines []byte, isQuoted bool) []uint16 {
	if s.marks == nil {
		s.marks = make([]uint16, 1+fastPathBytes+8)
		s.marks[0] = 1<<16 - 1
	}
	n := 1 + storeMarks(s.marks[1:], lines, s.delimiter, isQuoted, &marksIn)
	for n > 1 && int(s.marks[n-1]) >= len(lines) {
		n-- // in the padding
	}
	return s.marks[:n]
}
