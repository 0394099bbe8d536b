package content

import (
	"bufio"
	"compress/bzip2"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/mikelolasagasti/xz"
)

const (
	// MaxWindowBytes limits the memory that one compressed file may demand, because a file names the window that
	// decompressing it needs. zstd -21 and xz -9 are within the limit, zstd -22 and --long=27 are not.
	MaxWindowBytes = 64 << 20
	// WindowHeadBytes is the size of the head in which compressed files name their windows.
	WindowHeadBytes = 64
)

// Window returns the memory that decompressing a file needs, apart from small buffers. head is its beginning.
func (c Compression) Window(head []byte) int {
	head = head[:min(len(head), WindowHeadBytes)]
	switch c {
	case Zstd:
		return zstdWindow(head)
	case Bzip2:
		return 4 << 20
	case XZ:
		return xzWindow(head)
	case Uncompressed, Gzip, Zlib:
	}
	return 0
}

// Open returns the decompressed bytes of a file. Successive members, frames or streams are one text. No decoder has
// goroutines, so the collector releases it.
//
// onEnd may be nil. It is called if a member of gzip, bzip2 or zlib ends after n bytes of the current Read.
func (c Compression) Open(file *bufio.Reader, onEnd func(n int)) (io.Reader, error) {
	switch c {
	case Gzip:
		return openGzip(file, onEnd)
	case Zstd:
		return openZstd(file)
	case Bzip2:
		return &members{buf: file, plain: bzip2.NewReader(&padded{Reader: file}), begins: isBzip2, onEnd: onEnd}, nil
	case XZ:
		return xz.NewReader(file, MaxWindowBytes)
	case Zlib:
		return openZlib(file, onEnd)
	case Uncompressed:
	}
	return file, nil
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
		zstd.WithDecoderMaxWindow(MaxWindowBytes))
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
	if n > MaxWindowBytes {
		return 0 // the decoder refuses it
	}
	return int(n)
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
