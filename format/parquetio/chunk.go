package parquetio

import (
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/format/parquetio/internal/zstdenc"
	"fletch/internal/base/data/bufpool"
)

// pageBytes is the size at which a page ends, before it is encoded.
const pageBytes = 1 << 20

// chunkWriter collects the pages of one column for a row group.
type chunkWriter struct {
	node   *parquet.Node
	encode encode
	tally  *tally // of all row groups; nil unless the file belongs to a table

	// The page that is being filled:
	values   *flat.Values
	def, rep []uint8
	entries  int
	rows     int64 // before it, in the row group

	dict     *dictionary // nil: the column needs none, or it is closed
	dictPage pageList    // of a closed dictionary
	data     pageList
	places   []parquet.PagePlace
	stats    []parquet.Statistics
	done     parquet.ChunkPages

	firstPage, dictValues compressibility // for fileBytes
}

func (c *chunkWriter) reset() {
	*c = chunkWriter{
		node: c.node, encode: c.encode, tally: c.tally,
		values: c.values, def: c.def, rep: c.rep, dict: newDictionary(c.node.Width()),
	}
	// Java's writers give this type no dictionary by default, so the engines that read tables may not expect one.
	if c.tally != nil && c.node.Type == parquet.FixedLenByteArray {
		c.dict = nil
	}
}

// add adds the entries of some rows, which are whole.
func (c *chunkWriter) add(a arrow.Array, e entries) error {
	if c.node.MaxDef > 0 {
		c.def = append(grow(c.def, e.n), e.def...)
	}
	if c.node.MaxRep > 0 {
		c.rep = append(grow(c.rep, e.n), e.rep...)
	}
	c.entries += e.n
	if e.rows == nil {
		return c.addValues(a, nil, e.n)
	}
	rows, n := bufpool.GetSlice[int32](e.n), 0
	defer bufpool.PutSlice(rows)
	for _, row := range e.rows {
		rows[n], n = row, n+one(row >= 0)
	}
	return c.addValues(a, rows[:n], n)
}

// addValues adds the n values in some rows, or in all if rows is nil.
func (c *chunkWriter) addValues(a arrow.Array, rows []int32, n int) error {
	c.values.Fixed = grow(c.values.Fixed, n*c.values.Width)
	return c.encode(c.values, a, rows)
}

// openBytes returns the size of the page that is being filled. It can't be spilled.
func (c *chunkWriter) openBytes() int { return c.values.Size() + len(c.def) + len(c.rep) }

// size returns the bytes of the column, in memory or spilled.
func (c *chunkWriter) size() int {
	n := c.dictPage.bytes + c.data.bytes + c.openBytes()
	if c.dict != nil {
		n += c.dict.size()
	}
	return n
}

// fileBytes estimates what the column takes in the file. The open page is going to be as small as earlier ones.
func (c *chunkWriter) fileBytes() int64 {
	n := int64(c.data.bytes)
	if c.done.Values == 0 {
		n += c.firstPage.bytesOf(c.values, c.node.Type)
	} else {
		n += n * int64(c.entries) / c.done.Values
	}
	if c.dict != nil {
		n += c.dictValues.bytesOf(c.dict.values, c.node.Type)
	}
	return n + int64(c.dictPage.bytes)
}

// endPage compresses the page. rows is how many rows of the group there are up to here.
func (c *chunkWriter) endPage(rows int64) {
	if c.entries == 0 {
		return
	}
	h := parquet.PageHeader{Kind: parquet.DataPage, Values: c.entries, Encoding: parquet.PlainEncoding}
	stats := parquet.Statistics{Nulls: int64(c.entries - c.values.Len()), AllNull: c.values.Len() == 0}
	numbers, coded := c.numbers()
	p := borrowPacker()
	defer p.recycle()
	p.addLevels(c.rep, c.node.MaxRep)
	p.addLevels(c.def, c.node.MaxDef)
	var page []byte
	if coded {
		h.Encoding = parquet.RLEDictionary
		stats.Min, stats.Max = extremesOf(c.node, c.dict.valuesOf(numbers))
		page = c.pack(p, &h, p.indices(numbers, c.dict.values.Len()))
		bufpool.PutSlice(numbers)
	} else {
		stats.Min, stats.Max = extremesOf(c.node, c.values)
		page = c.pack(p, &h, p.plain(c.values, c.node.Type))
	}
	if c.tally != nil {
		c.tally.add(c.values, stats)
	}
	stats.Min, stats.Max = boundsOf(c.node, stats.Min, stats.Max)
	if c.values.Size() > 2*pageBytes { // the buffers of a large record are not kept
		c.values, c.def, c.rep = flat.NewValues(c.node.Width()), nil, nil
	}
	c.places = append(c.places, parquet.PagePlace{Start: int64(c.data.bytes), Bytes: int64(len(page)), Row: c.rows})
	c.data.add(page)
	c.stats = append(c.stats, stats)
	c.done.Values += int64(c.entries)
	c.values.Reset()
	c.def, c.rep, c.entries, c.rows = c.def[:0], c.rep[:0], 0, rows
}

// numbers returns the page's values as dictionary indices. It returns false if the page must be written without a dictionary.
func (c *chunkWriter) numbers() ([]uint32, bool) {
	if c.dict == nil || c.values.Len() == 0 {
		return nil, false
	}
	numbers, ok := c.dict.number(c.values)
	if !ok {
		c.closeDictionary()
	}
	return numbers, ok
}

// closeDictionary makes a page of the dictionary. The following pages of the row group are written without it.
func (c *chunkWriter) closeDictionary() {
	if c.dict == nil {
		return
	}
	if c.dict.values.Len() > 0 {
		h := parquet.PageHeader{Kind: parquet.DictionaryPage, Values: c.dict.values.Len(), Encoding: parquet.PlainEncoding}
		p := borrowPacker()
		defer p.recycle()
		c.dictPage.add(c.pack(p, &h, p.plain(c.dict.values, c.node.Type)))
	}
	c.dict.recycle()
	c.dict = nil
}

// pack returns a page with its header.
func (c *chunkWriter) pack(p *pagePacker, h *parquet.PageHeader, values zstdenc.Section) []byte {
	page := p.pack(h, values)
	c.done.Size += int64(len(page) - h.Compressed + h.Size)
	alike := func(n parquet.PageCount) bool { return n.Kind == h.Kind && n.Encoding == h.Encoding }
	i := slices.IndexFunc(c.done.Pages, alike)
	if i < 0 {
		i = len(c.done.Pages)
		c.done.Pages = append(c.done.Pages, parquet.PageCount{Kind: h.Kind, Encoding: h.Encoding})
	}
	c.done.Pages[i].Count++
	return page
}

// write writes the pages, which begin at an offset of the file, and describes them.
func (c *chunkWriter) write(out io.Writer, at int64) (parquet.ChunkPages, error) {
	c.done.Codec, c.done.Encodings = parquet.Zstd, []parquet.Encoding{parquet.PlainEncoding, parquet.RLE}
	if c.closeDictionary(); c.dictPage.bytes > 0 {
		if err := c.dictPage.write(out); err != nil {
			return c.done, err
		}
		c.done.Dictionary = parquet.Span{Start: at, Bytes: int64(c.dictPage.bytes)}
		c.done.Encodings = append(c.done.Encodings, parquet.RLEDictionary)
		at += int64(c.dictPage.bytes)
	}
	c.done.Data = parquet.Span{Start: at, Bytes: int64(c.data.bytes)}
	for i := range c.places {
		c.places[i].Start += at
	}
	c.done.Stats = total(c.node, c.stats)
	return c.done, c.data.write(out)
}

// recycle gives up the memory for open pages, after the last one.
func (c *chunkWriter) recycle() {
	recycleValues(c.values)
	bufpool.Put(c.values.Bytes)
	bufpool.Put(c.def)
	bufpool.Put(c.rep)
	c.values, c.def, c.rep = flat.NewValues(c.node.Width()), nil, nil
}

// total combines the statistics of a column's pages.
func total(n *parquet.Node, parts []parquet.Statistics) parquet.Statistics {
	all := parquet.Statistics{AllNull: true}
	var bounds [][]byte
	for _, s := range parts {
		all.Nulls, all.AllNull = all.Nulls+s.Nulls, all.AllNull && s.AllNull
		bounds = append(bounds, s.Min, s.Max)
	}
	if !slices.ContainsFunc(parts, lacksBounds) {
		all.Min, all.Max = extremesAmong(n, bounds...)
	}
	return all
}

// lacksBounds reports whether a page has values, but no bounds.
func lacksBounds(s parquet.Statistics) bool { return !s.AllNull && (s.Min == nil || s.Max == nil) }

// pageStatistics returns the statistics for the index of the pages. There can be none if a page lacks bounds.
func (c *chunkWriter) pageStatistics() []parquet.Statistics {
	if slices.ContainsFunc(c.stats, lacksBounds) {
		return nil
	}
	return c.stats
}
