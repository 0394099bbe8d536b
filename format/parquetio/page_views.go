package parquetio

import (
	"encoding/binary"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/bufpool"
)

// The strings of a PLAIN page are not copied out of it. A part of the page becomes a dictionary for one batch, so conditions select indices.
// If most rows remain, the records refer to these bytes too.

// minViewedPage is the size of the smallest such page. A batch ends with the page.
const minViewedPage = 64 << 10

// takesViews reports whether a page is read in this way.
func (c *leaf) takesViews(h *parquet.PageHeader) bool {
	return h.Encoding == parquet.PlainEncoding && h.Size >= minViewedPage && c.node.Type == parquet.ByteArray && c.node.MaxRep == 0 && (c.text || c.as == arrow.Null)
}

// windowed begins a page that is decompressed as it is read.
func (p *pages) windowed(c *leaf, h *parquet.PageHeader) error {
	bufpool.Put(p.unpacked)
	p.unpacked = nil
	p.stream.counted = true
	packed, err := p.stored(h, h.Compressed, &p.held)
	if p.stream.counted = false; err != nil {
		return err
	}
	levels := packed[:h.DefBytes+h.RepBytes]
	if err := p.window.Reset(packed[len(levels):], h.Size-len(levels), func(n int) error { return p.hold(n, &p.held) }); err != nil {
		return err
	}
	inside := h.Kind != parquet.DataPageV2 && c.node.MaxDef > 0 // the levels are compressed too, after their length
	if inside {
		if levels, err = p.window.Peek(4); len(levels) >= 4 {
			levels, err = p.window.Peek(4 + int(binary.LittleEndian.Uint32(levels)))
		}
		if err != nil {
			return err
		}
	}
	rest, present, err := p.allLevels(c, h, levels)
	if inside {
		p.window.Discard(len(levels) - len(rest))
	}
	p.values = parquet.NewViews(&p.window, present)
	return err
}

// view makes up to n strings of a page the values of a batch that has none.
func (p *columnBatch) view(page *parquet.Views, n, most int) (int, error) {
	stored := borrowValues(0, 2*n)
	n, err := page.Next(stored, n, most)
	p.Values, p.dict, p.textBytes = borrowValues(4, n), &chunkDictionary{stored: stored, viewed: true, page: page}, len(stored.Bytes)
	indices := flat.Extend[uint32](p.Values, n)
	for i := range indices {
		indices[i] = uint32(2*i + 1)
	}
	return n, err
}

// viewed reports whether the values are in a page. Reading more of the column would overwrite them.
func (p *columnBatch) viewed() bool { return p.dict != nil && p.dict.viewed }

// keep makes the strings valid for good. It precedes the next read of the column.
func (d *chunkDictionary) keep() {
	if d != nil && d.page != nil {
		d.page.Keep(d.stored)
		d.page = nil
	}
}
