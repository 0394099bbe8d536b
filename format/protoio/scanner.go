package protoio

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"sync"

	"google.golang.org/protobuf/reflect/protoreflect"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/input"
	"fletch/format/internal/lines"
	"fletch/internal/base/plan"
)

const (
	// headBytes is how much of a file's beginning decides whether it has another format.
	headBytes = 4 << 10
	// holeBytes is the number of zeros in a row that count as damage. It is the size of a disk's smallest sector.
	holeBytes = 512
	// keptBytes is how much of a bad message is kept. In base64, it is as much as the quarantine takes of a record.
	keptBytes = 3<<10 - 3
)

var hole [holeBytes]byte

// frame is the place of a message in a file.
type frame struct {
	offset int64 // of its length
	prefix int   // the bytes of its length
	length int
}

// scanner finds the frames of a split's files.
type scanner struct {
	*buffer
	message  protoreflect.MessageDescriptor
	maxBytes int // of a message
	trusts   trust
	trusted  func() bool // asks trusts about the current file, once
	doubt    error       // why trusts had no answer; the file must then not be taken for a bad one
}

// trust reports whether a file's zeros are known to be empty messages.
type trust func(plan.FileRange) (bool, error)

func newScanner(files []plan.FileRange, c lines.Config, message protoreflect.MessageDescriptor, trusts trust) *scanner {
	maxBytes := min(c.MaxLine, lines.MaxLineLimit)
	return &scanner{buffer: newBuffer(files, c), message: message, maxBytes: maxBytes, trusts: trusts}
}

// begin begins the next file, and refuses it if it has another format. It returns io.EOF if there is none.
func (s *scanner) begin() error {
	if err := s.nextFile(); err != nil {
		return err
	}
	s.trusted = sync.OnceValue(func() (isTrusted bool) {
		isTrusted, s.doubt = s.trusts(s.file)
		return isTrusted
	})
	err := s.fill(headBytes) // an error comes again when the messages before it have been read
	h := head{bytes: s.bytes[:min(len(s.bytes), headBytes)], isWhole: isEnd(err), message: s.message}
	if is := h.otherFormat(s.trusted); is != "" && s.doubt == nil {
		return fault.Permanentf("%s does not hold length-delimited messages: it looks like %s", s.file.Path, is)
	}
	return s.doubt
}

// isEnd reports whether an error of buffer.fill says that the file has ended.
func isEnd(err error) bool {
	return err == io.ErrUnexpectedEOF //nolint:errorlint // a wrapped one is damage of a compressed file
}

// peek returns the next frame without consuming it. ok is false at the end of the file.
func (s *scanner) peek() (f frame, ok bool, err error) {
	if s.offset >= s.end {
		return f, false, nil
	}
	var short error
	length, prefix := binary.Uvarint(s.bytes)
	for prefix == 0 && short == nil {
		short = s.fill(len(s.bytes) + 1)
		length, prefix = binary.Uvarint(s.bytes)
	}
	switch {
	case prefix == 0 && !isEnd(short):
		return f, false, short
	case len(s.bytes) == 0:
		return f, false, nil
	case prefix == 0:
		return f, false, s.damaged(s.offset, "the file ends within the length of a message, so it is truncated")
	case prefix < 0 || length > math.MaxInt32:
		return f, false, s.damaged(s.offset, "the length of a message is damaged, as it exceeds 2 GiB")
	case length == 0 && s.isHole():
		if s.doubt != nil {
			return f, false, s.doubt
		}
		return f, false, s.span.Damaged(s.file.Path, s.offset, fmt.Errorf("%s: %d or more zeros follow, "+
			"as an unfinished download or a crash leaves them: write the file again, or give Read the option "+
			"protoio.EmptyMessages() if they are messages without fields",
			input.Position(s.file.Path, s.offset), holeBytes))
	}
	return frame{offset: s.offset, prefix: prefix, length: int(length)}, true, nil
}

// isHole reports whether zeros follow that count as damage.
func (s *scanner) isHole() bool {
	mayBe := bytes.HasPrefix(hole[:], s.bytes[:min(len(s.bytes), holeBytes)])
	return mayBe && !s.trusted() && s.fill(holeBytes) == nil && bytes.HasPrefix(s.bytes, hole[:])
}

// take consumes the frame that peek has returned, and returns its message. Of an overlong one it returns the beginning.
func (s *scanner) take(f frame, alive func()) (message []byte, err error) {
	size := f.prefix + f.length
	wanted := size
	if f.length > s.maxBytes {
		wanted = min(size, f.prefix+keptBytes)
	}
	if err = s.fill(wanted); err == nil {
		message = s.bytes[f.prefix:wanted]
		s.consume(wanted)
		err = s.skip(int64(size-wanted), alive)
	}
	if isEnd(err) {
		left := s.offset + int64(len(s.bytes)) - f.offset - int64(f.prefix)
		return nil, s.damaged(f.offset, fmt.Sprintf("a message of %d bytes begins here, but only %d follow, "+
			"so the file is truncated or a length is damaged", f.length, left))
	}
	return message, err
}

// damaged returns the error for damage from an offset of the current file on.
func (s *scanner) damaged(offset int64, what string) error {
	where := input.Position(s.file.Path, offset)
	return s.span.Damaged(s.file.Path, offset, errors.New(where+": "+what+": copy or write it again"))
}

// whyBad returns why the message of a frame can't be a record, or nil. It leaves what only decoding shows to the
// engine.
func (s *scanner) whyBad(f frame, message []byte) error {
	if f.length > s.maxBytes {
		why := fmt.Errorf("the message has %d bytes, and the limit is %d: raise --max-line", f.length, s.maxBytes)
		return &exec.LongRecord{Bytes: int64(f.length), Err: why}
	}
	if !isWellFormed(message, true) {
		return fmt.Errorf("the message of %d bytes is not in the wire format of Protocol Buffers", f.length)
	}
	return nil
}
