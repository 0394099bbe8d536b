package warcio

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/internal/input"
	"fletch/format/internal/lines"
	"fletch/storage/content"
)

// maxHeaderBytes limits the headers of one record.
const maxHeaderBytes = 1 << 20

// scanner finds the records in the chunks of a split's files. Calls of header and content alternate.
type scanner struct {
	chunks *lines.Reader
	alive  func()
	chunk  lines.Block
	text   []byte // what is left of chunk
	err    error  // that has ended the chunks
	bytes  int64  // of all chunks so far
	lines  []byte // the buffer for headers

	record Record // the current one, without Content and File
	length int64  // of its content
}

// nextFile begins the next file, or returns io.EOF.
func (s *scanner) nextFile() error {
	if !s.chunk.Last { // it has grown since it was listed
		if err := s.chunks.SkipFile(); err != nil {
			return err
		}
	}
	s.text, s.chunk.Last = nil, false
	s.skipBlank()
	return s.err
}

// more reports whether the file has more text, and reads a chunk if necessary.
func (s *scanner) more() bool {
	for len(s.text) == 0 && !s.chunk.Last && s.err == nil {
		var next lines.Block
		if next, s.err = s.chunks.Next(); s.err == nil {
			s.chunk, s.text, s.bytes = next, next.Text, s.bytes+int64(len(next.Text))
			s.alive()
		}
	}
	return len(s.text) > 0
}

// skipBlank skips what separates records. The standard demands two CRLF, but programs also write more, fewer, or padding.
func (s *scanner) skipBlank() {
	for s.more() {
		if s.text = bytes.TrimLeft(s.text, "\r\n \x00"); len(s.text) > 0 {
			return
		}
	}
}

func (s *scanner) offset() int64 { return s.chunk.Start + int64(len(s.chunk.Text)-len(s.text)) }

// ended reports whether all records of the file have been read.
func (s *scanner) ended() bool {
	return s.err == nil && (len(s.text) == 0 || s.offset() >= s.chunk.Range.To)
}

// atRecord reports whether the text begins like a record, as far as there is any.
func (s *scanner) atRecord() bool {
	for len(s.text) < len(content.WARC) {
		start := slices.Clip(s.text)
		if s.text = nil; !s.more() {
			s.text = start
			break
		}
		s.text = append(start, s.text...)
	}
	return strings.HasPrefix(content.WARC, string(s.text[:min(len(s.text), len(content.WARC))])) //nolint:gocritic // the text may end within the magic
}

// header reads the headers of the next record.
func (s *scanner) header() error {
	s.record, s.lines = Record{Offset: s.offset()}, s.lines[:0]
	if !s.atRecord() { // content has checked all records but the first
		return fault.WithClass(fault.User, fmt.Errorf("%s is not a WARC file, because it begins with %.20q: name only WARC, WET and WAT files", s.chunk.In.Path, s.text))
	}
	for start := 0; s.more(); { // of the last line
		line, rest, complete := bytes.Cut(s.text, []byte("\n"))
		if len(s.lines)+len(line) > maxHeaderBytes {
			return s.damaged("the headers of the record do not end: write the file again")
		}
		if s.lines, s.text = append(s.lines, line...), rest; !complete {
			continue
		}
		if len(bytes.TrimRight(s.lines[start:], "\r")) == 0 {
			return s.parse(string(s.lines[:start]))
		}
		s.lines = append(s.lines, '\n')
		start = len(s.lines)
	}
	return s.truncated()
}

// parse fills the record from the lines before its content.
func (s *scanner) parse(text string) error {
	_, text, _ = strings.Cut(text, "\n") // all versions have the same syntax
	r, length := &s.record, ""
	r.Header = Header(text)
	for name, value := range r.Header.All() {
		switch {
		case sameName(name, "WARC-Type") && r.Type != "", sameName(name, "Content-Length") && length != "" && length != value:
			// A crawler was interrupted within the headers, and has appended another record.
			return s.damaged("the record has " + name + " twice: write the file again")
		case sameName(name, "WARC-Type"):
			r.Type = strings.ToLower(value)
		case sameName(name, "WARC-Target-URI"):
			if r.URL = value; strings.HasPrefix(value, "<") {
				r.URL = strings.TrimSuffix(value[1:], ">")
			}
		case sameName(name, "WARC-Date"):
			r.Date = parseDate(value)
		case sameName(name, "WARC-Record-ID"):
			r.ID = value
		case sameName(name, "Content-Type"):
			r.ContentType = value
		case sameName(name, "Content-Length"):
			length = value
		}
	}
	n, err := strconv.ParseUint(length, 10, 62)
	if s.length = int64(n); err != nil || r.Type == "" {
		return s.damaged("the record lacks WARC-Type or a valid Content-Length: write the file again")
	}
	return nil
}

// content copies as much of the record's content as fits into dst, and advances to the next record. Reaching that one confirms the
// length, and the checksum if the record was compressed on its own.
func (s *scanner) content(dst []byte) error {
	for left := s.length; left > 0; {
		if !s.more() {
			return s.truncated()
		}
		n := min(left, int64(len(s.text)))
		dst, s.text, left = dst[copy(dst, s.text[:n]):], s.text[n:], left-n
	}
	if s.skipBlank(); !s.atRecord() {
		return s.damaged("the record does not end where its Content-Length says, as after a change of the line ends: copy or write the file again")
	}
	if errors.Is(s.err, io.ErrUnexpectedEOF) { // the record is whole, and header returns the error
		return nil
	}
	return s.err
}

// truncated returns why the text has ended within a record.
func (s *scanner) truncated() error {
	if s.err != nil {
		return s.err
	}
	return s.damaged("the file ends within the record: copy or write it again")
}

// damaged returns the error for a file in which the current record and the later ones can't be found.
func (s *scanner) damaged(why string) error {
	path, at := s.chunk.In.Path, s.record.Offset
	return engine.Damaged(path, at, fmt.Errorf("%s: %s", input.Position(path, at), why))
}
