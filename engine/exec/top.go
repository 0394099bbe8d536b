package exec

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// Top is the order of a TopN, for one task.
type Top struct {
	N int
	// Keys has the key of each criterion. Together they are the sort key.
	Keys []SortKey
	// Fields has the first criteria, as far as they are known to return a field.
	Fields []OrderField
	// Cutoff is the key of the N-th of some records that the TopN has got, or nil. It changes with further ones.
	Cutoff []byte
}

// OrderField is a field by which records are ordered.
type OrderField struct {
	batch.KeyField
	Descending, Optional bool
}

// Narrow returns those of some numbered records that are not after a cutoff, as far as the first fields of the order tell that are signed
// integers. It calls no function of the job.
func Narrow(fields []OrderField, recs layout.Values, numbers []int32, cutoff []byte) []int32 {
	var tied, after [VectorRows]uint8
	for i := range numbers {
		tied[i] = 1
	}
	for _, f := range fields {
		var flip int64
		if f.Descending {
			flip = -1
		}
		switch values := recs.Field(f.Offset); f.Type.Kind() {
		case reflect.Int, reflect.Int64:
			compareIntegers[int64](values, numbers, flip, int64(binary.BigEndian.Uint64(cutoff)^1<<63), &tied, &after)
		case reflect.Int32:
			compareIntegers[int32](values, numbers, flip, int64(int32(binary.BigEndian.Uint32(cutoff)^1<<31)), &tied, &after)
		default:
			clear(tied[:])
		}
		if bytes.IndexByte(tied[:], 1) < 0 {
			break
		}
		cutoff = cutoff[f.Type.Size():]
	}
	kept := 0
	for i, number := range numbers {
		numbers[kept] = number
		kept += int(1 - after[i])
	}
	return numbers[:kept]
}

func compareIntegers[E int32 | int64](values layout.Values, numbers []int32, flip, cutoff int64, tied, after *[VectorRows]uint8) {
	for i, number := range numbers {
		if v := int64(*(*E)(values.At(int(number)))) ^ flip; v > cutoff {
			after[i], tied[i] = after[i]|tied[i], 0
		} else if v < cutoff {
			tied[i] = 0
		}
	}
}

// Numbers fills a buffer with 0, 1 and so on.
func Numbers(buffer []int32) []int32 {
	for i := range buffer {
		buffer[i] = int32(i)
	}
	return buffer
}

// Key is the SortKey of all criteria.
func (top *Top) Key(dst []byte, rec unsafe.Pointer) []byte {
	for _, key := range top.Keys {
		dst = key(dst, rec)
	}
	return dst
}

// KeyUpTo is Key for an empty dst. It stops and returns false as soon as the key is greater than as much of a cutoff, unless that is nil.
func (top *Top) KeyUpTo(dst []byte, rec unsafe.Pointer, cutoff []byte) ([]byte, bool) {
	for _, key := range top.Keys {
		if dst = key(dst, rec); cutoff != nil && bytes.Compare(dst, cutoff[:min(len(dst), len(cutoff))]) > 0 {
			return dst, false
		}
	}
	return dst, true
}
