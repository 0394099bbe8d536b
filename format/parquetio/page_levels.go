package parquetio

import (
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/bufpool"
)

// allLevels reads the levels of a data page. It returns the data after them, and the number of values.
func (p *pages) allLevels(c *leaf, h *parquet.PageHeader, data []byte) (_ []byte, present int, err error) {
	if p.rep, data, err = p.levels(c.node.MaxRep, h, h.RepEncoding, h.RepBytes, data); err != nil {
		return nil, 0, err
	}
	present = h.Values
	if rest, all := p.noNulls(c.node.MaxDef, h, data); all {
		data = rest
	} else if p.def, data, err = p.levels(c.node.MaxDef, h, h.DefEncoding, h.DefBytes, data); err != nil {
		return nil, 0, err
	} else if p.def != nil {
		if present = count(p.def, c.node.MaxDef); present == h.Values {
			bufpool.Put(p.def)
			p.def = nil
		}
	}
	p.len = h.Values
	return data, present, nil
}

// noNulls reports whether the definition levels say in one run that each entry has a value. Most pages without nulls do. It returns the data
// after them.
func (p *pages) noNulls(most uint8, h *parquet.PageHeader, data []byte) (rest []byte, all bool) {
	switch {
	case most == 0 || h.DefEncoding == parquet.BitPacked:
		return nil, false
	case h.Kind != parquet.DataPageV2:
		return parquet.AllAre(most, h.Values, data, true)
	case h.DefBytes > len(data):
		return nil, false
	}
	_, all = parquet.AllAre(most, h.Values, data[:h.DefBytes], false)
	return data[h.DefBytes:], all
}

// levels reads the levels that a page begins with, and returns the rest. There are none if the highest one is zero.
func (p *pages) levels(most uint8, h *parquet.PageHeader, encoding parquet.Encoding, size int, data []byte) (levels []uint8, rest []byte, err error) {
	if most == 0 {
		return nil, data[min(size, len(data)):], nil
	}
	if err := p.hold(h.Values, &p.held); err != nil {
		return nil, nil, err
	}
	levels = bufpool.Get(h.Values)
	if h.Kind != parquet.DataPageV2 {
		rest, err = parquet.Levels(levels, most, encoding, data, true)
		return levels, rest, err
	}
	if size > len(data) {
		return nil, nil, errCut
	}
	_, err = parquet.Levels(levels, most, parquet.RLE, data[:size], false)
	return levels, data[size:], err
}
