package input

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"

	"golang.org/x/text/encoding"

	"fletch/internal/base/files/content"
)

// Binary is an Encoding of a file range that makes Open return the bytes as they are, apart from decompressing them.
// Any content is accepted, and it ends where the file ended when it was listed.
var Binary encoding.Encoding = binary{encoding.Nop}

type binary struct{ encoding.Encoding }

// asBinary completes Open for a file that begins with head.
func (f *File) asBinary(head []byte) (_ *File, err error) {
	f.isBinary = true
	f.size = f.in.Size
	if !content.NamedCompressed(f.in.Path) && !content.SurelyCompressed(head) {
		return f, nil
	}
	read := int64(len(f.head))
	if f.text, err = newStream(f.in.Path, f.head, io.NewSectionReader(f.file, read, f.size-read)); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	f.text.encoding = Binary
	f.head = nil
	f.size = math.MaxInt64
	return f, nil
}

// Decompress returns the bytes of r, decompressed if they are compressed. Unlike a File, it accepts any content and does not decode it. The
// file's name only serves to recognise a compressed file whose beginning is damaged. reserve takes the memory that decompressing needs.
// The errors do not name the file.
func Decompress(name string, r io.Reader, reserve func(bytes int) error) (io.Reader, error) {
	head, err := io.ReadAll(io.LimitReader(r, content.HeadBytes)) // a small file needs no large buffer
	if err != nil {
		return nil, err
	}
	r = io.MultiReader(bytes.NewReader(head), r)
	packed := content.CompressionOf(head)
	switch program := content.UnsupportedProgram(name); {
	case packed != content.Uncompressed:
	case !content.NamedCompressed(name) || !content.Broken(head):
		return r, nil
	case program != "":
		return nil, fmt.Errorf("the file is compressed by %s, which Fletch can't read: decompress it, or compress it with zstd", program)
	default:
		return nil, errors.New("the compressed file is truncated, or its beginning is damaged: write it again")
	}
	if window := packed.Window(head); window > 0 {
		if err := reserve(window); err != nil {
			return nil, err
		}
	}
	plain, err := packed.Open(bufio.NewReaderSize(r, bufferBytes), nil)
	if err != nil {
		return nil, explainPacked(err)
	}
	return Explain(plain, explainPacked), nil
}

// Explain returns a reader whose errors, other than the end of the content, have passed through a function.
func Explain(r io.Reader, explain func(error) error) io.Reader { return explained{r, explain} }

type explained struct {
	plain   io.Reader
	explain func(error) error
}

func (e explained) Read(p []byte) (int, error) {
	n, err := e.plain.Read(p)
	if err != nil && err != io.EOF { //nolint:errorlint // a wrapped io.EOF means damage
		err = e.explain(err)
	}
	return n, err
}
