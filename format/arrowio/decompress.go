package arrowio

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// decompressor decompresses buffers. It reuses its decoders, which have no goroutines and need no Close.
type decompressor struct {
	whole  *zstd.Decoder // for buffers with the usual ratio, which is faster
	stream *zstd.Decoder
	lz4    *lz4.Reader
}

const (
	usualRatio = 16
	// maxWindowBytes limits the memory that a zstd stream may ask for.
	maxWindowBytes = 64 << 20
)

var errSize = errors.New("it does not have the size that it says")

// all decompresses packed. A damaged buffer may declare any size, so if that is much larger than packed, memory is allocated only as data is
// decompressed.
func (u *decompressor) all(packed []byte, size int64, codec int, mem *allocator) ([]byte, error) {
	room := min(size, int64(len(packed))*usualRatio+64<<10)
	if room == size && codec == codecZstd {
		return u.atOnce(packed, mem.Allocate(int(size)))
	}
	r, err := u.reader(packed, codec)
	if err != nil {
		return nil, err
	}
	out := mem.Allocate(int(room))
	for n := 0; ; {
		if _, err := io.ReadFull(r, out[n:]); err != nil {
			return nil, fmt.Errorf("%w: %w", errSize, err)
		}
		if room == size {
			break
		}
		n, room = len(out), min(size, 4*room)
		larger := mem.Allocate(int(room))
		copy(larger, out)
		mem.Free(out)
		out = larger
	}
	if n, err := r.Read(make([]byte, 1)); n > 0 || !errors.Is(err, io.EOF) {
		return nil, errSize
	}
	return out, nil
}

func (u *decompressor) atOnce(packed, out []byte) (_ []byte, err error) {
	if u.whole == nil {
		if u.whole, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true)); err != nil {
			return nil, err
		}
	}
	got, err := u.whole.DecodeAll(packed, out[:0:len(out)])
	if err == nil && len(got) != len(out) {
		err = errSize
	}
	return out, err
}

func (u *decompressor) reader(packed []byte, codec int) (_ io.Reader, err error) {
	in := bytes.NewReader(packed)
	if codec == codecLZ4 {
		if u.lz4 == nil {
			u.lz4 = lz4.NewReader(nil)
		}
		u.lz4.Reset(in)
		return u.lz4, nil
	}
	if u.stream == nil {
		if u.stream, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(maxWindowBytes)); err != nil {
			return nil, err
		}
	}
	return u.stream, u.stream.Reset(in)
}
