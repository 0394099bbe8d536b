package rowhash

import (
	"fmt"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
)

// Batch stores the hashes of up to Rows rows of some columns, beginning with the row from. The columns have the types
// that a shuffle moves.
func Batch(hashes []uint64, columns []arrow.Array, from int) {
	clear(hashes)
	for _, c := range columns {
		mixColumn(hashes, c.Data(), from)
	}
}

func mixColumn(hashes []uint64, column arrow.ArrayData, from int) {
	at := column.Offset() + from
	if column.NullN() == 0 || column.Buffers()[0] == nil {
		mixValues(hashes, column, at)
		return
	}
	var before [Rows]uint64
	copy(before[:], hashes)
	mixValues(hashes, column, at)
	valid := column.Buffers()[0].Bytes()
	for i := range hashes {
		if !bitutil.BitIsSet(valid, at+i) {
			hashes[i] = Mix(before[i], absent)
		}
	}
}

// mixValues ignores nulls. The index at includes the column's offset.
func mixValues(hashes []uint64, column arrow.ArrayData, at int) {
	switch t := column.DataType().(type) {
	case *arrow.BooleanType:
		values := buffer(column, 1)
		for i := range hashes {
			hashes[i] = Mix(hashes[i], uint64(values[(at+i)/8]>>((at+i)%8)&1))
		}
	case *arrow.StringType, *arrow.BinaryType:
		offsets, values := offsetsOf(column)[at:], buffer(column, 2)
		for i := range hashes {
			hashes[i] = mixBytes(hashes[i], values[offsets[i]:offsets[i+1]])
		}
	case *arrow.StructType:
		for _, child := range column.Children() {
			mixColumn(hashes, child, at)
		}
	case *arrow.ListType:
		mixLists(hashes, column.Children()[0], offsetsOf(column)[at:])
	case *arrow.FixedSizeListType:
		var offsets [Rows + 1]int32
		for i := range len(hashes) + 1 {
			offsets[i] = int32(at+i) * t.Len()
		}
		mixLists(hashes, column.Children()[0], offsets[:])
	case arrow.FixedWidthDataType:
		width := t.BitWidth() / 8
		values := buffer(column, 1)[at*width : (at+len(hashes))*width]
		mixFixed(hashes, unsafe.Pointer(unsafe.SliceData(values)), uintptr(width), uintptr(width))
	default:
		panic(fmt.Sprintf("rowhash: a shuffle has no columns of type %v", t))
	}
}

// mixLists mixes the elements from offsets[i] up to offsets[i+1] into hashes[i].
func mixLists(hashes []uint64, elements arrow.ArrayData, offsets []int32) {
	var space [Rows]uint64
	var ready []uint64 // the hashes of the next elements
	end := offsets[len(hashes)]
	for i, hash := range hashes {
		for next := offsets[i]; next < offsets[i+1]; next++ {
			if len(ready) == 0 {
				ready = space[:min(Rows, end-next)]
				clear(ready)
				mixColumn(ready, elements, int(next))
			}
			hash = Mix(hash, ready[0])
			ready = ready[1:]
		}
		hashes[i] = Mix(hash, uint64(offsets[i+1]-offsets[i]))
	}
}

func offsetsOf(column arrow.ArrayData) []int32 {
	return arrow.Int32Traits.CastFromBytes(buffer(column, 1))
}

// buffer returns the bytes of a buffer, which is missing if it would be empty.
func buffer(column arrow.ArrayData, i int) []byte {
	if b := column.Buffers()[i]; b != nil {
		return b.Bytes()
	}
	return nil
}
