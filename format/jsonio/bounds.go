package jsonio

import "bytes"

// This file finds where records begin and end without reading them. It rests on two facts. No string contains a newline. And
// of two tokens that follow each other within a value, the first is an opener or the second is a closer. Commas and colons are both.

const spaces = " \t\r\n"

func isOpener(c byte) bool { return c == '{' || c == '[' || c == ',' || c == ':' }
func isCloser(c byte) bool { return c == '}' || c == ']' || c == ',' || c == ':' }
func isSpace(c byte) bool  { return c == ' ' || c == '\t' || c == '\r' || c == '\n' }

// isBorder reports whether a line certainly begins a record, given its first byte and the text before it. A range of a file
// has the records from its first border up to the first border after it. So a task finds its records without knowing what
// form the text before them has. No valid value contains a border, and linesEnd stops at each.
func isBorder(before []byte, first byte) bool {
	token := bytes.TrimRight(before, spaces)
	return len(token) > 0 && before[len(before)-1] == '\n' && !isOpener(token[len(token)-1]) && !isCloser(first) && !isSpace(first)
}

// sequel is what follows a value that is in no array.
type sequel int

const (
	unknown sequel = iota // the window ends too early to tell
	lineEnd
	another // an object or an array
	garbage
)

// sequel returns what follows the value that ends at an offset, after spaces and a comma, and where that is.
func (w *window) sequel(end int) (sequel, int) {
	at := end
	for comma := false; at < w.end; at++ {
		switch c := w.Bytes[at]; {
		case c == '\n':
			return lineEnd, at
		case isSpace(c):
		case c == ',' && !comma:
			comma = true
		case (c == '{' || c == '[') && (w.Bytes[end-1] == '}' || w.Bytes[end-1] == ']'):
			return another, at
		default:
			return garbage, at
		}
	}
	if w.last {
		return lineEnd, at
	}
	return unknown, at
}

// elementEnd returns where the element of an array ends that can't be read, or tooEarly.
func (w *window) elementEnd() int {
	var b brackets
	switch n := b.end(w.rest()); {
	case n >= 0 && w.at+n < w.end:
		return w.at + max(n, 1)
	case w.last:
		return w.end
	}
	return tooEarly
}

// brackets finds the end of a value by its brackets and quotes alone.
type brackets struct {
	depth   int // of arrays and objects around the current byte
	quoted  bool
	escaped bool
}

// end returns where the value ends in a text, or -1 if it continues in the text of the next call. It ends after its last
// bracket, or before a comma or a bracket that is not its own.
func (b *brackets) end(text []byte) int {
	for i, c := range text {
		if b.quoted {
			switch {
			case c == '\n': // no string contains one, so its end is missing
				b.quoted, b.escaped = false, false
			case b.escaped:
				b.escaped = false
			case c == '\\':
				b.escaped = true
			case c == '"':
				b.quoted = false
			}
			continue
		}
		switch c {
		case '"':
			b.quoted = true
		case '{', '[':
			b.depth++
		case '}', ']':
			if b.depth == 0 {
				return i
			}
			if b.depth--; b.depth == 0 {
				return i + 1
			}
		case ',':
			if b.depth == 0 {
				return i
			}
		}
	}
	return -1
}
