package parquet

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Codec is how pages are compressed.
type Codec int32

// The codecs.
const (
	Uncompressed Codec = iota
	Snappy
	Gzip
	LZO
	Brotli
	LZ4 // as Hadoop writes it, or as a plain block or frame
	Zstd
	LZ4Raw
)

func (c Codec) String() string {
	names := [...]string{"UNCOMPRESSED", "SNAPPY", "GZIP", "LZO", "BROTLI", "LZ4", "ZSTD", "LZ4_RAW"}
	if c < 0 || int(c) >= len(names) {
		return fmt.Sprintf("CODEC %d", int32(c))
	}
	return names[c]
}

// Check returns an error if pages of the codec can't be read.
func (c Codec) Check() error {
	if c < 0 || c > LZ4Raw || c == LZO {
		return fmt.Errorf("it is compressed with %v, which Fletch can't read: write the file with ZSTD", c)
	}
	return nil
}

var errSize = errors.New("it does not have the size that its header says")

// Decompressor decompresses pages. It reuses its decoders, which have no goroutines and need no Close.
type Decompressor struct {
	zstd *zstd.Decoder
	gzip *gzip.Reader
}

// Decompress fills dst, which is as long as the decompressed data.
func (d *Decompressor) Decompress(codec Codec, dst, src []byte) (err error) {
	if len(dst) == 0 { // an empty page may have no compressed bytes at all
		return nil
	}
	switch codec {
	case Uncompressed:
		if len(src) != len(dst) {
			return errSize
		}
		copy(dst, src)
		return nil
	case Snappy:
		return unsnappy(dst, src)
	case Gzip:
		return d.gunzip(dst, src)
	case Brotli:
		return readAll(brotli.NewReader(bytes.NewReader(src)), dst)
	case Zstd:
		return d.unzstd(dst, src)
	case LZ4:
		return lz4Of(dst, src)
	case LZ4Raw:
		return lz4Block(dst, src)
	}
	return codec.Check()
}

// readAll fills dst and checks that the stream ends there.
func readAll(r io.Reader, dst []byte) error {
	if _, err := io.ReadFull(r, dst); err != nil {
		return errors.Join(errSize, err)
	}
	if n, err := r.Read(make([]byte, 1)); n != 0 || err != nil && err != io.EOF {
		return errors.Join(errSize, err)
	}
	return nil
}

func (d *Decompressor) gunzip(dst, src []byte) (err error) {
	if d.gzip == nil {
		d.gzip, err = gzip.NewReader(bytes.NewReader(src))
	} else {
		err = d.gzip.Reset(bytes.NewReader(src))
	}
	if err != nil {
		return err
	}
	return readAll(d.gzip, dst)
}

// unzstd decodes into dst alone: the decoder refuses more than its capacity, whatever the frame says.
func (d *Decompressor) unzstd(dst, src []byte) (err error) {
	if d.zstd == nil {
		d.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true))
		if err != nil {
			return err
		}
	}
	out, err := d.zstd.DecodeAll(src, dst[:0:len(dst)])
	if err != nil || len(out) != len(dst) {
		return errors.Join(errSize, err)
	}
	return nil
}

func lz4Block(dst, src []byte) error {
	n, err := lz4.UncompressBlock(src, dst)
	if err != nil || n != len(dst) {
		return errors.Join(errSize, err)
	}
	return nil
}

// lz4Of tries the ways in which files of the codec LZ4 were written: blocks with their sizes before them, as Hadoop does, a frame, or a block.
func lz4Of(dst, src []byte) error {
	if hadoop(dst, src) == nil {
		return nil
	}
	if len(src) >= 4 && binary.LittleEndian.Uint32(src) == 0x184d2204 {
		return readAll(lz4.NewReader(bytes.NewReader(src)), dst)
	}
	return lz4Block(dst, src)
}

func hadoop(dst, src []byte) error {
	for len(dst) > 0 {
		if len(src) < 8 {
			return errSize
		}
		size, packed := binary.BigEndian.Uint32(src), binary.BigEndian.Uint32(src[4:])
		src = src[8:]
		if uint64(size) > uint64(len(dst)) || uint64(packed) > uint64(len(src)) || size == 0 {
			return errSize
		}
		if err := lz4Block(dst[:size], src[:packed]); err != nil {
			return err
		}
		dst, src = dst[size:], src[packed:]
	}
	if len(src) > 0 {
		return errSize
	}
	return nil
}
