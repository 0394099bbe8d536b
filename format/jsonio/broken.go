package jsonio

import (
	"bytes"
	"math"
)

// This file finds the end of a record that is in no array and can't be read. Brackets alone can't tell, because one that is
// missing would take all later records with it. So lines and their indentation give the most that the record may be, and it
// ends earlier where a run of sound records begins.

// What the functions of this file return in place of an offset.
const (
	tooEarly  = -1 // the window ends too early to tell
	ambiguous = -2 // sound records can't be told from parts of the broken one
)

const (
	// runBytes is how far a run is followed if other signs already say that it consists of records.
	runBytes = 64 << 10
	// maxPasses limits how often the text of a broken record is parsed, which is once for each level of nesting.
	maxPasses = 100
)

var newline = []byte{'\n'}

// recordEnd returns where the record at the current offset ends.
func (r *reader) recordEnd() int {
	end, err := r.Skip(r.at) // or where the error is
	if err != nil {
		switch {
		case !r.settled(end):
			return tooEarly
		case r.Bytes[r.at] == ']' && r.fresh:
			// Such a line ends an array of an indented record, whose elements were just taken for records.
			if tail, known := r.isTail(r.at); !known {
				return tooEarly
			} else if line, _, _ := bytes.Cut(r.rest(), newline); tail && len(bytes.TrimRight(line, spaces+",")) == 1 {
				return ambiguous
			}
		}
		return r.brokenEnd(r.at, end)
	}
	next, at := r.sequel(end)
	switch {
	case next == unknown:
		return tooEarly
	case r.Bytes[r.at] != r.opener && r.Bytes[r.at] != '{' && (next != lineEnd || r.Bytes[r.at] == '"' && !r.scalar):
		return r.brokenEnd(r.at, r.at)
	case next == lineEnd, next == another && !r.mayBeElement(end, at):
		return end
	}
	return r.followedEnd(end, next, at)
}

// mayBeElement reports whether a value that another follows may be an element in a line that has lost its beginning.
func (w *window) mayBeElement(end, next int) bool {
	return w.fresh && bytes.IndexByte(w.Bytes[end:next], ',') >= 0
}

// followedEnd is recordEnd for a valid value that ends at end, and whose line goes on at an offset.
func (r *reader) followedEnd(end int, next sequel, at int) int {
	from := end
	if next == another {
		line, _, _ := bytes.Cut(r.Bytes[r.at:min(r.at+runBytes, r.end)], newline) // what follows it does not matter
		run := r.follow(r.at, len(line))
		if run.kind == open {
			return tooEarly
		} else if run.kind != inner || r.spansLines(r.at, run.last) {
			return end
		}
		from = run.last
	}
	tail, known := r.isTail(from)
	switch {
	case !known:
		return tooEarly
	case !tail && (next == another || !r.fresh || r.spansLines(r.at, end)):
		return end
	case !r.fresh:
		return ambiguous
	}
	rest := r.brokenEnd(from, from)
	switch {
	case rest < 0:
		return rest
	case r.Bytes[rest] != '\n' && tail:
		return ambiguous
	case r.Bytes[rest] != '\n', !tail && r.isStray(at, rest):
		return end
	}
	return rest
}

// isStray reports whether a part of a line begins with one byte, or with zeros, and goes on with a record.
func (r *reader) isStray(from, to int) bool {
	rest := bytes.TrimLeft(r.Bytes[from+1:to], spaces+"\x00")
	return len(rest) > 0 && rest[0] == r.opener
}

// brokenEnd is recordEnd for a record that has the line with the offset from, and is valid up to the offset bad.
func (r *reader) brokenEnd(from, bad int) int {
	for search := max(from, r.at+1); ; {
		end, known := r.linesEnd(from)
		if at, found := r.nextRecord(search, broken{bad: bad, end: end, known: known}); found {
			return at
		} else if !known {
			return tooEarly
		}
		if from = r.continuation(end); from < 0 {
			return from
		} else if from == end {
			return end
		}
		search = from
	}
}

// continuation returns where a broken record that is not indented goes on after the line that ends at end, or else end.
func (r *reader) continuation(end int) int {
	if end >= r.end {
		return end
	}
	at := r.Space(end)
	switch c := r.Bytes[at]; {
	case c == '{':
		switch run := r.follow(at, runBytes); {
		case run.kind == open:
			return tooEarly
		case run.kind != inner || !r.spansLines(at, run.end):
		case r.form.whole:
			return run.end
		default:
			return ambiguous // another task may begin here
		}
	case r.form.whole && c != '\n' && c != '[' && (c == '"' || r.Bytes[r.at] == '{'):
		if r.isIndented(end) || !bytes.HasSuffix(bytes.TrimRight(r.Bytes[r.at:end], spaces), []byte("}")) {
			return at
		}
	}
	return end
}

// broken is what is known of the broken record at the current offset.
type broken struct {
	bad    int  // it is valid up to here
	end    int  // of its lines
	known  bool // see linesEnd
	closed int  // where its brackets are balanced, or less than its beginning
}

// nextRecord looks for the first record that begins at an offset or after it, within the lines of a broken one.
func (r *reader) nextRecord(from int, b broken) (at int, found bool) {
	b.closed = r.at + new(brackets).end(r.Bytes[r.at:b.end])
	for parsed, reach := 0, 0; from < b.end; {
		n := bytes.IndexByte(r.Bytes[from:b.end], r.opener)
		if n < 0 {
			break
		}
		at, from = from+n, from+n+1
		before := bytes.TrimRight(r.Bytes[r.at:at], spaces+",")
		most := math.MaxInt
		if r.at+len(before) == b.closed {
			most = runBytes
		}
		if b.known {
			most = min(most, b.end-at)
		}
		run := r.follow(at, most)
		parsed, reach = parsed+run.end-at, max(reach, run.end-r.at)
		afterRecord := bytes.HasSuffix(before, []byte{r.opener + 2}) // as in jsontext
		switch {
		case run.kind == open:
			return tooEarly, true
		case parsed > maxPasses*max(reach, runBytes):
			return ambiguous, true
		case run.kind == inner:
			from = run.end
		case run.kind == damaged: // two broken records in a row, if the second begins as an object does
			if afterRecord && at >= max(b.bad, b.closed) && r.Bytes[r.at] == '{' && r.hasKey(at) && !r.isIndented(at) {
				return at, true
			}
		case run.joined && run.first <= b.bad && at < b.closed: // elements without commas
			from = b.closed - 1
		case r.isInside(at, run, b, afterRecord):
			from = run.last
		case run.first <= b.bad && !b.known && b.closed < r.at:
			return tooEarly, true
		case run.first <= b.bad, // the broken record was cut off before this value, or after it
			!afterRecord && r.Bytes[r.at] != r.opener && r.fresh && len(before) > 1 && !r.spansLines(r.at, at): // records after text, or a log's message
			// Among JSON Lines, a line that begins with other text is one failed record, whatever it quotes.
			return ambiguous, r.Bytes[r.at] == r.opener || r.form.whole || !r.fresh || b.known && r.spansLines(r.at, b.end)
		default:
			return at, true
		}
	}
	return 0, false
}

// isInside reports whether a sound run at an offset is a part of the broken record all the same.
func (r *reader) isInside(at int, run run, b broken, afterRecord bool) bool {
	firstLine := r.fresh && !r.spansLines(r.at, at)
	switch {
	case r.isIndented(min(run.last, b.end)):
		return true
	case run.first <= b.bad: // it was parsed as one of its values
		isLine := r.fresh && !r.spansLines(r.at, b.end) && !run.joined && min(run.last, b.end) <= b.bad
		return at < b.closed || run.first == run.last && r.isNested(at, run.first) || isLine
	case afterRecord || !firstLine:
		return false
	}
	next, _ := r.sequel(run.first)
	return next == lineEnd && (r.Bytes[r.at] != r.opener || !r.spansLines(at, run.first))
}

// isIndented reports whether an offset is in a later line than the current one, which is indented further.
func (w *window) isIndented(at int) bool { return w.indentAt(at) > w.indent }

// isNested reports whether the members of a value are indented further than those of the record at the current offset.
func (w *window) isNested(from, to int) bool {
	members := func(at int) int { return w.indentAt(w.Space(at + bytes.IndexByte(w.Bytes[at:], '\n'))) }
	return w.spansLines(from, to) && members(from) > members(w.at)
}

// indentAt returns the indentation of the line with an offset.
func (w *window) indentAt(at int) int {
	n := bytes.LastIndexByte(w.Bytes[w.at:at], '\n')
	if n < 0 {
		return w.indent
	}
	line := w.Bytes[w.at+n+1 : at]
	return len(line) - len(bytes.TrimLeft(line, spaces))
}

func (w *window) hasKey(object int) bool {
	_, _, err := w.Key(w.Space(object + 1))
	return err == nil
}

// linesEnd returns the end of the line with the offset from, and of those after it that look like the inside of the record at
// the current offset. If known is false, more of them may follow the window.
func (w *window) linesEnd(from int) (end int, known bool) {
	flat := false // the inside is not indented
	var prev byte // the last one that is not a space
	end = from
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
		case !isOpener(prev) && (outer || lines == 1 && text[0] != '"'):
			return end, true
		case !outer || flat:
		case prev == '[' && !whole && !w.last:
			return end, false
		case text[0] == '"' && w.Bytes[w.at] == '{', prev == '[' && bytes.HasSuffix(text, []byte("},")):
			flat = true
		default:
			return end, true
		}
		end, prev = at-1, text[len(text)-1]
		lines++
	}
	return end, w.last
}
