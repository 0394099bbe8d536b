package parquetio

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/cast"
	"fletch/format/internal/exact"
	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/format/internal/tablescan"
	"fletch/internal/base/data/zerocopy"
)

type encode = tablescan.Encode

// encodingOf returns how the values of a type become those of a column.
func encodingOf(n *parquet.Node, t arrow.DataType) encode {
	if _, ok := cast.ByteArray(t); ok {
		return encodeByteArrays
	}
	switch t.ID() {
	case arrow.BOOL:
		return encodeBools
	case arrow.DECIMAL128:
		return encodeDecimals
	case arrow.STRING, arrow.BINARY:
		return encodeStrings
	case arrow.STRUCT:
		return encodeTimes(n.Logical.Nanos)
	case arrow.INT8:
		return encodeNumbers[int8, int32]
	case arrow.INT16:
		return encodeNumbers[int16, int32]
	case arrow.UINT8:
		return encodeNumbers[uint8, int32]
	case arrow.UINT16:
		return encodeNumbers[uint16, int32]
	case arrow.INT32, arrow.UINT32, arrow.FLOAT32, arrow.DATE32:
		return encodeNumbers[uint32, uint32]
	}
	return encodeNumbers[uint64, uint64]
}

// countRows returns how many values an encode adds.
func countRows(a arrow.Array, rows []int32) int {
	if rows == nil {
		return a.Len()
	}
	return len(rows)
}

// rowAt returns the row of the ith of these values.
func rowAt(rows []int32, i int) int {
	if rows == nil {
		return i
	}
	return int(rows[i])
}

// bitAt returns a bit of one of Arrow's bitmaps, without a branch.
func bitAt(bitmap []byte, i int) uint8 { return bitmap[i>>3] >> (i & 7) & 1 }

func encodeBools(dst *flat.Values, a arrow.Array, rows []int32) error {
	out := dst.Extend(countRows(a, rows))
	if len(out) == 0 {
		return nil
	}
	bitmap, first := a.Data().Buffers()[1].Bytes(), a.Data().Offset()
	for i := range out {
		out[i] = bitAt(bitmap, first+rowAt(rows, i))
	}
	return nil
}

func encodeByteArrays(dst *flat.Values, a arrow.Array, rows []int32) error {
	data, first := a.(*array.FixedSizeList).ListValues().(*array.Uint8).Uint8Values(), a.Data().Offset()
	for i := range countRows(a, rows) {
		dst.Fixed = append(dst.Fixed, data[(first+rowAt(rows, i))*dst.Width:][:dst.Width]...)
	}
	return nil
}

func encodeDecimals(dst *flat.Values, a arrow.Array, rows []int32) error {
	in, out := a.(*array.Decimal128).Values(), flat.Extend[[16]byte](dst, countRows(a, rows))
	for i := range out {
		v := in[rowAt(rows, i)]
		binary.BigEndian.PutUint64(out[i][:], uint64(v.HighBits()))
		binary.BigEndian.PutUint64(out[i][8:], v.LowBits())
	}
	return nil
}

func encodeNumbers[S, D exact.Number](dst *flat.Values, a arrow.Array, rows []int32) error {
	in := zerocopy.Slice[S](a.Data().Buffers()[1].Bytes())[a.Data().Offset():][:a.Len()]
	if rows == nil {
		out := flat.Extend[D](dst, len(in))
		if same, ok := any(out).([]S); ok {
			copy(same, in)
			return nil
		}
		for i, v := range in {
			out[i] = D(v)
		}
		return nil
	}
	out := flat.Extend[D](dst, len(rows))
	for i, row := range rows {
		out[i] = D(in[row])
	}
	return nil
}

var errPageTooLarge = errors.New("the strings of one batch have more than 2 GiB")

func encodeStrings(dst *flat.Values, a arrow.Array, rows []int32) error {
	data := a.Data()
	if data.Len() == 0 {
		return nil
	}
	offsets := zerocopy.Slice[int32](data.Buffers()[1].Bytes())[data.Offset():][:data.Len()+1]
	var text []byte
	if b := data.Buffers()[2]; b != nil {
		text = b.Bytes()
	}
	if len(dst.Bytes) > math.MaxInt32-int(offsets[data.Len()]-offsets[0]) {
		return errPageTooLarge
	}
	n := countRows(a, rows)
	if n == 0 {
		return nil
	}
	start, end := offsets[rowAt(rows, 0)], offsets[rowAt(rows, n-1)+1]
	have, size := len(dst.Offsets), int32(len(dst.Bytes))
	dst.Offsets = grow(dst.Offsets, n)[:have+n]
	for i, ends := 0, dst.Offsets[have:]; i < len(ends); i++ {
		row := rowAt(rows, i)
		size += offsets[row+1] - offsets[row]
		ends[i] = size
	}
	added := int(size) - len(dst.Bytes)
	if dst.Bytes = grow(dst.Bytes, added); added == int(end-start) { // the rows in between are empty, like most nulls
		dst.Bytes = append(dst.Bytes, text[start:end]...)
		return nil
	}
	for _, row := range rows {
		dst.Bytes = append(dst.Bytes, text[offsets[row]:offsets[row+1]]...)
	}
	return nil
}

// encodeTimes writes times in microseconds or nanoseconds. It does not round, because that would lose something
// silently.
func encodeTimes(nanos int64) encode {
	perSecond := int64(time.Second) / nanos
	tooFar := math.MaxInt64 / perSecond
	return func(dst *flat.Values, a arrow.Array, rows []int32) error {
		secs, rest := a.(*array.Struct).Field(0).(*array.Timestamp).TimestampValues(), a.(*array.Struct).Field(1).(*array.Int32).Int32Values()
		out := flat.Extend[int64](dst, countRows(a, rows))
		for i := range out {
			row := rowAt(rows, i)
			sec, nano := int64(secs[row]), int64(rest[row])
			units := nano
			if nanos != 1 {
				units /= int64(time.Microsecond) // a constant divisor becomes a multiplication
			}
			if out[i] = sec*perSecond + units; units*nanos != nano {
				return wrongTime(sec, nano, "is more exact than a microsecond, and most programs read no such column: round it in the job with Truncate(time.Microsecond), or for plain files, give WriteWith the option parquetio.Nanoseconds()")
			}
			if sec >= tooFar || sec <= -tooFar {
				return wrongTime(sec, nano, "is too far from 1970 for the column")
			}
		}
		return nil
	}
}

func wrongTime(sec, nano int64, why string) error {
	return fmt.Errorf("the time %s %s", time.Unix(sec, nano).UTC().Format(time.RFC3339Nano), why)
}
