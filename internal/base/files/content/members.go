package content

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"errors"
	"io"
	"unicode/utf8"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zlib"
)

// members reads the members of a compressed file as one text. What follows the last member is padding, or was left by a
// program that overwrote a longer file. Like gunzip and bunzip2, members ignores it. But if another member follows
// after that, the part in between is damaged and its records would be lost, so this is an error. So are lines of text.
type members struct {
	buf    *bufio.Reader // the part of the file that plain has not read
	plain  io.Reader
	begins func(head []byte) bool // whether a member begins with head
	next   func() error           // makes plain read the next member; nil: plain does so by itself
	onEnd  func(n int)            // is called if a member ends after n bytes of the current Read; may be nil
	err    error                  // the error that ended Read
}

// memberHeadBytes is how many bytes it takes to recognise a member.
const memberHeadBytes = 10

func openGzip(r *bufio.Reader, onEnd func(n int)) (io.Reader, error) {
	z, err := gzip.NewReader(r)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return nil, err
	}
	z.Multistream(false)
	m := &members{buf: r, plain: z, begins: IsGzip, onEnd: onEnd}
	m.next = func() error {
		err := z.Reset(r)
		z.Multistream(false)
		return err
	}
	return m, nil
}

func openZlib(r *bufio.Reader, onEnd func(n int)) (io.Reader, error) {
	z, err := zlib.NewReader(r)
	if err != nil {
		return nil, err
	}
	next := func() error { return z.(zlib.Resetter).Reset(r, nil) } //nolint:forcetypeassert // as the package says
	return &members{buf: r, plain: z, begins: beginsZlib, next: next, onEnd: onEnd}, nil
}

func (m *members) Read(p []byte) (n int, err error) {
	for n == 0 && m.err == nil {
		if n, err = m.plain.Read(p); m.memberEnded(err) {
			if m.onEnd != nil {
				m.onEnd(n)
			}
			err = m.nextMember()
		}
		m.err = err
	}
	return n, m.err
}

// memberEnded reports whether an error means that a member was read to its end and its checksum was correct.
func (m *members) memberEnded(err error) bool {
	return err == io.EOF || err == bzip2.StructuralError("bad magic value in continuation file") //nolint:errorlint // neither is wrapped
}

// nextMember begins the next member. It returns io.EOF if there is none.
func (m *members) nextMember() error {
	head, err := m.buf.Peek(memberHeadBytes)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if m.next == nil || !m.begins(head) {
		if m.next != nil && (string(head) == "\x1f" || string(head) == "\x1f\x8b") { // the file ends within gzip's magic number
			return io.ErrUnexpectedEOF
		}
		if m.next != nil && wasGzip(head) {
			return errMemberLost
		}
		if m.continuesAsText() {
			return errors.New("lines of text follow the compressed data: compress them too, or move them to another file")
		}
		return m.skipRest()
	}
	if err := m.next(); errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	} else if err != nil {
		return err
	}
	return nil
}

var errMemberLost = errors.New("more compressed data follows after a damaged part")

// continuesAsText reports whether the remainder of the file begins with two lines. One may be a trailer.
func (m *members) continuesAsText() bool {
	rest, _ := m.buf.Peek(m.buf.Size()) //nolint:errcheck // skipRest meets the error again
	lines := bytes.SplitN(bytes.TrimLeft(rest, "\x00\r\n"), []byte("\n"), 3)
	return len(lines) == 3 && len(lines[1]) > 0 && utf8.Valid(lines[0]) && utf8.Valid(lines[1])
}

// skipRest reads the remainder of the file, which should not contain a member, and returns io.EOF.
func (m *members) skipRest() error {
	for {
		head, err := m.buf.Peek(m.buf.Size())
		for i := range head {
			if i+memberHeadBytes <= len(head) && m.begins(head[i:]) {
				return errMemberLost
			}
		}
		if err != nil {
			return err
		}
		if _, err := m.buf.Discard(len(head) - memberHeadBytes + 1); err != nil {
			return err
		}
	}
}
