package transfer

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"fletch/shuffle"
)

const (
	// sendfileBytes is the length from which a section goes from the file to the socket within the kernel. Shorter sections are collected,
	// because each such call costs several system calls.
	sendfileBytes = 64 << 10
	// collectBytes is how much is collected for one write.
	collectBytes = 256 << 10
	// writeBytes have to be sent within writeTimeout.
	writeBytes   = 8 << 20
	writeTimeout = 30 * time.Second
)

// sender sends parts of blocks as the body of one response.
type sender struct {
	w       io.Writer
	control *http.ResponseController
	buffer  []byte        // collected and not sent yet
	reads   shuffle.Reads // that fill the buffer
	failed  *shuffle.File // may be the cause of the error that was returned
}

var buffers = sync.Pool{New: func() any { b := make([]byte, 0, collectBytes); return &b }}

// send sends the bytes of the selection from offset to end-1. If that fails at a file, it checks the file's blocks. If this machine can't
// read them, the output is lost. Otherwise readers would keep asking for it as long as for one of an unreachable worker.
func (s selection) send(ctx context.Context, w http.ResponseWriter, body io.Writer, offset, end int64) error {
	buffer := buffers.Get().(*[]byte)
	defer buffers.Put(buffer)
	out := sender{w: body, control: http.NewResponseController(w), buffer: (*buffer)[:0]}
	err := out.blocks(s, offset, end)
	for _, b := range s {
		if b.File() == out.failed {
			err = errors.Join(err, b.Verify(ctx))
		}
	}
	return err
}

func (s *sender) blocks(blocks selection, offset, end int64) error {
	start := int64(0) // of the block
	for _, b := range blocks {
		if from, to := max(offset-start, 0), min(end-start, b.Length()); from < to {
			if err := s.block(b, from, to); err != nil {
				return err
			}
		}
		start += b.Length()
	}
	return s.flush()
}

// block sends the bytes of b from lo to hi-1.
func (s *sender) block(b *shuffle.Block, lo, hi int64) error {
	header := int64(len(b.Header))
	if lo < header {
		if err := s.collect(b.Header[lo:min(hi, header)]); err != nil {
			return err
		}
	}
	for _, section := range b.Sections(lo-header, hi-header) {
		send := s.long
		if section.Length < sendfileBytes {
			send = s.short
		}
		if err := send(b.File(), section); err != nil {
			return err
		}
	}
	return nil
}

// collect adds bytes to the buffer. There may be more of them than the buffer has room for.
func (s *sender) collect(b []byte) error {
	if len(s.buffer)+len(b) > cap(s.buffer) {
		if err := s.flush(); err != nil {
			return err
		}
	}
	if len(b) > cap(s.buffer) {
		return s.timed(func() error { _, err := s.w.Write(b); return err })
	}
	s.buffer = append(s.buffer, b...)
	return nil
}

// short adds a section to the buffer, which has room for one or more.
func (s *sender) short(f *shuffle.File, section shuffle.Section) error {
	n := int(section.Length)
	if len(s.buffer)+n > cap(s.buffer) {
		if err := s.flush(); err != nil {
			return err
		}
	}
	at := len(s.buffer)
	s.buffer = s.buffer[:at+n]
	s.reads.Add(f, s.buffer[at:], section.Offset)
	return nil
}

// long sends a section by sendfile. That reads from the file's position, so the file is opened for this section only: other requests send
// from it at the same time.
func (s *sender) long(f *shuffle.File, section shuffle.Section) error {
	if err := s.flush(); err != nil {
		return err
	}
	s.failed = f
	src, err := f.Open()
	if err != nil {
		return err
	}
	defer src.Close()
	if _, err := src.Seek(section.Offset, io.SeekStart); err != nil {
		return err
	}
	for rest := section.Length; rest > 0; {
		n := min(rest, writeBytes)
		if err := s.timed(func() error { _, err := io.CopyN(s.w, src, n); return err }); err != nil {
			return err
		}
		rest -= n
	}
	s.failed = nil
	return nil
}

func (s *sender) flush() (err error) {
	if len(s.buffer) == 0 {
		return nil
	}
	if s.failed, err = s.reads.Do(); err != nil {
		return err
	}
	err = s.timed(func() error { _, err := s.w.Write(s.buffer); return err })
	s.buffer = s.buffer[:0]
	return err
}

// timed sets the deadline of the next write.
func (s *sender) timed(write func() error) error {
	if err := s.control.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return err
	}
	return write()
}
