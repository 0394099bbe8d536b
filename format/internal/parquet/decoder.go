package parquet

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"unsafe"

	"fletch/format/internal/flat"
)

// Decoder decodes the values of one page.
type Decoder interface {
	// Decode adds up to n values to dst, fewer if there are then more than most bytes of strings. It returns how many it has added. most is
	// less than 1 GiB.
	Decode(dst *flat.Values, n, most int) (int, error)
}

// NewDecoder returns the decoder of a page with count values of a column. dict is the column's dictionary, if it has one.
func NewDecoder(column *Node, encoding Encoding, data []byte, count int, dict *flat.Values) (Decoder, error) {
	d, err := newStoredDecoder(column, encoding, data, count, dict)
	if _, coded := d.(*Entries); err != nil || coded || column.Calendar == nil { // a dictionary was rebased when it was decoded
		return d, err
	}
	return &rebased{stored: d, column: column}, nil
}

func newStoredDecoder(column *Node, encoding Encoding, data []byte, count int, dict *flat.Values) (Decoder, error) {
	switch {
	case encoding == PlainDictionary || encoding == RLEDictionary:
		if dict == nil {
			return nil, Damagef("a page needs a dictionary that is not there: the file is damaged")
		}
		if count == 0 { // there may be no width then
			return &Entries{dict: dict}, nil
		}
		if len(data) == 0 || data[0] > 32 {
			return nil, errPage
		}
		return &Entries{hybrid: hybrid{data: data[1:], width: int(data[0])}, dict: dict}, nil
	case encoding == PlainEncoding && column.Type == Boolean:
		return &packedBools{data: data}, nil
	case encoding == PlainEncoding && column.Type == ByteArray:
		return &plainStrings{data: data, left: count}, nil
	case encoding == PlainEncoding:
		return &plainFixed{data}, nil
	case encoding == RLE && column.Type == Boolean:
		if count == 0 {
			return &levels{}, nil
		}
		if len(data) < 4 {
			return nil, errPage
		}
		return &levels{hybrid{data: data[4:], width: 1}}, nil
	case encoding == ByteStreamSplit && column.Type != ByteArray && column.Type != Boolean:
		return &split{data: data, count: len(data) / column.Width()}, nil
	case encoding == DeltaBinaryPacked && (column.Type == Int32 || column.Type == Int64):
		return newDeltaNumbers(data, count)
	case encoding == DeltaLengthByteArray && column.Type == ByteArray:
		return newDeltaLengths(data, count)
	case encoding == DeltaByteArray && (column.Type == ByteArray || column.Type == FixedLenByteArray):
		return newDeltaStrings(data, count)
	}
	if encoding < 0 || encoding > 31 { // far beyond what a later version of the format may add
		return nil, Damagef("the encoding %d of a %v column is not known: the file is damaged", encoding, column.Type)
	}
	return nil, fmt.Errorf("the encoding %d of a %v column is not known", encoding, column.Type)
}

// Entries is the Decoder of a page of dictionary indices.
type Entries struct {
	hybrid hybrid
	dict   *flat.Values
	ahead  []uint32 // decoded, but not used yet
	buffer []uint32
}

// Decode adds the entries that the indices stand for.
func (d *Entries) Decode(dst *flat.Values, n, most int) (done int, err error) {
	reserve(dst, n, len(d.dict.Bytes)/max(d.dict.Len(), 1))
	for done < n && len(dst.Bytes) <= most {
		if len(d.ahead) == 0 {
			size := min(n-done, 1024)
			d.buffer = slices.Grow(d.buffer[:0], size)
			d.ahead = d.buffer[:size]
			if err := unpack(&d.hybrid, d.ahead); err != nil {
				return done, err
			}
		}
		used, err := gather(dst, d.dict, d.ahead[:min(n-done, len(d.ahead))], most)
		if err != nil {
			return done, err
		}
		d.ahead = d.ahead[used:]
		done += used
	}
	return done, nil
}

// Indices fills dst with the next indices, and checks that the dictionary has them.
func (d *Entries) Indices(dst []uint32) error {
	n := copy(dst, d.ahead)
	d.ahead = d.ahead[n:]
	if err := unpack(&d.hybrid, dst[n:]); err != nil {
		return err
	}
	return checkEntries(dst, d.dict)
}

// IndicesWithin is Indices for strings. It stops once they have more than most bytes, and returns their number and size.
func (d *Entries) IndicesWithin(dst []uint32, most int) (n, bytes int, err error) {
	if err := d.Indices(dst); err != nil {
		return 0, 0, err
	}
	for offsets := d.dict.Offsets; n < len(dst) && bytes <= most; n++ {
		bytes += int(offsets[dst[n]+1] - offsets[dst[n]])
	}
	if n < len(dst) {
		d.ahead = slices.Concat(dst[n:], d.ahead)
	}
	return n, bytes, nil
}

type plainFixed struct{ data []byte }

func (d *plainFixed) Decode(dst *flat.Values, n, _ int) (int, error) {
	size := n * dst.Width
	if size > len(d.data) {
		return 0, errPage
	}
	copy(dst.Extend(n), d.data)
	d.data = d.data[size:]
	return n, nil
}

type packedBools struct {
	data []byte
	bit  int
}

func (d *packedBools) Decode(dst *flat.Values, n, _ int) (int, error) {
	if d.bit+n > 8*len(d.data) {
		return 0, errPage
	}
	unpackBits(dst.Extend(n), d.data, d.bit, 1)
	d.bit += n
	return n, nil
}

// levels are bools in the encoding of levels.
type levels struct{ hybrid hybrid }

func (d *levels) Decode(dst *flat.Values, n, _ int) (int, error) {
	return n, unpack(&d.hybrid, dst.Extend(n))
}

type plainStrings struct {
	data []byte
	left int // values that are to come
}

func (d *plainStrings) Decode(dst *flat.Values, n, most int) (int, error) {
	if n > d.left || n > len(d.data)/4 { // each string has its length before it
		return 0, errPage
	}
	reserve(dst, n, len(d.data)/max(d.left, 1)-4)
	data, out := d.data, dst.Bytes
	i := 0
	for ; i < n && len(out) <= most; i++ {
		if len(data) < 4 {
			return 0, errPage
		}
		size := int(binary.LittleEndian.Uint32(data))
		if size > len(data)-4 || size > math.MaxInt32-len(out) {
			return 0, errPage
		}
		if end := len(out) + size; size <= spareBytes && len(data) >= 4+spareBytes && cap(out)-len(out) >= spareBytes {
			copySpare(unsafe.Add(unsafe.Pointer(unsafe.SliceData(out)), len(out)), unsafe.Pointer(&data[4]))
			out = out[:end]
		} else {
			out = append(out, data[4:4+size]...)
		}
		data = data[4+size:]
		dst.Offsets = append(dst.Offsets, int32(len(out)))
	}
	d.data, d.left, dst.Bytes = data, d.left-i, out
	return i, nil
}

// split decodes BYTE_STREAM_SPLIT: the first bytes of all values, then the second bytes, and so on.
type split struct {
	data      []byte
	at, count int
}

func (d *split) Decode(dst *flat.Values, n, _ int) (int, error) {
	if n > d.count-d.at {
		return 0, errPage
	}
	out, width := dst.Extend(n), dst.Width
	for b := range width {
		for i, v := range d.data[b*d.count+d.at:][:n] {
			out[i*width+b] = v
		}
	}
	d.at += n
	return n, nil
}
