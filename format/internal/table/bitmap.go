package table

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math"

	"github.com/RoaringBitmap/roaring/v2"
)

// bitmap has the deleted rows of a file. No writer puts 2^32 rows into one, and 32 bits are much faster.
type bitmap struct{ roaring.Bitmap }

var errManyRows = errors.New("it deletes a row beyond the first 2^32 of a file, which Fletch can't do")

func (b *bitmap) add(row int64) error {
	if row < 0 || row > math.MaxUint32 {
		return Errorf("position %d: %w", row, errManyRows)
	}
	b.Add(uint32(row))
	return nil
}

// Live implements tablescan.Deleted.
func (b *bitmap) Live(dst []uint32, first int64, n int) []uint32 {
	deleted := b.Iterator()
	deleted.AdvanceIfNeeded(uint32(first))
	for row := int64(0); row < int64(n); row++ {
		end := int64(n)
		if first <= math.MaxUint32 && deleted.HasNext() {
			end = min(end, int64(deleted.Next())-first)
		}
		for ; row < end; row++ {
			dst = append(dst, uint32(row))
		}
	}
	return dst
}

// Count implements tablescan.Deleted.
func (b *bitmap) Count(from, to int64) int64 { return b.before(to) - b.before(from) }

// before returns the number of deleted rows before a row.
func (b *bitmap) before(row int64) int64 {
	if row <= 0 {
		return 0
	}
	return int64(b.Rank(uint32(min(row-1, math.MaxUint32))))
}

// Both encodings are a list of 32-bit bitmaps, each after four bytes. In the portable one, these are the high bits of its rows. In the one that
// early versions of Delta Lake wrote, they are its size, and its index gives the high bits.
var (
	portableMagic = []byte{0xd1, 0xd3, 0x39, 0x64}
	nativeMagic   = []byte{0xd0, 0xd3, 0x39, 0x64}
)

// decode sets an empty bitmap.
func (b *bitmap) decode(data []byte) error {
	var bitmaps uint64
	portable := len(data) >= 12 && bytes.HasPrefix(data, portableMagic)
	switch {
	case portable:
		bitmaps, data = binary.LittleEndian.Uint64(data[4:]), data[12:]
	case len(data) >= 8 && bytes.HasPrefix(data, nativeMagic):
		bitmaps, data = uint64(binary.LittleEndian.Uint32(data[4:])), data[8:]
	case len(data) >= 8 && binary.BigEndian.Uint32(data) == binary.LittleEndian.Uint32(nativeMagic): // as in the protocol's own example
		bitmaps, data = uint64(binary.BigEndian.Uint32(data[4:])), data[8:]
	default:
		return errors.New("it begins with no known magic number")
	}
	switch {
	case bitmaps == 0:
		return nil
	case len(data) < 4:
		return io.ErrUnexpectedEOF
	case bitmaps > 1 || portable && binary.LittleEndian.Uint32(data) != 0:
		return errManyRows
	}
	var decoded roaring.Bitmap
	if _, err := decoded.ReadFrom(bytes.NewReader(data[4:])); err != nil {
		return err
	}
	if err := decoded.Validate(); err != nil {
		return err
	}
	b.Bitmap = decoded
	return nil
}
