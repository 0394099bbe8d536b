package parquet

import (
	"errors"
)

// PageKind says what a page holds.
type PageKind int32

// The kinds of pages.
const (
	DataPage PageKind = iota
	IndexPage
	DictionaryPage
	DataPageV2
)

// Encoding is how values or levels are written.
type Encoding int32

// The encodings.
const (
	PlainEncoding        Encoding = 0
	PlainDictionary      Encoding = 2 // in a dictionary page PlainEncoding, in a data page RLEDictionary
	RLE                  Encoding = 3
	BitPacked            Encoding = 4
	DeltaBinaryPacked    Encoding = 5
	DeltaLengthByteArray Encoding = 6
	DeltaByteArray       Encoding = 7
	RLEDictionary        Encoding = 8
	ByteStreamSplit      Encoding = 9
)

// PageHeader is what is before each page.
type PageHeader struct {
	Kind PageKind
	// Size and Compressed are the bytes of the page after and before decompression.
	Size, Compressed int
	Values           int // with nulls
	Rows             int // of a DataPageV2; otherwise -1
	Encoding         Encoding
	DefEncoding      Encoding // of a DataPage
	RepEncoding      Encoding
	// Of a DataPageV2, whose levels are never compressed:
	DefBytes, RepBytes int
	IsCompressed       bool
	CRC                uint32
	HasCRC             bool
}

// ErrMore means that a page header is longer than the given data.
var ErrMore = Damagef("the header of a page is incomplete")

// ReadPageHeader decodes the header that data begins with, and returns its length. ErrMore asks for more data.
func ReadPageHeader(data []byte) (h PageHeader, n int, err error) {
	d := &decoder{data: data, typ: thriftStruct}
	h = PageHeader{Kind: -1, Values: -1, Rows: -1, IsCompressed: true}
	d.structure(func(id int) {
		switch id {
		case 1:
			h.Kind = PageKind(d.int32())
		case 2:
			h.Size = int(int32(d.count()))
		case 3:
			h.Compressed = int(int32(d.count()))
		case 4:
			h.CRC, h.HasCRC = uint32(d.int32()), true
		case 5, 7, 8:
			d.structure(func(field int) { d.pageDetail(&h, id, field) })
		}
	})
	switch {
	case errors.Is(d.err, errShort):
		return h, 0, ErrMore
	case d.err != nil:
		return h, 0, Damagef("the header of a page is damaged: %w", d.err)
	case h.Kind != IndexPage && h.Values < 0 || h.Size < 0 || h.Compressed < 0 || h.DefBytes+h.RepBytes > h.Compressed:
		return h, 0, Damagef("the header of a page makes no sense: the file is damaged")
	}
	return h, d.at, nil
}

// pageDetail reads a field of the part of a header that belongs to one kind of pages.
func (d *decoder) pageDetail(h *PageHeader, kind, field int) {
	switch {
	case field == 1:
		h.Values = int(int32(d.count()))
	case field == 2 && kind != 8, field == 4 && kind == 8:
		h.Encoding = Encoding(d.int32())
	case field == 3 && kind == 5:
		h.DefEncoding = Encoding(d.int32())
	case field == 4 && kind == 5:
		h.RepEncoding = Encoding(d.int32())
	case field == 3 && kind == 8:
		h.Rows = int(int32(d.count()))
	case field == 5 && kind == 8:
		h.DefBytes = int(int32(d.count()))
	case field == 6 && kind == 8:
		h.RepBytes = int(int32(d.count()))
	case field == 7 && kind == 8:
		h.IsCompressed = d.bool()
	}
}
