package gather

import (
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/zerocopy"
)

// Piece is some rows of a Source that are packed together. Their packed form is the buffers of their Arrow columns, depth
// first, without metadata or padding: see docs/format/shuffle.md.
type Piece struct {
	Rows []uint32 // in increasing order
	// Measure adds the size of the packed form to Bytes, and what Source.RowBytes counts to RowBytes.
	Bytes, RowBytes int
	// Pack appends the packed form to To, which must have the capacity for it. It may overwrite all of that capacity.
	To []byte
}

// Measure chooses how the columns are packed, and finds the sizes of pieces.
func (s *Source) Measure(pieces []Piece) {
	for i := range pieces {
		pieces[i].RowBytes += len(pieces[i].Rows)
	}
	chooseEncodings(s.columns, s.key())
	eachColumn(s.columns, pieces, (*view).measure)
}

// key returns the first column, or nil if there is none.
func (s *Source) key() *view {
	if len(s.columns) == 0 {
		return nil
	}
	return &s.columns[0]
}

// Pack copies the rows of measured pieces straight to their packed forms.
func (s *Source) Pack(pieces []Piece) { eachColumn(s.columns, pieces, (*view).pack) }

// eachColumn calls visit with each piece and column, depth first. It finishes a column before it begins the next one, so
// that the column stays in the processor's cache while the pieces pick their rows.
func eachColumn(columns []view, pieces []Piece, visit func(*view, *Piece)) {
	for c := range columns {
		v := &columns[c]
		for i := range pieces {
			visit(v, &pieces[i])
		}
		if v.kind == arrow.STRUCT {
			eachColumn(v.children, pieces, visit)
		}
	}
}

// span returns the elements of a row of a list.
func (v *view) span(row uint32) (lo, hi int) {
	if v.kind == arrow.FIXED_SIZE_LIST {
		return int(row) * v.size, int(row+1) * v.size
	}
	return int(v.offsets[row] - v.offsets[0]), int(v.offsets[row+1] - v.offsets[0])
}

// eachElement is eachColumn for the elements of a piece's lists.
func (v *view) eachElement(p *Piece, visit func(*view, *Piece)) {
	rows, elements := p.Rows, bufpool.GetSlice[uint32](v.length(p.Rows))[:0]
	for _, row := range rows {
		for at, hi := v.span(row); at < hi; at++ {
			elements = append(elements, uint32(at))
		}
	}
	p.Rows = elements
	eachColumn(v.children, unsafe.Slice(p, 1), visit)
	p.Rows = rows
	bufpool.PutSlice(elements)
}

// flat reports whether a list's elements are numbers without nulls, so that those of a row can be copied at once.
func (v *view) flat() bool { return v.children[0].width > 0 && v.children[0].valid == nil }

// length returns the bytes of some rows' strings, or the elements of their lists.
func (v *view) length(rows []uint32) (n int) {
	if v.kind == arrow.FIXED_SIZE_LIST {
		return len(rows) * v.size
	}
	offsets := v.offsets
	for _, r := range rows {
		n += int(uint32(offsets[r+1] - offsets[r]))
	}
	return n
}

func (v *view) measure(p *Piece) {
	n := len(p.Rows)
	if p.Bytes++; v.flags&flagNulls != 0 {
		p.Bytes += bitmapBytes(n)
	}
	var plain, packed int
	switch narrow := v.flags&flagNarrow != 0; v.kind {
	case arrow.BOOL:
		plain, packed = n, bitmapBytes(n)
	case arrow.STRING, arrow.BINARY:
		length := v.length(p.Rows)
		if plain, packed = 4*n+length, 4*(n+1)+length; narrow {
			packed = n + length
		}
	case arrow.LIST:
		plain, packed = 4*n, 4*(n+1)
		v.measureElements(p)
	case arrow.FIXED_SIZE_LIST:
		v.measureElements(p)
	default:
		if plain, packed = n*v.width, n*v.width; narrow {
			packed = windowBytes + v.width + n*v.window.width
		}
	}
	if p.RowBytes += plain; v.flags&flagKey == 0 {
		p.Bytes += packed
	}
}

func (v *view) measureElements(p *Piece) {
	if !v.flat() {
		v.eachElement(p, (*view).measure)
		return
	}
	size := v.length(p.Rows) * v.children[0].width
	p.Bytes += 1 + size
	p.RowBytes += size
}

// extend appends n bytes with undefined contents, and returns them.
func (p *Piece) extend(n int) []byte {
	p.To = p.To[:len(p.To)+n]
	return p.To[len(p.To)-n:]
}

// extendOffsets appends the offsets of a column, and returns those after the first one.
func (p *Piece) extendOffsets() (ends []int32) {
	offsets := zerocopy.Slice[int32](p.extend(4 * (len(p.Rows) + 1)))
	offsets[0] = 0
	return offsets[1:]
}

func (v *view) pack(p *Piece) {
	if p.extend(1)[0] = v.flags; v.flags&flagNulls != 0 {
		gatherBits(p.extend(bitmapBytes(len(p.Rows))), v.valid, v.bit, p.Rows)
	}
	if v.flags&flagKey != 0 {
		return
	}
	switch v.kind {
	case arrow.STRUCT:
	case arrow.BOOL:
		gatherBits(p.extend(bitmapBytes(len(p.Rows))), v.values, v.bit, p.Rows)
	case arrow.STRING, arrow.BINARY:
		v.packTexts(p)
	case arrow.LIST, arrow.FIXED_SIZE_LIST:
		v.packLists(p)
	default:
		v.packFixed(p)
	}
}

func (v *view) packLists(p *Piece) {
	if v.kind == arrow.LIST {
		ends, end := p.extendOffsets(), int32(0)
		for i, r := range p.Rows {
			end += v.offsets[r+1] - v.offsets[r]
			ends[i] = end
		}
	}
	if !v.flat() {
		v.eachElement(p, (*view).pack)
		return
	}
	p.extend(1)[0] = 0
	values, width := v.children[0].values, v.children[0].width
	for _, row := range p.Rows {
		lo, hi := v.span(row)
		copy(p.extend((hi-lo)*width), values[lo*width:])
	}
}

func (v *view) packTexts(p *Piece) {
	if v.flags&flagNarrow == 0 {
		ends := p.extendOffsets()
		p.extend(gatherBinary(p.To[len(p.To):cap(p.To)], 0, ends, v, p.Rows))
		return
	}
	lengths := p.extend(len(p.Rows))
	p.extend(gatherBinary(p.To[len(p.To):cap(p.To)], 0, lengths, v, p.Rows))
	start := byte(0)
	for i, end := range lengths { // the low bytes of two ends tell the length between them
		lengths[i], start = end-start, end
	}
}

func (v *view) packFixed(p *Piece) {
	w := window{0, v.width}
	if v.flags&flagNarrow != 0 {
		w = v.window
		copy(p.extend(windowBytes), []byte{byte(w.offset), byte(w.width)})
		copy(p.extend(v.width), v.values)
	}
	if w.width > 0 {
		windowLoops[w.width].gather(p.extend(len(p.Rows)*w.width), v.values[w.offset:], v.width, p.Rows)
	}
}
