package input

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/text/encoding"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/files/content"
)

// stream is the text of a file whose bytes are not the text. It decompresses, decodes, and makes lines end in \n.
type stream struct {
	path    string
	file    countingReader
	buf     *bufio.Reader // of file
	packed  content.Compression
	text    io.Reader // nil before the first read
	refused error     // the content is not text
	// encoding: see plan.FileRange.Encoding
	encoding encoding.Encoding
	// converted: see File.Converted
	converted bool
	// windowFits is set if the file names a window within the limit.
	windowFits bool
	// verified is where the last member with a correct checksum ends, in the decompressed bytes and in the file.
	verified struct{ plain, stored int64 }
	// memberEnds: see File.MemberEnds
	memberEnds    []int64
	tracksMembers bool
}

// bufferBytes is how much is read at once from a file that is decompressed or decoded.
const bufferBytes = 128 << 10

// newStream returns the text of a file that begins with head. It refuses a file that does not contain text.
func newStream(path string, head []byte, rest io.Reader) (*stream, error) {
	if is := content.NotText(head); is != "" {
		return nil, notTextError(path, "is", is)
	}
	if content.NamedCompressed(path) && content.Broken(head) {
		if program := content.UnsupportedProgram(path); program != "" {
			return nil, notTextError(path, "is", fmt.Sprintf("compressed by %s, which Fletch can't read: decompress it, or compress it with zstd", program))
		}
		return nil, engine.Damaged(path, 0, fmt.Errorf("%s: the compressed file is truncated, or its beginning is damaged: write it again", Position(path, 0)))
	}
	s := &stream{path: path, packed: content.CompressionOf(head)}
	s.file.r = io.MultiReader(bytes.NewReader(head), rest)
	s.buf = bufio.NewReaderSize(&s.file, bufferBytes)
	return s, nil
}

// notTextError returns the error for a file that does not contain text.
func notTextError(path, verb, is string) error {
	return fault.WithClass(fault.Permanent, fmt.Errorf("%s %s %s", path, verb, is))
}

// window returns the memory that decompressing will need.
func (s *stream) window() int {
	if s.text != nil || s.packed == content.Uncompressed {
		return 0
	}
	head, _ := s.buf.Peek(content.WindowHeadBytes) //nolint:errcheck // the first read returns the error
	return s.packed.Window(head)
}

func (s *stream) Read(p []byte) (int, error) {
	if s.text == nil {
		if err := s.open(); err != nil {
			return 0, err
		}
	}
	return s.text.Read(p)
}

func (s *stream) open() error {
	if s.packed == content.Uncompressed {
		return s.decode(s.buf)
	}
	s.windowFits = s.window() > 0
	decoder := &countingReader{}
	plain, err := s.packed.Open(s.buf, func(n int) {
		end := decoder.n + int64(n)
		if s.tracksMembers && end > s.verified.plain {
			s.memberEnds = append(s.memberEnds, end)
		}
		s.verified.plain, s.verified.stored = end, s.file.n-int64(s.buf.Buffered())
	})
	if err != nil {
		return err
	}
	decoder.r = plain
	buf := bufio.NewReaderSize(decoder, content.HeadBytes)
	head, _ := buf.Peek(content.HeadBytes) //nolint:errcheck // the reader returns the error after the bytes before it
	is := content.NotText(head)
	if content.CompressionOf(head) != content.Uncompressed {
		is = "another compressed file: decompress it once"
	}
	if is != "" && s.encoding != Binary {
		s.refused = notTextError(s.path, "is compressed and holds", is)
		return s.refused
	}
	return s.decode(buf)
}

// holeBytes is the number of zeros from which on the end of a file counts as never written. A decoder turns them into wrong text.
const holeBytes = 512

// explain says what is wrong with the file near a position of its text. stopped says that the error is not the decoder's.
func (s *stream) explain(err error, pos int64, stopped bool) error {
	if s.refused != nil {
		return s.refused
	}
	where := fmt.Sprintf("%s (before byte %d of the file)", Position(s.path, pos), s.file.n)
	if s.file.err != nil {
		return fmt.Errorf("%s: %w", where, s.file.err)
	}
	if errors.Is(err, errNoCharacter) { // another option may read the file, so it is not damaged
		return fault.WithClass(fault.User, fmt.Errorf("%s: %w", where, err))
	}
	if s.windowFits && errors.Is(err, zstd.ErrWindowSizeExceeded) { // the decoder has one error for both
		err = errors.New("a block is larger than its window, or a later frame needs a much larger window than the first")
	}
	if s.file.zeros >= holeBytes && errors.Is(err, io.ErrUnexpectedEOF) && !stopped {
		err = errors.New("it ends in zeros, like an unfinished download")
	}
	damage := &exec.Damage{File: s.path, AllRanges: true, Err: fmt.Errorf("%s: %w", where, explainPacked(err))}
	switch {
	case errors.Is(damage, errWindow), errors.Is(damage, errUnsupported): // the file may be sound
		return fault.WithClass(fault.User, damage.Err)
	case errors.Is(damage, io.ErrUnexpectedEOF):
		damage.Offset, damage.Stored = pos, s.file.n
	case !s.converted: // a decoder may return wrong bytes long before it notices
		damage.Offset, damage.Stored = s.verified.plain, s.verified.stored
	}
	return fault.WithClass(fault.User, damage)
}

// countingReader remembers how far it has read, and its error, which it repeats. A Peek or a decoder may drop the first one.
type countingReader struct {
	r     io.Reader
	n     int64
	zeros int   // at the end of what it has read
	err   error // other than io.EOF
}

func (c *countingReader) Read(p []byte) (int, error) {
	if c.err != nil {
		return 0, c.err
	}
	n, err := c.r.Read(p)
	c.n += int64(n)
	if other := len(bytes.TrimRight(p[:n], "\x00")); other > 0 {
		c.zeros = -other
	}
	c.zeros += n
	if err != nil && err != io.EOF {
		c.err = err
	}
	return n, err
}
