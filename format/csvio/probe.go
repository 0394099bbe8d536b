package csvio

import (
	"bytes"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/internal/driver/probe"
)

// Open implements probe.Format. The options must include Delimiter.
func (o *options) Open(r *probe.Request) (engine.Reader, error) {
	l, err := layoutOf(r.Schema)
	if err != nil {
		return nil, err
	}
	own := *o
	own.patterns = []string{""} // so the file may be empty, like one among others
	return newReader(r.Files(), r.Schema, l, settings{
		options: &own, ctx: r.Context, maxLine: probe.MaxLine, memory: r,
		start: probe.Lazily[chunk], do: r.Do, alive: r.Alive, reject: r.Reject, onEscapes: func() { r.Escapes = true },
	}), o.Err
}

// Rows returns up to n records of a file that begins with head, and ends with it if eof is set. Blank lines are none.
func (o *options) Rows(head []byte, eof bool, n int) (rows []probe.Row) {
	text := slices.Clone(head) // the scanner rewrites escaped quotes
	s := newScanner(&settings{options: o, maxLine: maxLineLimit}, 0)
	at, _ := s.skip(text, o.skipLines, true)
	for counted, line := 0, 0; len(rows) < n; {
		if at, _ = s.skipComments(text, min(at, len(text)), true); at == len(text) {
			break
		}
		l, complete := s.parseAnyWidth(text, at, eof)
		if !complete && (l.wrong == "" || len(rows) == 0) {
			break
		}
		line, counted = line+bytes.Count(text[counted:at], []byte{'\n'}), at
		row := probe.Row{Line: line}
		if l.wrong == "" {
			row.Fields = o.namesOf(text, l, false)
		} else { // such a record ends with its first line
			first, _, _ := bytes.Cut(text[at:], []byte{'\n'})
			l.end = at + len(first)
		}
		if row.End = line + 1 + bytes.Count(text[at:l.end], []byte{'\n'}); !isBlank(text[at:l.end]) {
			rows = append(rows, row)
		}
		at = l.end + 1
	}
	return rows
}

// Parses reports whether all values fit a field.
func (o *options) Parses(f arrow.Field, values []string) bool {
	decode := newDecoder(f, o)
	for some := range slices.Chunk(values, 256) { // most types are ruled out by the first values
		all := fields{absent: func(int) bool { return false }}
		for _, v := range some {
			all.spans = append(all.spans, span{uint32(len(all.text)), uint32(len(all.text) + len(v))})
			all.text = append(append(all.text, v...), '\n')
		}
		all.text = pad(slices.Grow(all.text, padding))
		if _, wrong := decode(all); wrong != nil {
			return false
		}
	}
	return true
}
