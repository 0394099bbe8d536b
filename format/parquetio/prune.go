package parquetio

import (
	"encoding/binary"
	"math"
	"slices"

	"fletch/format/internal/cast"
	"fletch/format/internal/parquet"
)

// rows is a range of rows of a row group.
type rows struct{ from, to int64 }

// rangesOf returns the ranges that a set of rows consists of.
func rangesOf(set spans[int64]) (out []rows) {
	edges := set.and(spans[int64]{edges: []int64{0, math.MaxInt64}}).edges
	for ; len(edges) > 0; edges = edges[2:] {
		out = append(out, rows{edges[0], edges[1]})
	}
	return out
}

func (m *member) prune(f *file, g *parquet.Group) (spans[int64], filter, error) {
	chunk := &g.Columns[m.column]
	if some, all := m.overlap(m.extentOf(f, g)); all {
		return everything, nil, nil
	} else if !some {
		return spans[int64]{}, m, nil
	} else if m.node.Constant != nil { // the indexes would be those of its host
		return everything, m, nil
	}
	wanted := m.wanted()
	hasBloom := wanted != nil && chunk.Bloom.Start > 0
	if f.indexes != nil {
		if hasBloom && chunk.Bloom.Bytes <= chunk.Bytes {
			*f.indexes = append(*f.indexes, spanOf(parquet.Span{Start: chunk.Bloom.Start, Bytes: max(chunk.Bloom.Bytes, parquet.BloomHeadBytes)}))
		}
		*f.indexes = append(*f.indexes, spanOf(chunk.ColumnIndex), spanOf(chunk.OffsetIndex))
		return everything, m, nil
	}
	if hasBloom {
		bloom, err := f.bloom(chunk)
		if err != nil || bloom != nil && !slices.ContainsFunc(wanted, func(stored []byte) bool { return parquet.InBloom(bloom, stored) }) {
			return spans[int64]{}, m, err
		}
	}
	match, err := m.prunePages(f, chunk, g.Rows)
	return match, m, err
}

// overlap reports whether some of the rows with an extent may match, and whether all of them do.
func (m *member) overlap(e extent) (some, all bool) {
	switch {
	case e.allNull:
		return m.nulls, m.nulls
	case e.keys == nil:
		some = true
	case e.keys.Width == 0:
		some, all = m.texts.overlap(textAt(e.keys, 0), textAt(e.keys, 1))
	default:
		some, all = m.numbers.overlap(keyAt(e.keys, 0), keyAt(e.keys, 1))
	}
	if m.float { // the bounds say nothing of NaN
		nan := m.numbers.has(infinity + 1)
		some, all = some || nan, all && nan
	}
	return some || e.nulls && m.nulls, all && (!e.nulls || m.nulls) && m.joined == nil
}

// wanted returns the values that match, as the column stores them. It returns nil unless they are single ones, each with only one form.
func (m *member) wanted() (stored [][]byte) {
	kind := storedType(m.node).Kind
	if m.nulls || m.texts.first || m.numbers.first || m.keys.Width == 0 && m.keys.Convert != nil || m.keys.Width > 0 && kind != cast.Int && kind != cast.Uint {
		return nil
	}
	for edges := m.texts.edges; len(edges) > 0; edges = edges[2:] {
		if len(edges) == 1 || edges[1] != edges[0]+"\x00" {
			return nil
		}
		stored = append(stored, []byte(edges[0]))
	}
	const neighbours = 16 // consecutive values are one range
	for edges := m.numbers.edges; len(edges) > 0; edges = edges[2:] {
		if len(edges) == 1 || edges[0] < 0 || edges[1]-edges[0] > neighbours || m.node.Type == parquet.Int32 && edges[1] > 1<<31 {
			return nil
		}
		for key := edges[0]; key < edges[1]; key++ {
			stored = append(stored, binary.LittleEndian.AppendUint64(nil, uint64(key))[:m.node.Width()])
		}
	}
	return stored
}

// prunePages returns the rows of the pages that may match. These are all n rows if the index is missing or contradicts itself.
func (m *member) prunePages(f *file, chunk *parquet.Chunk, n int64) (match spans[int64], err error) {
	if chunk.ColumnIndex.Bytes == 0 || !m.trust.Nulls {
		return everything, nil
	}
	pages, err := f.pagePlaces(chunk, n)
	if pages == nil {
		return everything, err
	}
	decode := func(data []byte) []parquet.Statistics { return parquet.ReadColumnIndex(data, len(pages)) }
	stats, err := readIndex(f, chunk.ColumnIndex, decode)
	if stats == nil {
		return everything, err
	}
	var matching []spans[int64]
	nulls, counted := int64(0), chunk.Stats.Nulls >= 0
	for i, p := range pages {
		end := n
		if i+1 < len(pages) {
			end = pages[i+1].Row
		}
		e, ok := m.extent(stats[i], end-p.Row)
		if !ok {
			return everything, nil
		}
		if some, _ := m.overlap(e); some {
			matching = append(matching, from(p.Row).and(from(end).not()))
		}
		nulls, counted = nulls+stats[i].Nulls, counted && stats[i].Nulls >= 0
	}
	if counted && nulls != chunk.Stats.Nulls {
		return everything, nil
	}
	return union(matching), nil
}

// indexRatio is how much larger an index may be in memory.
const indexRatio = 8

// readIndex reads a page index or a Bloom filter. The data can be read without them, so it returns nil for one that is damaged, or too large
// for the task's memory.
func readIndex[E any](f *file, s parquet.Span, decode func(data []byte) []E) ([]E, error) {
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
	return decode(data), nil
}

// pagePlaces returns the places of a chunk's pages; nil if it has no usable index.
func (f *file) pagePlaces(c *parquet.Chunk, rows int64) ([]parquet.PagePlace, error) {
	decode := func(data []byte) []parquet.PagePlace { return parquet.ReadOffsetIndex(data, c, rows) }
	return readIndex(f, c.OffsetIndex, decode)
}

// bloom returns the Bloom filter of a chunk; nil if it is of an unknown kind, or too large to be worth it.
func (f *file) bloom(c *parquet.Chunk) ([]byte, error) {
	ask := int(min(parquet.BloomHeadBytes, f.in.Size-c.Bloom.Start))
	data, err := f.readNow(c.Bloom.Start, ask)
	if err != nil {
		return nil, err
	}
	head, n := parquet.ReadBloomHeader(data)
	span := parquet.Span{Start: c.Bloom.Start + int64(head), Bytes: int64(n)}
	if span.Bytes > min(f.in.Size-span.Start, c.Bytes) {
		return nil, nil
	}
	return readIndex(f, span, func(data []byte) []byte { return data })
}
