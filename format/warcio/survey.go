package warcio

import (
	"bufio"
	"bytes"
	"io"
	"regexp"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/format/internal/input"
	"fletch/storage/content"
)

// survey makes the outline of a file that has a malformed record. It reads lines, and trusts no length.
type survey struct {
	outline outline
	in      *scanner
	hold    *input.Hold // the memory of the outline

	pos    int64
	blank  int64 // the bytes before pos that may separate records
	breaks int   // the newlines among them

	open    []mark // the first and the last version line since the last empty line
	headers []byte // from the first of them on
	inHTTP  bool   // pos is within the HTTP headers of the last record
	payload int64  // where the content of the last record begins, or its HTTP body
}

// run reads the scanner's file from its beginning, up to a limit.
func (s *survey) run(limit int64) error {
	s.pos, s.payload = s.in.offset(), -1
	lines := bufio.NewScanner(io.LimitReader(s.in, limit))
	lines.Split(splitLines)
	for lines.Scan() {
		s.addLine(lines.Bytes())
		if err := s.reserve(); err != nil {
			return err
		}
	}
	if err := s.in.err; err != nil && exec.DamageOf(err) == nil { // the reader reports damage when it gets there
		return err
	}
	if len(s.open) > 0 { // the file ends within these headers
		s.open[0].end, s.open[0].headed = s.pos+1, true
		s.outline = append(s.outline, s.open[0])
	}
	last := s.mark()
	last.member, last.headed = true, true
	s.outline = append(s.outline, last)
	return nil
}

// maxVersionBytes limits a line such as WARC/1.1.
const maxVersionBytes = 16

// splitLines returns lines with their ends. It divides long ones, but not within a version at their end.
func splitLines(text []byte, eof bool) (n int, line []byte, _ error) {
	switch n = bytes.IndexByte(text, '\n') + 1; {
	case n > 0:
	case eof && len(text) > 0:
		n = len(text)
	case len(text) == bufio.MaxScanTokenSize:
		n = len(text) - maxVersionBytes
	default:
		return 0, nil, nil
	}
	return n, text[:n], nil
}

func (s *survey) addLine(line []byte) {
	if at := versionIn(line); at >= 0 {
		s.pass(line[:at])
		s.open, line = append(s.open[:min(len(s.open), 1)], s.mark()), line[at:]
	}
	first := s.pos == s.payload
	s.pass(line)
	empty := len(bytes.TrimRight(line, "\r\n")) == 0
	switch {
	case len(s.open) > 0:
		if empty || len(s.headers) > maxHeaderBytes {
			s.endHeaders(len(line))
		}
	case first && bytes.HasPrefix(line, []byte("HTTP/")):
		s.inHTTP = true
	case empty && s.inHTTP:
		s.inHTTP, s.payload = false, s.pos
	case empty && len(s.outline) > 0:
		last := &s.outline[len(s.outline)-1]
		last.terminated = last.terminated || s.pos == last.end+last.separator && s.blank >= last.separator
	}
}

var versionAtEnd = regexp.MustCompile(`WARC/\d\.\d+\r*\n$`)

// versionIn returns where a record may begin in a line, or -1. After a crash, a crawler may append one anywhere.
func versionIn(line []byte) int {
	tail := max(len(line)-maxVersionBytes, 0)
	if at := bytes.LastIndex(line[tail:], []byte(content.WARC)); at >= 0 && versionAtEnd.Match(line[tail:]) {
		return tail + at
	}
	if beginsRecord(line) {
		return 0
	}
	return -1
}

// pass advances over a part of a line.
func (s *survey) pass(text []byte) {
	if len(s.open) > 0 {
		s.headers = append(s.headers, text...)
	}
	filled := len(bytes.TrimRight(text, blanks))
	if filled > 0 {
		s.blank, s.breaks = 0, 0
	}
	if bytes.HasSuffix(text, []byte("\n")) {
		s.breaks++
	}
	s.pos += int64(len(text))
	s.blank += int64(len(text) - filled)
}

// mark returns a mark for the current position.
func (s *survey) mark() mark {
	inPayload := s.pos == s.payload
	return mark{
		start: s.pos, end: unknown, blank: s.blank, breaks: s.breaks,
		inHeaders: len(s.open) > 0, inPayload: inPayload, member: s.in.passMembers(s.pos) && !inPayload,
	}
}

// endHeaders adds the open marks to the outline. The second counts only if the headers of the first are not valid.
func (s *survey) endHeaders(newlineBytes int) {
	for _, m := range s.open {
		var r Record
		length, err := r.parseHeaders(string(s.headers[m.start-s.open[0].start:]))
		m.headed, m.separator = r.Type != "" || r.ID != "", 2*int64(newlineBytes)
		if m.headed {
			s.inHTTP, s.payload = false, s.pos
		}
		if err == nil && len(s.headers) <= maxHeaderBytes {
			m.length, m.end = length, s.pos+length
		}
		if s.outline = append(s.outline, m); m.end != unknown {
			break
		}
	}
	s.open, s.headers = s.open[:0], s.headers[:0]
}

// reserve makes room for the two marks that a line may add.
func (s *survey) reserve() error {
	if cap(s.outline)-len(s.outline) >= 2 {
		return nil
	}
	more := len(s.outline)/2 + 16
	missing := s.hold.Grow((2*len(s.outline) + more) * int(unsafe.Sizeof(mark{}))) // with the old copy
	if err := s.hold.Await(missing, s.in.chunk.In.Path+": to find the records after a malformed one"); err != nil {
		return err
	}
	s.outline = slices.Grow(s.outline, more)
	return nil
}
