package jsonio

import "bytes"

// run is valid values with commas between them. What follows it tells whether they are records or parts of one.
type run struct {
	kind        runKind
	first, last int  // where the first and the last value end
	end         int  // where that begins which follows them, or where it is wrong
	joined      bool // a value follows in the same line without a comma, as it does within no record
}

type runKind int

const (
	open    runKind = iota // the window ends too early to tell
	sound                  // records
	inner                  // the rest of an array or an object follows
	damaged                // something else follows, or the first value is not valid
)

// follow returns the run that begins at an offset. One of more than most bytes counts as sound.
func (w *window) follow(start, most int) (r run) {
	for at := start; ; at = r.end {
		var err error
		if r.end, err = w.Skip(at); err != nil {
			if w.settled(r.end) {
				r.kind = damaged
			}
			return r
		}
		if r.last = r.end; at == start {
			r.first = r.end
		}
		r.end = w.Space(r.end)
		comma := w.Bytes[r.end] == ','
		if comma {
			r.end = w.Space(r.end + 1)
		}
		switch c := w.Bytes[r.end]; {
		case c == '\n' && !w.last:
		case c == w.Bytes[start] && comma && r.end-start <= most:
			continue
		case c == ']', c == '"' && comma, c == '}' && at == start:
			r.kind = inner
		case c == '\n' || w.spansLines(r.last, r.end) && (!comma || c == w.Bytes[start]):
			r.kind = sound
		case c == w.Bytes[start]:
			r.kind, r.joined = sound, !comma
		default:
			r.kind = damaged
		}
		return r
	}
}

// isTail reports whether the text after a value can only be the rest of an object around it. A stray bracket is not.
func (w *window) isTail(end int) (tail, known bool) {
	at := w.Space(end)
	array := w.Bytes[at] == ']'
	for w.Bytes[at] == ']' {
		at = w.Space(at + 1)
	}
	comma := w.Bytes[at] == ','
	if comma {
		at = w.Space(at + 1)
	}
	c := w.Bytes[at]
	return comma && c == '"' || array && c == '}', c != '\n' || w.last
}

// settled reports whether the window has all of the token at an offset, so that more text can't make it valid.
func (w *window) settled(at int) bool {
	quoted, escaped := w.Bytes[at] == '"', false
	for _, c := range w.Bytes[min(at+1, w.end):w.end] {
		if c == '\n' || c == '"' && !escaped || !quoted && (isOpener(c) || isCloser(c)) {
			return true
		}
		escaped = c == '\\' && !escaped
	}
	return w.last
}

func (w *window) spansLines(from, to int) bool { return bytes.IndexByte(w.Bytes[from:to], '\n') >= 0 }
