package parquetio

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"math"

	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/bufpool"
)

// pages reads the pages of a column chunk.
type pages struct {
	stream       stream
	chunk        *parquet.Chunk
	decompressor *parquet.Decompressor

	dict     *chunkDictionary // nil while it is not needed
	dictAt   int64            // where its page is in the file; zero if none was found
	dictHeld int

	// The data page that is being read:
	pageAt  int64 // where it is in the file
	values  parquet.Decoder
	def     []uint8 // by entry; nil: each has a value
	rep     []uint8 // by entry; nil: each is a row
	at, len int     // entries
	held    int
	// unpacked is the memory for decompressed pages. Nothing refers to a page once the next one begins.
	unpacked []byte
	window   parquet.Window // takes its place for a large page of strings

	// sharedValues is the number of values from which a data page is shared with other tasks; zero if no page is.
	sharedValues int64
	// These keep the current pages available to those tasks.
	sharedDict, sharedData *sharedPage
}

// close ends the chunk.
func (p *pages) close() {
	if p.stream.file == nil {
		return
	}
	p.stream.file.memory.drop(p.held + p.dictHeld)
	p.stream.suspend()
	bufpool.Put(p.def)
	bufpool.Put(p.window.Spare())
	if bufpool.Put(p.unpacked); p.dict != nil && p.sharedDict == nil {
		bufpool.Put(p.dict.stored.Fixed)
	}
	*p = pages{decompressor: p.decompressor}
}

// suspend gives up all memory. The position stays.
func (p *pages) suspend() {
	p.dropDictionary()
	p.stream.file.memory.drop(p.held)
	p.held, p.values, p.def, p.rep, p.unpacked, p.window = 0, nil, nil, nil, nil, parquet.Window{}
	p.sharedData = nil
	p.stream.suspend()
}

// resume takes the memory for reading, and reads again what suspend has given up.
func (p *pages) resume(c *leaf) error {
	if err := p.stream.resume(); err != nil || p.at == p.len {
		return err
	}
	at := p.at
	if err := p.stream.seek(p.pageAt); err != nil {
		return err
	}
	if _, err := p.next(c, 0); err != nil {
		return err
	}
	if at >= p.len {
		return errors.New("the file was changed while the job ran: run the job again once nothing writes to it")
	}
	return p.skip(c, at)
}

// skip leaves out the next n entries of the page.
func (p *pages) skip(c *leaf, n int) error {
	values := n
	if p.def != nil {
		values = count(p.def[p.at:p.at+n], c.node.MaxDef)
	}
	if p.at += n; c.as == nil || p.at == p.len {
		return nil
	}
	return parquet.Skip(p.values, values, c.node.Width())
}

// maxPageBytes is more than writers put into a page, and keeps offsets within 31 bits.
const maxPageBytes = 1 << 29

// headerBytes is read at first for the header of a page.
const headerBytes = 1 << 10

// header reads the header of the next page.
func (p *pages) header() (parquet.PageHeader, error) {
	for ask := headerBytes; ; ask *= 8 { // statistics can make a header long
		data, err := p.stream.peek(ask)
		if err != nil {
			return parquet.PageHeader{}, err
		}
		h, n, err := parquet.ReadPageHeader(data)
		if errors.Is(err, parquet.ErrMore) && len(data) >= ask && ask < 16<<20 {
			continue
		}
		if err == nil && (h.Size > maxPageBytes || h.Compressed > maxPageBytes) {
			err = fmt.Errorf("a page has %d bytes, which is more than Fletch reads: write the file with smaller pages", max(h.Size, h.Compressed))
		}
		if err != nil {
			return h, err
		}
		_, err = p.stream.take(n)
		return h, err
	}
}

// skipped counts what was left out.
type skipped struct{ rows, entries int64 }

// next reads up to the next page with data. It leaves out pages that lie within the next skip rows, and stops after the last of these rows.
func (p *pages) next(c *leaf, skip int64) (out skipped, err error) {
	for {
		at := p.stream.pos
		h, err := p.header()
		if err != nil {
			return out, err
		}
		rows := int64(h.Rows)
		if rows < 0 && c.node.MaxRep == 0 {
			rows = int64(h.Values)
		}
		switch isData := h.Kind == parquet.DataPage || h.Kind == parquet.DataPageV2; {
		case h.Kind == parquet.DictionaryPage:
			err = p.dictionary(c, &h, at, skip)
		case isData && (rows < 0 || rows > skip-out.rows):
			p.pageAt = at
			return out, p.data(c, &h)
		default:
			err = p.stream.seek(p.stream.pos + int64(h.Compressed))
			if isData {
				out = skipped{out.rows + rows, out.entries + int64(h.Values)}
			}
		}
		if err != nil || skip > 0 && out.rows == skip {
			return out, err
		}
	}
}

// leading reads the dictionary, if there is one before the first data page. skip rows are going to be left out.
func (p *pages) leading(c *leaf, first, skip int64) error {
	for p.stream.pos < first {
		at := p.stream.pos
		h, err := p.header()
		if err != nil {
			return err
		}
		if h.Kind == parquet.DictionaryPage {
			return p.dictionary(c, &h, at, skip)
		}
		if err := p.stream.seek(p.stream.pos + int64(h.Compressed)); err != nil {
			return err
		}
	}
	return nil
}

// stored reads a page as the file has it. It first takes memory of a size, which is added to held.
func (p *pages) stored(h *parquet.PageHeader, size int, held *int) ([]byte, error) {
	if err := p.hold(size, held); err != nil {
		return nil, err
	}
	data, err := p.stream.take(h.Compressed)
	if err == nil && h.HasCRC && crc32.ChecksumIEEE(data) != h.CRC {
		return nil, parquet.Damagef("the checksum of a page is wrong: the file is damaged")
	}
	return data, err
}

func (p *pages) hold(size int, held *int) error {
	return p.stream.file.memory.takeFor(held, size, "to read a page")
}

// body reads a page, whose first bytes may not be compressed. The memory that it takes is added to held.
func (p *pages) body(h *parquet.PageHeader, plain int, held *int) ([]byte, error) {
	isPacked, size := p.chunk.Codec != parquet.Uncompressed && h.IsCompressed, h.Compressed
	if isPacked {
		size += h.Size
	}
	packed, err := p.stored(h, size, held)
	if err != nil || !isPacked {
		return packed, err
	}
	if cap(p.unpacked) < h.Size {
		bufpool.Put(p.unpacked)
		p.unpacked = bufpool.Get(h.Size)
	}
	data := p.unpacked[:h.Size]
	p.stream.file.memory.drop(h.Compressed)
	*held -= h.Compressed
	return data, p.decompress(data, packed, plain)
}

// decompress fills the body of a page, whose first bytes are not compressed.
func (p *pages) decompress(body, packed []byte, plain int) error {
	if plain > len(body) {
		return errCut
	}
	copy(body, packed[:plain])
	if err := p.decompressor.Decompress(p.chunk.Codec, body[plain:], packed[plain:]); err != nil {
		return parquet.Damagef("a page can't be decompressed (%v): %w", p.chunk.Codec, err)
	}
	return nil
}

// fullDictionary is the size from which a writer may have given a dictionary up. Most do so at 1 MiB.
const fullDictionary = 900 << 10

// dictionary reads the dictionary page that begins at a place of the file. If the pages after the first skip rows may not need it, it is left
// until one does.
func (p *pages) dictionary(c *leaf, h *parquet.PageHeader, at, skip int64) error {
	p.dropDictionary()
	if p.dictAt = at; h.Size >= fullDictionary && skip >= int64(h.Values) && skip > 0 {
		return p.stream.seek(p.stream.pos + int64(h.Compressed))
	}
	stored, err := p.dictionaryValues(c, h)
	if err != nil || c.as == nil {
		return err
	}
	if size := h.Values * c.codec.Width; c.codec.Convert != nil && p.chunk.Values > 2*int64(h.Values) { // see fieldsOf
		if err := p.hold(size, &p.dictHeld); err != nil {
			return err
		}
	}
	p.dict = newChunkDictionary(stored)
	return nil
}

// dictionaryValues reads the values of a dictionary page. They are nil if the column needs none.
func (p *pages) dictionaryValues(c *leaf, h *parquet.PageHeader) (_ *flat.Values, err error) {
	if c.as != nil && p.shares(h) {
		if p.sharedDict, err = p.shared(c, h, &p.dictHeld); err != nil {
			return nil, err
		}
		return new(*p.sharedDict.dict), nil // a lookup may replace its slices by longer ones
	}
	// Data pages may be much smaller, so they don't get this buffer.
	defer func(unpacked []byte) { bufpool.Put(p.unpacked); p.unpacked = unpacked }(p.unpacked)
	p.unpacked = nil
	data, err := p.body(h, 0, &p.dictHeld)
	if err != nil || c.as == nil {
		return nil, err
	}
	size, asNeeded := h.Values*c.node.Width(), c.node.Type != parquet.Boolean && c.node.Calendar == nil
	if p.unpacked != nil && asNeeded && size > 0 && size <= len(data) {
		p.unpacked = nil
		return &flat.Values{Width: c.node.Width(), Fixed: data[:size]}, nil
	}
	return decodeDictionary(c.node, data, h.Values)
}

// decodeDictionary returns copies of the n values in a dictionary page.
func decodeDictionary(column *parquet.Node, data []byte, n int) (*flat.Values, error) {
	values := flat.NewValues(column.Width())
	if room := bufpool.Unzeroed(len(data))[:0]; values.Width == 0 {
		values.Bytes = room
	} else {
		values.Fixed = room
	}
	decoder, err := parquet.NewDecoder(column, parquet.PlainEncoding, data, n, nil)
	if err != nil {
		return nil, err
	}
	if done, err := decoder.Decode(values, n, math.MaxInt32); err != nil || done < n {
		return nil, cmp.Or(err, errCut)
	}
	return values, nil
}

func (p *pages) dropDictionary() {
	p.stream.file.memory.drop(p.dictHeld)
	p.dict, p.dictHeld, p.sharedDict = nil, 0, nil
}

// dictionaryAgain reads a dictionary that was dropped, and returns to the current place.
func (p *pages) dictionaryAgain(c *leaf) error {
	back := p.stream.pos
	if err := p.stream.seek(p.dictAt); err != nil {
		return err
	}
	if err := p.leading(c, p.dictAt+1, 0); err != nil {
		return err
	}
	return p.stream.seek(back)
}

// data begins a data page.
func (p *pages) data(c *leaf, h *parquet.PageHeader) error {
	p.stream.file.memory.drop(p.held)
	bufpool.Put(p.def)
	p.held, p.def, p.rep, p.at, p.len, p.sharedData = 0, nil, nil, 0, 0, nil
	if h.Values == 0 {
		return p.stream.seek(p.stream.pos + int64(h.Compressed))
	}
	isDict := h.Encoding == parquet.PlainDictionary || h.Encoding == parquet.RLEDictionary
	if !isDict && h.Size >= minReadBytes { // the dictionary was full; a small page may just have no values
		p.dropDictionary()
	} else if isDict && p.dict == nil && p.dictAt > 0 && c.as != nil {
		if err := p.dictionaryAgain(c); err != nil {
			return err
		}
	}
	canWindow := h.IsCompressed && h.DefEncoding != parquet.BitPacked && parquet.Windowed(p.chunk.Codec, h.Size)
	shares := p.shares(h)
	if canWindow && c.takesViews(h) && !shares {
		return p.windowed(c, h)
	}
	if p.window = (parquet.Window{}); shares {
		page, err := p.shared(c, h, &p.held)
		if err != nil {
			return err
		}
		bufpool.Put(p.unpacked)
		p.sharedData, p.unpacked = page, nil
		return p.decode(c, h, page.body, &page.marks)
	}
	data, err := p.body(h, h.DefBytes+h.RepBytes, &p.held)
	if err != nil {
		return err
	}
	return p.decode(c, h, data, nil)
}

// decode begins the levels and the values of a decompressed data page. Marks may be nil.
func (p *pages) decode(c *leaf, h *parquet.PageHeader, data []byte, marks *parquet.Bookmarks) error {
	data, present, err := p.allLevels(c, h, data)
	if err != nil || c.as == nil {
		return err
	}
	if c.takesViews(h) {
		p.values = parquet.NewViewsOf(data, present, marks)
		return nil
	}
	var dict *flat.Values
	if p.dict != nil {
		dict = p.dict.stored
	}
	p.values, err = parquet.NewDecoder(c.node, h.Encoding, data, present, dict)
	return err
}
