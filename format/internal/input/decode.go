package input

import (
	"bufio"
	"bytes"
	"errors"

	"golang.org/x/text/encoding"
	"golang.org/x/text/transform"

	"fletch/internal/base/files/content"
)

const unmarked = `UTF-16 without a byte order mark: read it with the option source.Encoding("utf-16le") or ` +
	`source.Encoding("utf-16be"), or keep its bytes with source.Encoding("utf-8")`

var errNoCharacter = errors.New("the next bytes are no character in the file's encoding: " +
	"repair the file, or name its encoding with the option source.Encoding")

// encodingOf returns the encoding of a text, and the length of its byte order mark. The mark takes precedence over the
// encoding that an option has named, which may be nil.
func encodingOf(head []byte, named encoding.Encoding) (_ encoding.Encoding, mark int) {
	e, mark := content.Marked(head)
	if mark == 0 && named != nil {
		return named, 0
	}
	return e, mark
}

// decode sets the text of a stream: the bytes of r in UTF-8, without a byte order mark, with lines that end in \n.
func (s *stream) decode(r *bufio.Reader) error {
	if s.encoding == Binary {
		s.text = r
		return nil
	}
	head, _ := r.Peek(content.HeadBytes) //nolint:errcheck // the reader returns the error after the bytes before it
	e, mark := encodingOf(head, s.encoding)
	if mark == 0 && s.encoding == nil && content.LacksMark(head) {
		s.refused = notTextError(s.path, "looks like", unmarked)
		return s.refused
	}
	r.Discard(mark) //nolint:errcheck // it was peeked
	s.converted = mark > 0 || e != encoding.Nop
	if e != encoding.Nop {
		own, _ := e.NewEncoder().Bytes(replacement) //nolint:errcheck // most encodings lack the character
		r = bufio.NewReaderSize(transform.NewReader(r, strict{e.NewDecoder(), own}), content.HeadBytes)
		head, _ = r.Peek(content.HeadBytes) //nolint:errcheck // as above
	}
	s.text = r
	if content.ReturnsOnly(head, len(head) == content.HeadBytes) {
		s.text = &crReader{r: r}
	}
	return nil
}

// replacement is what the decoders of x/text return for bytes that are no character.
var replacement = []byte("\ufffd")

// strict is a decoder that fails at bytes that are no character, instead of replacing them.
type strict struct {
	transform.Transformer
	own []byte // U+FFFD in the encoding, which a text may really have
}

func (s strict) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	nDst, nSrc, err = s.Transformer.Transform(dst, src, atEOF)
	replaced := bytes.Count(dst[:nDst], replacement)
	if replaced > 0 && (len(s.own) == 0 || replaced > bytes.Count(src[:nSrc], s.own)) {
		return bytes.Index(dst[:nDst], replacement), nSrc, errNoCharacter
	}
	return nDst, nSrc, err
}

// crReader turns line ends of \r into \n. Offsets do not change: a \r before a \n stays.
type crReader struct {
	r *bufio.Reader
}

func (t *crReader) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	n, err := t.r.Read(p)
	text := p[:n]
	for i := range text {
		if text[i] != '\r' {
			continue
		}
		next := text[i+1:]
		if len(next) == 0 {
			next, _ = t.r.Peek(1) //nolint:errcheck // the next read returns it
		}
		if len(next) == 0 || next[0] != '\n' {
			text[i] = '\n'
		}
	}
	return n, err
}
