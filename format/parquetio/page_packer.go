package parquetio

import (
	"hash/crc32"
	"math/bits"
	"sync"

	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/format/parquetio/internal/zstdenc"
	"fletch/internal/base/data/bufpool"
)

// pagePacker encodes and compresses a page. Writers take one only for that time, so a process has about one for each
// core, however many files are open.
type pagePacker struct {
	zstd   zstdenc.Encoder
	levels []byte
	values []byte
	packed []byte
}

var pagePackers = sync.Pool{New: func() any { return new(pagePacker) }}

func borrowPacker() *pagePacker {
	p := pagePackers.Get().(*pagePacker)
	p.levels = p.levels[:0]
	return p
}

func (p *pagePacker) recycle() {
	if max(cap(p.levels), cap(p.values), cap(p.packed)) <= bufpool.MaxBytes {
		pagePackers.Put(p)
	}
}

// addLevels adds levels up to most, unless the column has none.
func (p *pagePacker) addLevels(levels []uint8, most uint8) {
	if most > 0 {
		p.levels = parquet.AppendLevels(p.levels, levels, most)
	}
}

// plain returns values in the encoding PLAIN.
func (p *pagePacker) plain(v *flat.Values, t parquet.Type) zstdenc.Section {
	if v.Width > 0 && t != parquet.Boolean {
		return zstdenc.Section{Data: v.Fixed, Stride: v.Width}
	}
	p.values = parquet.AppendPlain(p.values[:0], v, t)
	if v.Width == 0 && haveOneLength(v) {
		return zstdenc.Section{Data: p.values, Stride: len(p.values) / v.Len()}
	}
	return zstdenc.Section{Data: p.values}
}

// haveOneLength reports whether there are strings, and all are as long as the first.
func haveOneLength(v *flat.Values) bool {
	for i := 2; i < len(v.Offsets); i++ {
		if v.Offsets[i]-v.Offsets[i-1] != v.Offsets[1] {
			return false
		}
	}
	return v.Len() > 0
}

// indices returns the indices of a dictionary with so many entries in the encoding RLE_DICTIONARY.
func (p *pagePacker) indices(indices []uint32, entries int) zstdenc.Section {
	width := max(bits.Len(uint(entries-1)), 1)
	p.values = parquet.AppendHybrid(append(p.values[:0], byte(width)), indices, width)
	return zstdenc.Section{Data: p.values}
}

// compress returns the body of a page with the levels and these values. It is valid until the packer is recycled.
func (p *pagePacker) compress(values zstdenc.Section) []byte {
	p.packed = p.zstd.Append(p.packed[:0], zstdenc.Section{Data: p.levels}, values)
	return p.packed
}

// pack completes a header, and returns it with the body in new memory.
func (p *pagePacker) pack(h *parquet.PageHeader, values zstdenc.Section) []byte {
	const maxHeaderBytes = 64
	body := p.compress(values)
	h.Size, h.Compressed, h.CRC = len(p.levels)+len(values.Data), len(body), crc32.ChecksumIEEE(body)
	return append(parquet.AppendPageHeader(bufpool.Unzeroed(maxHeaderBytes + len(body))[:0], h), body...)
}
