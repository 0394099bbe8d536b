package csvio

import (
	"bytes"
	"fmt"
	"slices"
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
	n := len(text)
	for n > 0 && text[n-1] == escape {
		n--
	}
	return (len(text)-n)%2 == 1
}

// evidence says whether a file that is read without the option Escape was written with backslash escapes. A positive value counts the
// records that look so.
type evidence int

const (
	// refuted means that a quoted field has a backslash that a writer of escapes would have doubled, as in "C:\dir".
	refuted evidence = -1
	// certain ends the search. One record that parses only with escapes is enough for it.
	certain evidence = 100
)

// weighEscapes updates the evidence with the records of the last scan, which end at an offset of the text. The text is searched once
// for a backslash, and only if it may have quotes.
func (s *scanner) weighEscapes(text []byte, end int, eof bool) {
	if !s.guessEscapes || !s.sawQuotes {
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
	case slices.ContainsFunc(l.fields, hasEscapes):
		s.escapes++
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

// escapeWarning is for files that seem to have escapes, but are read without the option.
func (o *options) escapeWarning() string {
	return fmt.Sprintf(`csvio.Read: quoted fields of %s seem to have backslash escapes, as Spark writes them, so \\ may stay doubled and \" may end a `+
		`field: give Read the option csvio.Escape('\\'), or csvio.Escape('"') if backslashes are plain characters`, o.patterns[0])
}
