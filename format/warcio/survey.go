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
	"fletch/internal/base/files/content"
)

// survey makes the outline of a file that has a malformed record. It reads lines, and trusts no length.
type survey struct {
	outline outline
	in      *scanner
	hold    *input.Hold // the memory of the outline

	pos    int64
	blank  int64 // the bytes before pos that may separate records
	breaks int   // the newlines among them, except those that end headers

	open    []mark // the first and the last version line since the last empty line
	headers []byte // from the first of them on

	unaligned bool // a gzip member begins within a record, so the members say nothing about records
}

// run reads the scanner's file from its beginning, up to a limit.
func (s *survey) run(limit int64) error {
	s.pos, s.blank = s.in.offset(), s.in.offset()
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
	if s.unaligned {
		for i := range s.outline {
			s.outline[i].member = false
		}
	}
	last.member, last.headed = true, true
	s.outline = append(s.outline, last)
	return nil
}

// maxVersionBytes limits a line such as WARC/1.1, together with an interrupted one before it.
const maxVersionBytes = 20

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
	s.pass(line)
	empty := len(bytes.TrimRight(line, "\r\n")) == 0
	if len(s.open) > 0 && (empty || len(s.headers) > maxHeaderBytes) {
		s.endHeaders()
	}
}

var versionAtEnd = regexp.MustCompile(`WARC/\d\.\d+\r*\n$`)

// versionIn returns where a record may begin in a line, or -1. After a crash, a crawler may append one anywhere.
func versionIn(line []byte) int {
	tail := max(len(line)-maxVersionBytes, 0)
	if at := bytes.Index(line[tail:], []byte(content.WARC)); at >= 0 && versionAtEnd.Match(line[tail:]) {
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
	m := mark{start: s.pos, end: unknown, blank: s.blank}
	for in := s.in; len(in.members) > 0 && in.members[0] <= s.pos; in.members = in.members[1:] {
		m.member = in.members[0] >= s.pos-s.blank
		s.unaligned = s.unaligned || !m.member
	}
	return m
}

// endHeaders adds the open marks to the outline.
func (s *survey) endHeaders() {
	for _, m := range s.open {
		var r Record
		headers := s.headers[m.start-s.open[0].start:]
		if length, err := r.parseHeaders(string(headers)); err == nil && len(headers) <= maxHeaderBytes {
			m.end = s.pos + length
		}
		m.headed = r.Type != "" || r.ID != ""
		s.outline = append(s.outline, m)
	}
	s.open, s.headers, s.breaks = s.open[:0], s.headers[:0], 0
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
