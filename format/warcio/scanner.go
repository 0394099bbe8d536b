package warcio

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"fletch/fault"
	"fletch/format/internal/lines"
	"fletch/internal/base/files/content"
	"fletch/internal/base/plan"
)

// maxHeaderBytes limits the headers of one record.
const maxHeaderBytes = 1 << 20

// separator follows each record, according to the standard.
const separator = "\r\n\r\n"

// blanks may separate records, because programs also write more line ends, fewer, or padding.
const blanks = "\r\n \x00"

// scanner finds the records in the chunks of a split's files. Calls of header and content alternate.
type scanner struct {
	files  []plan.FileRange
	begun  int // how many of them
	chunks *lines.Reader
	alive  func()
	chunk  lines.Block
	text   []byte // what is left of chunk
	err    error  // that has ended the chunks
	bytes  int64  // of all chunks so far
	lines  []byte // the buffer for headers

	members   []int64 // where the next gzip members begin in the text; only during a survey
	surveyed  bool    // the file has had its survey
	malformed []span  // what that has found, from the current record on

	record Record // the current one, without Content and File
	length int64  // of its content
	gap    int64  // between its content and the next record

	previousGap int64 // zero at the first record of a file
}

// nextFile begins the next file, or returns io.EOF.
func (s *scanner) nextFile() error {
	if !s.chunk.Last { // it has grown since it was listed
		if err := s.chunks.SkipFile(); err != nil {
			return err
		}
	}
	s.begun, s.surveyed, s.malformed, s.gap = s.begun+1, false, nil, 0
	return s.beginFile()
}

func (s *scanner) beginFile() error {
	s.text, s.chunk.Last, s.members = nil, false, []int64{0}
	s.skipBlank()
	return s.err
}

// more reports whether the file has more text, and reads a chunk if necessary.
func (s *scanner) more() bool {
	for len(s.text) == 0 && !s.chunk.Last && s.err == nil {
		var next lines.Block
		if next, s.err = s.chunks.Next(); s.err == nil {
			s.chunk, s.text, s.bytes = next, next.Text, s.bytes+int64(len(next.Text))
			s.members = append(s.members, next.MemberEnds...)
			s.alive()
		}
	}
	return len(s.text) > 0
}

// skipBlank skips what separates records.
func (s *scanner) skipBlank() {
	for s.more() {
		if s.text = bytes.TrimLeft(s.text, blanks); len(s.text) > 0 {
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
	return beginsRecord(s.text)
}

func beginsRecord(text []byte) bool {
	return mayBegin(string(text[:min(len(text), len(content.WARC))]), content.WARC)
}

// header reads the headers of the next record, up to a limit on their size.
func (s *scanner) header(maxBytes int) (err error) {
	s.record, s.lines = Record{Offset: s.offset()}, s.lines[:0]
	if !s.atRecord() { // content has checked all records but the first
		return fault.WithClass(fault.User, fmt.Errorf("%s is not a WARC file, because it begins with %.20q: name only WARC, WET and WAT files", s.chunk.In.Path, s.text))
	}
	for start := 0; s.more(); { // of the last line
		line, rest, complete := bytes.Cut(s.text, []byte("\n"))
		if len(s.lines)+len(line) > maxBytes {
			return malformedError("the headers of the record do not end")
		}
		if s.lines, s.text = append(s.lines, line...), rest; !complete {
			continue
		}
		if len(bytes.TrimRight(s.lines[start:], "\r")) == 0 {
			s.length, err = s.record.parseHeaders(string(s.lines[:start]))
			return err
		}
		s.lines = append(s.lines, '\n')
		start = len(s.lines)
	}
	return cmp.Or(s.err, error(errCut))
}

// content copies as much of the record's content as fits into dst, and advances to the next record. Reaching that one confirms the
// length, and the checksum if the record was compressed on its own.
func (s *scanner) content(dst []byte) error {
	for left := s.length; left > 0; {
		if !s.more() {
			return cmp.Or(s.err, error(errCut))
		}
		n := min(left, int64(len(s.text)))
		dst, s.text, left = dst[copy(dst, s.text[:n]):], s.text[n:], left-n
	}
	end := s.offset()
	if s.skipBlank(); !s.atRecord() {
		return errLength
	}
	s.previousGap, s.gap = s.gap, s.offset()-end
	if errors.Is(s.err, io.ErrUnexpectedEOF) { // the record is whole, and header returns the error
		return nil
	}
	return s.err
}

// rewind returns to the beginning of the file, and turns the tracking of gzip members on or off.
func (s *scanner) rewind(members bool) error {
	if err := s.chunks.Close(); err != nil {
		return err
	}
	config := s.chunks.Config
	config.Members = members
	s.chunks, s.err = lines.NewReader(s.files[s.begun-1:], config), nil
	s.bytes -= s.chunk.Start + int64(len(s.chunk.Text))
	return s.beginFile()
}

// skipTo advances to an offset, or to the end of the text.
func (s *scanner) skipTo(offset int64) {
	for s.more() && s.offset() < offset {
		s.text = s.text[min(offset-s.offset(), int64(len(s.text))):]
	}
}

// Read returns the rest of the file's text. An error that ends it is left in s.err.
func (s *scanner) Read(p []byte) (int, error) {
	if !s.more() {
		return 0, io.EOF
	}
	n := copy(p, s.text)
	s.text = s.text[n:]
	return n, nil
}
