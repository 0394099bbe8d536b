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
// form the text before them has. No valid value contains a border, and brokenEnd stops at each.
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

// elementEnd returns where the element of an array ends that can't be read, or -1 if the window ends too early to tell.
func (w *window) elementEnd() int {
	var b brackets
	switch n := b.end(w.rest()); {
	case n >= 0 && w.at+n < w.end:
		return w.at + max(n, 1)
	case w.last:
		return w.end
	}
	return -1
}

// recordEnd is elementEnd for a record that is in no array.
func (w *window) recordEnd() int {
	end, err := w.Skip(w.at) // or where the error is
	if err == nil {
		switch next, _ := w.sequel(end); next {
		case unknown:
			return -1
		case garbage:
			return w.brokenEnd(end)
		}
		return end
	}
	line, _, _ := bytes.Cut(w.rest(), newline)
	var b brackets
	if n := b.end(line); n > 0 {
		if next, _ := w.sequel(w.at + n); next == another {
			return w.at + n
		}
	}
	if !w.last && (end == len(w.Bytes)-1 || bytes.IndexByte(w.Bytes[end:w.end], '\n') < 0) {
		return -1 // it may only be incomplete
	}
	return w.brokenEnd(w.at)
}

var newline = []byte{'\n'}

// brokenEnd is recordEnd for a record that is not valid JSON. It has the line with the offset from, and those after it that
// look like its inside. Brackets can't tell, because one that is missing in JSON Lines would take all later lines with it.
func (w *window) brokenEnd(from int) int {
	end := -1
	flat := false // the inside is not indented
	var prev byte // the last one that is not a space
	for at, lines := from, 0; at < w.end; {
		line, _, whole := bytes.Cut(w.Bytes[at:w.end], newline)
		at += len(line) + 1
		text := bytes.TrimLeft(line, spaces)
		if len(text) == 0 {
			continue
		}
		outer := len(line)-len(text) <= w.indent
		text = bytes.TrimRight(text, spaces)
		switch {
		case lines == 0 || isCloser(text[0]):
		case !isOpener(prev) && (outer || lines == 1):
			return end
		case !outer || flat:
		case prev == '[' && !whole && !w.last:
			return -1
		case text[0] == '"' && w.Bytes[w.at] == '{', prev == '[' && bytes.HasSuffix(text, []byte("},")):
			flat = true
		default:
			return end
		}
		end, prev = at-1, text[len(text)-1]
		lines++
	}
	if w.last {
		return end
	}
	return -1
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
