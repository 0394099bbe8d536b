package warcio

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zlib"
	"github.com/klauspost/compress/zstd"

	"fletch/internal/base/files/content"
)

const (
	gzipMagic = "\x1f\x8b"
	zstdMagic = "\x28\xb5\x2f\xfd"
)

// decode removes one encoding. Some crawlers decode bodies and keep the headers, so it returns a body unchanged if
// that does not have the encoding. It also ignores names that are no encodings, such as "none" and "utf-8".
func decode(body, encoding string) (string, error) {
	if body == "" {
		return "", nil
	}
	switch encoding {
	case "chunked":
		return unchunk(body)
	case "gzip", "x-gzip":
		if mayBegin(body, gzipMagic) {
			return gunzip(body)
		}
	case "zstd":
		if mayBegin(body, zstdMagic) {
			return readBody(zstd.NewReader(strings.NewReader(body),
				zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(maxBodyBytes)))
		}
	case "deflate", "br":
		return decodeWithoutMagic(body, encoding)
	case "compress", "x-compress", "dcb", "dcz":
		if !isDecoded(body, false) {
			return "", errors.ErrUnsupported
		}
	}
	return body, nil
}

// mayBegin reports whether a text begins with a magic number, or ends within it.
func mayBegin(text, magic string) bool {
	n := min(len(text), len(magic))
	return text[:n] == magic[:n]
}

var errTooLarge = fmt.Errorf("it has more than %d MiB", maxBodyBytes>>20)

// readBody returns the output of a decoder, unless opening it has failed with err.
func readBody(decoder io.Reader, err error) (string, error) {
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(io.LimitReader(decoder, maxBodyBytes+1))
	if len(text) > maxBodyBytes {
		return "", errTooLarge
	}
	return string(text), err
}

// gzipReaders saves allocating a decoder, which is larger than most pages.
var gzipReaders = sync.Pool{New: func() any { return new(gzip.Reader) }}

func gunzip(body string) (string, error) {
	z, in := gzipReaders.Get().(*gzip.Reader), strings.NewReader(body)
	defer gzipReaders.Put(z)
	return readBody(gzipMembers{z, in}, z.Reset(in))
}

// gzipMembers ignores what follows the last member, such as a comment that a cache has appended.
type gzipMembers struct {
	z  *gzip.Reader
	in *strings.Reader
}

func (m gzipMembers) Read(p []byte) (int, error) {
	m.z.Multistream(false)
	n, err := m.z.Read(p)
	if errors.Is(err, io.EOF) && m.z.Reset(m.in) == nil {
		err = nil
	}
	return n, err
}

// decodeWithoutMagic removes deflate or br. Their decoders may take any bytes for a stream that is damaged, cut or
// followed by garbage, so only the content shows that a body is decoded already.
func decodeWithoutMagic(body, encoding string) (string, error) {
	var decoder io.Reader
	var err error
	in := strings.NewReader(body)
	if encoding == "br" {
		decoder = brotli.NewReader(in)
	} else if decoder, err = zlib.NewReader(in); err != nil { // many servers leave out the zlib header
		in.Reset(body)
		decoder = flate.NewReader(in)
	}
	text, err := readBody(decoder, nil)
	if err == nil && in.Len() == 0 {
		return text, nil
	}
	// Most binary formats have many zeros. A compressed stream has them only if it yields much more than its size.
	sparse := len(body) > shortBytes && len(text) < shortBytes && strings.Count(body, "\x00") > len(body)/16
	cut := errors.Is(err, io.ErrUnexpectedEOF)
	if sparse && !cut && !errors.Is(err, errTooLarge) || isDecoded(body, cut) {
		return body, nil
	}
	return text, err
}

// shortBytes is the size up to which the bytes of a compressed stream may look like anything.
const shortBytes = 128

// webMagics begin the formats of the web that content.NotText does not know: UTF-16, pictures, sound, video, fonts,
// WebAssembly and compressed files.
var webMagics = []string{
	"\xff\xfe", "\xfe\xff", "GIF8", "RIFF", "\x00\x00\x01\x00", "II*\x00", "MM\x00*", "ID3", "OggS", "\x1a\x45\xdf\xa3",
	"wOFF", "wOF2", "OTTO", "\x00\x01\x00\x00", "\x00asm", gzipMagic, zstdMagic,
}

// isDecoded reports whether a body is text or has a known format. cut says that it is also a valid beginning of a
// compressed stream, which may be too short to have a control character.
func isDecoded(body string, cut bool) bool {
	const headBytes = 512
	head := body[:min(len(body), headBytes)]
	switch {
	case strings.HasPrefix(head, "\x1f\x9d"): // the encoding compress
		return false
	case content.NotText([]byte(head)) != "",
		strings.Index(head, "ftyp") == 4, // MP4 and AVIF
		slices.ContainsFunc(webMagics, func(magic string) bool { return strings.HasPrefix(head, magic) }):
		return true
	case hasControl(head):
		return false
	}
	// Brotli stores what it can't compress after a header of three or four bytes.
	return !cut || utf8.ValidString(body) || head[0] == '<' || len(head) > shortBytes && utf8.ValidString(head[:4])
}

// hasControl reports whether a text has a control character other than white space and the escapes of ISO 2022.
func hasControl(text string) bool {
	return strings.HasPrefix(text, "\x1b") || // as many Brotli streams do
		strings.ContainsFunc(text, func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\n\f\r\x1b", r) })
}
