package parquetio

import (
	"encoding/binary"
	"errors"
	"math"

	"fletch/engine/plan/where"
	"fletch/format/internal/parquet"
)

// mayMatch compares the condition with the statistics of a set of rows, whose count may be unknown.
func (f *filter) mayMatch(s *source, stats parquet.Statistics, rows int64) bool {
	r := where.Range{Nulls: stats.Nulls != 0, AllNull: stats.AllNull || stats.Nulls == rows && rows > 0}
	if !r.AllNull && (!stats.Old || oldOrder(s.node)) {
		r.Min, r.Max = f.bound(s, stats.Min), f.bound(s, stats.Max)
	}
	return f.MayMatch(r)
}

// oldOrder reports whether the statistics of older files are right for a column. They compare unsigned numbers and strings as if these were
// signed.
func oldOrder(n *parquet.Node) bool {
	s, ok := sourceOf(n)
	return ok && s.signed || n.Type == parquet.Boolean || n.Logical.Kind == parquet.Date || n.Logical.Kind == parquet.Timestamp
}

// bound decodes a bound. It returns Null if there is none, or one of no use.
func (f *filter) bound(s *source, stored []byte) where.Value {
	if stored == nil || s.node.Type == parquet.Int96 || s.node.Logical.Kind == parquet.Float16 {
		return where.Value{}
	}
	v := parquet.NewValues(s.node.Width())
	switch {
	case v.Width == 0:
		v.Append(stored)
	case v.Width != len(stored):
		return where.Value{}
	default:
		v.Fixed = append(make([]byte, 0, 8), stored...)
	}
	if s.codec.convert != nil {
		converted := parquet.NewValues(s.codec.width)
		s.codec.convert(converted, v, func(int, string) {})
		v = converted
	}
	out := f.value(v, 0)
	if out.Kind == where.Float && math.IsNaN(out.Float) {
		return where.Value{}
	}
	return out
}

// inBloom reports whether a Bloom filter may have one of the values that the condition wants.
func (f *filter) inBloom(s *source, bloom []byte) bool {
	for _, v := range f.Values {
		stored, ok := storedAs(s.node, v)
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
func (f *file) prune(t *table, filters []*filter, g *parquet.Group, within rows) ([]rows, error) {
	out := []rows{within}
	for _, c := range filters {
		s, chunk := t.columns[c.column], &g.Columns[c.column]
		if !c.mayMatch(s, chunk.Stats, g.Rows) {
			return nil, nil
		}
		if c.Is == where.Equal && chunk.Bloom.Start > 0 {
			bloom, err := f.bloom(chunk)
			if err != nil {
				return nil, err
			}
			if bloom != nil && !c.inBloom(s, bloom) {
				return nil, nil
			}
		}
		if chunk.ColumnIndex.Bytes == 0 || chunk.OffsetIndex.Bytes == 0 {
			continue
		}
		pages, err := f.pagePlaces(chunk, g.Rows)
		if err != nil {
			return nil, err
		}
		stats, err := f.pageStatistics(chunk, len(pages))
		if err != nil {
			return nil, err
		}
		var match []rows
		for i, p := range pages {
			end := g.Rows
			if i+1 < len(pages) {
				end = pages[i+1].Row
			}
			if c.mayMatch(s, stats[i], end-p.Row) {
				match = append(match, rows{p.Row, end})
			}
		}
		out = intersect(out, match)
	}
	return out, nil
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

// maxIndexBytes is more than the indexes and Bloom filters of a chunk take. Larger ones are not used.
const maxIndexBytes = 64 << 20

// part reads a page index or a Bloom filter. The caller releases as much memory as the result is long.
func (f *file) part(s parquet.Span) ([]byte, error) {
	if s.Bytes > maxIndexBytes {
		return nil, errors.New("an index is larger than any that makes sense: the file is damaged")
	}
	if err := f.hold(s.Bytes * indexRatio); err != nil {
		return nil, err
	}
	return f.readNow(s.Start, int(s.Bytes))
}

// indexRatio is how much larger an index may be in memory.
const indexRatio = 8

func (f *file) release(s parquet.Span) {
	f.memory.drop(int(s.Bytes * indexRatio))
	f.held -= int(s.Bytes * indexRatio)
}

func (f *file) pagePlaces(c *parquet.Chunk, rows int64) ([]parquet.PagePlace, error) {
	data, err := f.part(c.OffsetIndex)
	if err != nil {
		return nil, err
	}
	defer f.release(c.OffsetIndex)
	return parquet.ReadOffsetIndex(data, c, rows)
}

func (f *file) pageStatistics(c *parquet.Chunk, pages int) ([]parquet.Statistics, error) {
	data, err := f.part(c.ColumnIndex)
	if err != nil {
		return nil, err
	}
	defer f.release(c.ColumnIndex)
	return parquet.ReadColumnIndex(data, pages)
}

// bloom returns the Bloom filter of a chunk; nil if it is too large to be worth it.
func (f *file) bloom(c *parquet.Chunk) ([]byte, error) {
	ask := int(min(parquet.BloomHeadBytes, f.in.Size-c.Bloom.Start))
	data, err := f.readNow(c.Bloom.Start, ask)
	if err != nil {
		return nil, err
	}
	head, n, err := parquet.ReadBloomHeader(data)
	if err != nil {
		return nil, err
	}
	start := c.Bloom.Start + int64(head)
	if int64(n) > min(f.in.Size-start, maxIndexBytes) || int64(n) > c.Bytes {
		return nil, nil
	}
	span := parquet.Span{Start: start, Bytes: int64(n)}
	defer f.release(span)
	return f.part(span)
}
