package csvio

import (
	"bytes"
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/format/internal/input"
)

// escapeChar returns the character that escapes quotes and itself, or zero if quotes are only doubled.
func (o *options) escapeChar() byte {
	if o.escape == '"' {
		return 0
	}
	return o.escape
}

// unescaped returns a field without its escapes. It returns nil if the option Escape changes nothing in the field.
func (o *options) unescaped(text []byte, f span) []byte {
	escape := o.escapeChar()
	if escape == 0 || f.to&doubled == 0 {
		return nil
	}
	field := text[f.from : f.to&^doubled]
	plain := make([]byte, 0, len(field))
	for i := 0; i < len(field); i++ {
		if c := field[i]; i+1 < len(field) && (c == escape || c == '"') && (field[i+1] == c || field[i+1] == '"') {
			i++
		}
		plain = append(plain, field[i])
	}
	return plain
}

// endsInEscape reports whether a text ends in an odd number of escape characters, so that the next character is escaped.
func endsInEscape(text []byte, escape byte) bool {
	return (len(text)-len(bytes.TrimRight(text, string(rune(escape)))))%2 == 1
}

// evidence says whether a file that is read without the option Escape was written with backslash escapes. A positive value counts the
// records that look so, and that would be read differently with the option.
type evidence int

const (
	// refuted means that a quoted field has a backslash that a writer of escapes would have doubled, as in "C:\dir".
	refuted evidence = -1
	// certain ends the search. One record that parses only with escapes and has two backslashes is enough for it.
	certain evidence = 100
)

// weighEscapes updates the evidence with the records of the last scan, which end at an offset of the text. The text is searched once
// for a backslash, and only if it may have quotes.
func (s *scanner) weighEscapes(text []byte, end int, eof bool) {
	if !s.weighsEscapes || !s.sawQuotes {
		return
	}
	starts := s.starts[:s.rows]
	counted, quotes := 0, 0 // the quotes of the current record up to an offset
	for at := 0; len(starts) > 0 && at < end && s.escapes != refuted && s.escapes != certain; {
		i := bytes.IndexByte(text[at:end], '\\')
		if i < 0 {
			return
		}
		at += i
		for len(starts) > 1 && int(starts[1]) <= at {
			starts = starts[1:]
		}
		start := int(starts[0])
		if counted <= start {
			counted, quotes = min(start, at), 0
		}
		if counted, quotes = at, quotes+bytes.Count(text[counted:at], []byte{'"'}); quotes%2 == 1 {
			s.weighRecord(text, start, eof)
			if starts = starts[1:]; len(starts) > 0 {
				at = int(starts[0])
			}
		} else if i = bytes.IndexByte(text[at:end], '"'); i >= 0 { // backslashes outside of quotes are never escapes
			at += i
		} else {
			return
		}
	}
}

// weighRecord reads the record at start as if backslashes were escapes, and updates the evidence.
func (s *scanner) weighRecord(text []byte, start int, eof bool) {
	l := s.split(text, start, '\\')
	hasEscapes := func(f span) bool { return f.to&doubled != 0 }
	switch {
	case l.end == len(text) && !eof && l.end-start < headroom: // the end of the text has cut off a record of usual length
		s.escapes++
	case l.wrong != "" || l.quotes > 0 || len(l.fields) < s.columns() || !s.fits(text, start, &l),
		slices.ContainsFunc(l.fields, func(f span) bool { return hasEscapes(f) && !isEscaped(text[f.from:f.to&^doubled]) }):
		s.escapes = refuted
	case s.escape == 0:
		for column, f := range l.fields[:s.columns()] {
			// Two backslashes change only their own field, but an escaped quote may end the record elsewhere.
			if hasEscapes(f) && (s.wanted[column] >= 0 || bytes.ContainsRune(f.of(text), '"')) {
				s.escapes++
				break
			}
		}
	}
}

// isEscaped reports whether each quote and each backslash in a quoted field has a backslash before it.
func isEscaped(field []byte) bool {
	for {
		i := bytes.IndexAny(field, `\"`)
		if i < 0 {
			return true
		}
		if field[i] == '"' || i+1 == len(field) || field[i+1] != '\\' && field[i+1] != '"' {
			return false
		}
		field = field[i+2:]
	}
}

// detectEscapes sets the escape character of a file whose first records can only be read with one, and need it undone.
func (r *settings) detectEscapes(h *head, text []byte, eof bool) {
	if !bytes.Contains(text[:min(len(text), input.OverrunBytes)], []byte(`\"`)) {
		return
	}
	if s, _ := r.scanBeginning(h, text, eof); s.sawEscapes && s.escapes > 0 {
		h.escape = '\\'
	}
}

// checkEscapes fails if the current range may have been misread. It waits for the range's end, because a later record
// may refute the evidence of escapes.
func (b *blockReader) checkEscapes() error {
	s := b.scanner
	detected := s.weighsEscapes && s.escape != 0
	doubtful := s.escapes > 0 && !detected || s.escapes == refuted && detected
	seen := doubtful || detected || s.sawEscapes
	s.escapes, s.sawEscapes = 0, false
	switch {
	case seen && b.onEscapes != nil:
		b.onEscapes()
	case doubtful && !b.sample && !s.head.isOwn():
		return fault.WithClass(fault.User, fmt.Errorf(`%s: quoted fields may have backslash escapes, as Spark writes them: `+
			`give Read the option csvio.Escape('\\'), or csvio.Escape('"') if backslashes are plain characters`,
			b.current.in.Path))
	}
	return nil
}
