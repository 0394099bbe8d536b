// Package content finds out from a file's first bytes what the file holds: compressed data, text in some encoding, or a
// format that is not text. Names are not reliable, because people rename files and browsers decompress them. The
// package also has the decoders of compressed files. It opens no files.
package content

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"errors"
	"io"
	"path"
	"strings"
	"unicode/utf8"
)

// HeadBytes is how much of a file's beginning is examined. A head may be shorter only if the file is.
const HeadBytes = 32 << 10

// Mark is the byte order mark that may precede UTF-8 text. It is not part of the text.
const Mark = "\xef\xbb\xbf"

// WARC begins each record of a web archive.
const WARC = "WARC/"

// Plain reports whether a file is text that can be read from any line on: not compressed, with ASCII's line ends, and
// with lines that end in \n. Unknown content counts as such a text. more says that the file continues after head.
func Plain(head []byte, more bool) bool {
	return CompressionOf(head) == Uncompressed && !isDecoded(head) && !ReturnsOnly(head, more) && NotText(head) == ""
}

// Compression is the format of a compressed file.
type Compression uint8

// The compression formats.
const (
	Uncompressed Compression = iota
	Gzip
	Zstd
	Bzip2
	XZ
	Zlib
)

// CompressionOf returns the compression format of a file that begins with head.
func CompressionOf(head []byte) Compression {
	switch {
	case IsGzip(head):
		return Gzip
	case bytes.HasPrefix(head, []byte("\x28\xb5\x2f\xfd")), isZstdSkippable(head):
		return Zstd
	case isBzip2(head):
		return Bzip2
	case bytes.HasPrefix(head, []byte("\xfd7zXZ\x00")):
		return XZ
	case isZlib(head):
		return Zlib
	}
	return Uncompressed
}

// SurelyCompressed reports whether a file is compressed, without counting the beginnings that binary records may have
// by chance: those of zlib, and the frames that zstd skips.
func SurelyCompressed(head []byte) bool {
	packed := CompressionOf(head)
	return packed != Uncompressed && packed != Zlib && !isZstdSkippable(head)
}

// NamedCompressed reports whether a file's name says that it is compressed. It serves to estimate the file's size
// without reading the file.
func NamedCompressed(name string) bool {
	switch suffix(name) {
	case ".gz", ".zst", ".bz2", ".xz", ".deflate":
		return true
	}
	return UnsupportedProgram(name) != ""
}

// suffix returns the end of a file's name that says what the file is. The query of a web server's URL is not part of the name.
func suffix(name string) string {
	if strings.HasPrefix(name, "https://") || strings.HasPrefix(name, "http://") {
		name, _, _ = strings.Cut(name, "?")
	}
	return strings.ToLower(path.Ext(name))
}

// UnsupportedProgram returns the program that compressed a file, judged by the file's name. It knows only formats that
// Fletch can't read and that have no magic number. Otherwise it returns an empty string.
func UnsupportedProgram(name string) string {
	switch suffix(name) {
	case ".snappy", ".sz":
		return "snappy"
	case ".lz4":
		return "lz4"
	case ".lzo", ".lzo_deflate":
		return "lzo"
	case ".lzma":
		return "lzma"
	case ".br":
		return "brotli"
	}
	return ""
}

// minCompressedBytes is the size of the smallest compressed file.
const minCompressedBytes = 9

// Broken reports whether a file whose name says that it is compressed, and that begins with head, holds neither
// compressed data nor text. Then its beginning is damaged or missing.
func Broken(head []byte) bool {
	return CompressionOf(head) == Uncompressed && !isDecoded(head) &&
		(len(head) == 0 || hasControl(head) || len(head) < minCompressedBytes && !utf8.Valid(head))
}

// IsGzip reports whether head begins a member of a gzip file: the magic number, deflate, and no reserved flag.
func IsGzip(head []byte) bool {
	return bytes.HasPrefix(head, []byte("\x1f\x8b\x08")) && (len(head) < 4 || head[3]&0xe0 == 0)
}

// wasGzip reports whether head looks like the beginning of a gzip member with one damaged byte.
func wasGzip(head []byte) bool {
	same := 0
	for i, b := range []byte("\x1f\x8b\x08") {
		if i < len(head) && head[i] == b {
			same++
		}
	}
	return same >= 2 && !IsGzip(head)
}

// isZlib reports whether head begins a zlib stream, as in Hadoop's .deflate files. The stream's first two bytes may
// also be letters, so the rest must not be text and must decompress.
func isZlib(head []byte) bool {
	if !beginsZlib(head) || !hasControl(head[2:min(len(head), binaryWithin)]) {
		return false
	}
	_, err := io.Copy(io.Discard, flate.NewReader(bytes.NewReader(head[2:])))
	return err == nil || errors.Is(err, io.ErrUnexpectedEOF)
}

// beginsZlib reports whether head has the first two bytes of a zlib stream. Use it where a stream is expected.
func beginsZlib(head []byte) bool {
	return len(head) > 2 && head[0] == 'x' && binary.BigEndian.Uint16(head)%31 == 0 && head[1]&0x20 == 0
}

// isZstdSkippable recognises a frame that zstd decoders skip. Parallel compressors write such a frame first.
func isZstdSkippable(head []byte) bool {
	return len(head) >= 4 && head[0]&0xf0 == 0x50 && bytes.Equal(head[1:4], []byte("\x2a\x4d\x18"))
}

// isBzip2 reports whether head begins a bzip2 stream: the level, followed by the magic number of the first block, or
// that of the stream's end if it is empty.
func isBzip2(head []byte) bool {
	if len(head) < 10 || !bytes.HasPrefix(head, []byte("BZh")) || head[3] < '1' || head[3] > '9' {
		return false
	}
	magic := head[4:10]
	return bytes.Equal(magic, []byte("\x31\x41\x59\x26\x53\x59")) || bytes.Equal(magic, []byte("\x17\x72\x45\x38\x50\x90"))
}

// ReturnsOnly reports whether the lines of a text end only in \r, as those of old Macs and some spreadsheets do.
func ReturnsOnly(head []byte, more bool) bool {
	if more && len(head) > 0 && head[len(head)-1] == '\r' {
		head = head[:len(head)-1] // \n may follow
	}
	return bytes.IndexByte(head, '\n') < 0 && bytes.IndexByte(head, '\r') >= 0
}
