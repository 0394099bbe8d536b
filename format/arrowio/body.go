package arrowio

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"unsafe"
)

// body has the extents of a message's body that are needed.
type body struct {
	*loader
	codec int // noCodec: the buffers are not compressed
	runs  []run
}

// run is a part of a body that was read at once.
type run struct {
	extent
	data []byte
}

// gapBytes is the largest gap between two buffers that is read through instead of starting another read.
const gapBytes = 32 << 10

// runsOf merges extents that are close to each other.
func runsOf(extents []extent) (runs []run) {
	slices.SortFunc(extents, func(a, b extent) int { return cmp.Compare(a.from, b.from) })
	for _, p := range extents {
		if n := len(runs); n > 0 && p.from <= runs[n-1].to+gapBytes {
			runs[n-1].to = max(runs[n-1].to, p.to)
		} else {
			runs = append(runs, run{extent: p})
		}
	}
	return runs
}

// fetch reads extents of the body that begins at an offset of the file.
func (b *body) fetch(at int64, extents []extent) error {
	b.runs = runsOf(extents)
	for i := range b.runs {
		r := &b.runs[i]
		var err error
		if r.data, err = b.bytes(at+r.from, r.to-r.from); err != nil {
			return err
		}
	}
	return nil
}

// buffer returns the content of a buffer, which has numbers of the given size.
func (b *body) buffer(e extent, width int) []byte {
	if e.from == e.to {
		return nil
	}
	i, _ := slices.BinarySearchFunc(b.runs, e, func(r run, e extent) int { return cmp.Compare(r.to, e.to) })
	from, to := e.from-b.runs[i].from, e.to-b.runs[i].from
	data := b.runs[i].data[from:to:to] // the library would read on in the next buffer if this one is too short
	if b.codec != noCodec {
		data = b.decompress(data)
	}
	if uintptr(unsafe.Pointer(unsafe.SliceData(data)))%8 != 0 {
		data = append(b.mem.Allocate(len(data))[:0], data...) // some programs do not align buffers
	}
	if b.columns.swapped {
		for rest := data; width > 1 && len(rest) >= width; rest = rest[width:] {
			slices.Reverse(rest[:width])
		}
	}
	return data
}

// The codecs of buffers, and noCodec if there is none.
const (
	noCodec = iota - 1
	codecLZ4
	codecZstd
)

// decompress returns the uncompressed content of a buffer.
func (b *body) decompress(packed []byte) []byte {
	const sizeBytes = 8
	size := int64(binary.LittleEndian.Uint64(packed))
	if packed = packed[sizeBytes:]; size == -1 { // it would not have become smaller
		return packed
	}
	out, err := b.unpack.all(packed, size, b.codec, &b.mem)
	if err != nil {
		panic(fmt.Sprintf("a buffer can't be decompressed: %v", err))
	}
	return out
}
