package parquetio

import (
	"encoding/binary"
	"math"

	"fletch/engine/plan/where"
	"fletch/format/internal/parquet"
)

// inBloom reports whether a Bloom filter may have one of the values that the condition wants.
func (f *filter) inBloom(bloom []byte) bool {
	for _, v := range f.Values {
		stored, ok := storedAs(f.node, v)
		if !ok || parquet.InBloom(bloom, stored) {
			return true
		}
	}
	return false
}

// storedAs returns a value as a column stores it. It returns false if the column can have it in several forms, or not at all.
func storedAs(n *parquet.Node, v where.Value) ([]byte, bool) {
	i := v.Int
	if v.Kind == where.Uint {
		i = int64(v.Uint)
	}
	whole := v.Kind == where.Int || v.Kind == where.Uint && v.Uint <= math.MaxInt64
	switch {
	case v.Kind == where.Text && n.Type == parquet.ByteArray && n.Logical.Kind != parquet.Decimal:
		return v.Text, true
	case whole && n.Type == parquet.Int64 && i >= 0:
		return binary.LittleEndian.AppendUint64(nil, uint64(i)), true
	case whole && n.Type == parquet.Int32 && i >= 0 && i <= math.MaxInt32:
		return binary.LittleEndian.AppendUint32(nil, uint32(i)), true
	}
	return nil, false
}

// rows is a range of rows of a row group.
type rows struct{ from, to int64 }

// prune returns the rows of a group that may match all conditions, within the given ones.
func (f *file) prune(filters []*filter, g *parquet.Group, within rows) ([]rows, error) {
	out := []rows{within}
	for _, c := range filters {
		if c.value == nil {
			continue
		}
		chunk := &g.Columns[c.column]
		if r, _ := c.rangeOf(chunk.Stats, g.Rows); !c.MayMatch(r) {
			return nil, nil
		}
		if c.Is == where.Equal && chunk.Bloom.Start > 0 {
			bloom, err := f.bloom(chunk)
			if err != nil {
				return nil, err
			}
			if bloom != nil && !c.inBloom(bloom) {
				return nil, nil
			}
		}
		match, err := f.prunePages(c, chunk, g.Rows)
		if err != nil {
			return nil, err
		}
		out = intersect(out, match)
	}
	return out, nil
}

// prunePages returns the rows of the pages that may match a condition. These are all n rows if the index is missing or contradicts itself.
func (f *file) prunePages(c *filter, chunk *parquet.Chunk, n int64) (match []rows, err error) {
	all := []rows{{0, n}}
	if chunk.ColumnIndex.Bytes == 0 || !c.trust.Nulls {
		return all, nil
	}
	pages, err := f.pagePlaces(chunk, n)
	if pages == nil {
		return all, err
	}
	stats, err := readIndex(f, chunk.ColumnIndex, func(data []byte) ([]parquet.Statistics, error) { return parquet.ReadColumnIndex(data, len(pages)) })
	if stats == nil {
		return all, err
	}
	nulls, counted := int64(0), chunk.Stats.Nulls >= 0
	for i, p := range pages {
		end := n
		if i+1 < len(pages) {
			end = pages[i+1].Row
		}
		r, ok := c.rangeOf(stats[i], end-p.Row)
		if !ok {
			return all, nil
		}
		if c.MayMatch(r) {
			match = append(match, rows{p.Row, end})
		}
		nulls, counted = nulls+stats[i].Nulls, counted && stats[i].Nulls >= 0
	}
	if counted && nulls != chunk.Stats.Nulls {
		return all, nil
	}
	return match, nil
}

// intersect returns the rows that are in both lists, which are in order. Adjacent ranges are merged.
func intersect(a, b []rows) (out []rows) {
	for len(a) > 0 && len(b) > 0 {
		both := rows{max(a[0].from, b[0].from), min(a[0].to, b[0].to)}
		if last := len(out) - 1; both.from < both.to && last >= 0 && out[last].to == both.from {
			out[last].to = both.to
		} else if both.from < both.to {
			out = append(out, both)
		}
		if a[0].to < b[0].to {
			a = a[1:]
		} else {
			b = b[1:]
		}
	}
	return out
}

// indexRatio is how much larger an index may be in memory.
const indexRatio = 8

// readIndex reads a page index or a Bloom filter. The data can be read without them, so it returns nil for one that is damaged, or too large
// for the task's memory.
func readIndex[E any](f *file, s parquet.Span, decode func(data []byte) ([]E, error)) ([]E, error) {
	size := int(s.Bytes * indexRatio)
	if size == 0 || size > f.memory.share() {
		return nil, nil
	}
	if err := f.memory.take(size, "to read an index"); isTooLarge(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer f.memory.drop(size)
	data, err := f.readNow(s.Start, int(s.Bytes))
	if err != nil {
		return nil, err
	}
	index, _ := decode(data) //nolint:errcheck // the index is nil then
	return index, nil
}

// pagePlaces returns the places of a chunk's pages; nil if it has no usable index.
func (f *file) pagePlaces(c *parquet.Chunk, rows int64) ([]parquet.PagePlace, error) {
	places, err := readIndex(f, c.OffsetIndex, func(data []byte) ([]parquet.PagePlace, error) { return parquet.ReadOffsetIndex(data, c, rows) })
	if places == nil {
		c.OffsetIndex = parquet.Span{} // it is not read again
	}
	return places, err
}

// bloom returns the Bloom filter of a chunk; nil if it is of an unknown kind, or too large to be worth it.
func (f *file) bloom(c *parquet.Chunk) ([]byte, error) {
	ask := int(min(parquet.BloomHeadBytes, f.in.Size-c.Bloom.Start))
	data, err := f.readNow(c.Bloom.Start, ask)
	if err != nil {
		return nil, err
	}
	head, n, _ := parquet.ReadBloomHeader(data) //nolint:errcheck // the filter is empty then
	span := parquet.Span{Start: c.Bloom.Start + int64(head), Bytes: int64(n)}
	if span.Bytes > min(f.in.Size-span.Start, c.Bytes) {
		return nil, nil
	}
	return readIndex(f, span, func(data []byte) ([]byte, error) { return data, nil })
}
