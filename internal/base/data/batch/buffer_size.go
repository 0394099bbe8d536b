package batch

import "github.com/apache/arrow/go/v15/arrow"

// SizeOf returns the bytes of a record's buffers. A slice of an array counts as the whole array.
func SizeOf(rec arrow.Record) (n int64) {
	for _, c := range rec.Columns() {
		n += SizeOfArray(c.Data())
	}
	return n
}

// SizeOfArray is SizeOf for one array. Both leave out dictionaries.
func SizeOfArray(data arrow.ArrayData) (n int64) {
	for _, b := range data.Buffers() {
		if b != nil {
			n += int64(b.Len())
		}
	}
	for _, child := range data.Children() {
		n += SizeOfArray(child)
	}
	return n
}
