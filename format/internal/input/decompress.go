package input

import (
	"bufio"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/mikelolasagasti/xz"

	"fletch/internal/base/files/content"
)

const (
	// maxWindowBytes limits the memory that one compressed file may demand, because a file names the window that
	// decompressing it needs. zstd -21 and xz -9 are within the limit, zstd -22 and --long=27 are not.
	maxWindowBytes = 64 << 20
	// windowHeadBytes is the size of the head in which compressed files name their windows.
	windowHeadBytes = 64
)

// decompression says how files of one format are decompressed. Successive members, frames or streams are one text.
type decompression struct {
	open   func(*bufio.Reader) (plain io.Reader, err error) // no decoder has goroutines, so the collector releases it
	window func(head []byte) int                            // the memory that decompressing needs; nil: little
}

var decompressions = map[content.Compression]decompression{
	content.Gzip:  {open: openGzip},
	content.Zstd:  {open: openZstd, window: zstdWindow},
	content.Bzip2: {open: openBzip2, window: func([]byte) int { return 4 << 20 }},
	content.XZ:    {open: openXZ, window: xzWindow},
	content.Zlib:  {open: openZlib},
}

func openZstd(r *bufio.Reader) (io.Reader, error) {
	dictionaries, err := readDictionaries(r)
	if err != nil {
		return nil, err
	}
	return zstd.NewReader(r,
		zstd.WithDecoderDicts(dictionaries...),
		zstd.WithDecoderConcurrency(1), // no additional goroutines, because the caller is already an I/O goroutine
		zstd.WithDecoderLowmem(true),
		zstd.WithDecoderMaxWindow(maxWindowBytes))
}

// zstdWindow returns the window that a file's first frame names. Usually the other frames have the same. If there is no
// valid frame, the decoder reports it.
func zstdWindow(head []byte) int {
	if n := dictionaryFrameBytes(head); n > 0 {
		return n + maxDictionaryBytes // an estimate: the head shows neither the plain dictionary's size nor a window
	}
	var h zstd.Header
	if h.Decode(head) != nil || h.Skippable {
		return 0
	}
	n := h.WindowSize
	if h.SingleSegment {
		n = h.FrameContentSize
	}
	if n > maxWindowBytes {
		return 0 // the decoder refuses it
	}
	return int(n)
}

func openXZ(r *bufio.Reader) (io.Reader, error) {
	return xz.NewReader(r, maxWindowBytes)
}

// xzWindow returns the dictionary size that a file's first block names. It supports the usual blocks, whose only filter
// is LZMA2. See The .xz File Format, sections 3.1 and 5.3.1.
func xzWindow(head []byte) int {
	const block = 12 // after the stream's header
	if len(head) < block+16 {
		return 0
	}
	flags, at := head[block+1], block+2
	for bit := byte(0x40); bit != 0; bit <<= 1 { // skip the block's sizes, if present
		for ; flags&bit != 0 && at < len(head)-4; at++ {
			if head[at]&0x80 == 0 {
				at++
				break
			}
		}
	}
	const lzma2 = 0x21
	bits := head[at+2]
	if flags&3 != 0 || head[at] != lzma2 || bits > 28 { // 28 means 64 MiB
		return 0
	}
	return (2 | int(bits&1)) << (bits/2 + 11)
}

func openBzip2(r *bufio.Reader) (io.Reader, error) {
	return &members{buf: r, plain: bzip2.NewReader(&padded{Reader: r}), begins: content.IsBzip2}, nil
}

// padded adds two zero bytes to the end, which bzip2 does not mistake for a member. Without them, bzip2 reports a file
// with one byte after its last member as truncated. A truncated file is still detected by its checksum.
type padded struct {
	*bufio.Reader
	zeros int
}

func (p *padded) ReadByte() (byte, error) {
	b, err := p.Reader.ReadByte()
	if err == io.EOF && p.zeros < 2 {
		p.zeros++
		return 0, nil
	}
	return b, err
}

var errWindow = fmt.Errorf("decompressing needs more than %d MiB of memory: compress the file again without --ultra and --long", maxWindowBytes>>20)

var errUnsupported = errors.New("decompressing needs a dictionary or an option that Fletch lacks: compress the file again with the default options")

var errTruncated = fmt.Errorf("the compressed file is truncated: write it again%.0w", io.ErrUnexpectedEOF)

// explainPacked says what is wrong with a compressed file, and what to do.
func explainPacked(err error) error {
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, xz.ErrBuf):
		return errTruncated
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded), errors.Is(err, xz.ErrMemlimit):
		return errWindow
	case errors.Is(err, zstd.ErrUnknownDictionary), errors.Is(err, xz.ErrOptions), errors.Is(err, xz.ErrUnsupportedCheck):
		return errUnsupported
	}
	return fmt.Errorf("the compressed file is damaged: %w: copy or write it again", err)
}
