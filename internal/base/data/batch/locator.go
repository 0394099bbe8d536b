package batch

import (
	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/zerocopy"
)

// Locator finds the memory of single rows in a batch. A row has bytes in each column, so decoding rows in a random
// order takes a cache miss for each field, unless the caller loads these bytes ahead.
type Locator struct {
	width    int     // of a value in data; one if there are offsets
	data     string  // empty unless the array has numbers or strings
	offsets  []int32 // of the strings in data, or of the lists in the only child
	first    int     // the number of the array's first value in its buffers
	children []Locator
}

// NewLocator returns the locator of a batch without dictionaries. It is valid as long as the batch.
func NewLocator(rec arrow.Record) Locator {
	var l Locator
	for _, column := range rec.Columns() {
		l.children = append(l.children, locatorOf(column.Data()))
	}
	return l
}

func locatorOf(array arrow.ArrayData) Locator {
	l := Locator{first: array.Offset()}
	switch t := array.DataType().(type) {
	case *arrow.StringType, *arrow.BinaryType:
		l.width, l.offsets = 1, valuesOf[int32](array, 1)
		l.data = zerocopy.String(valuesOf[byte](array, 2))
	case *arrow.ListType, *arrow.MapType:
		l.offsets = valuesOf[int32](array, 1)
	case arrow.FixedWidthDataType:
		l.width = t.BitWidth() / 8 // bools share their cache lines with many other rows
		l.data = zerocopy.String(valuesOf[byte](array, 1))
	case *arrow.StructType:
	default:
		return Locator{}
	}
	for _, child := range array.Children() {
		l.children = append(l.children, locatorOf(child))
	}
	return l
}

// Append appends views of the bytes that the rows from one up to another have in each column.
func (l *Locator) Append(views []string, from, to int) []string {
	from, to = l.first+from, l.first+to
	if l.offsets != nil {
		from, to = int(l.offsets[from]), int(l.offsets[to])
	}
	if from == to {
		return views
	}
	if l.width > 0 {
		return append(views, l.data[from*l.width:to*l.width])
	}
	for i := range l.children {
		views = l.children[i].Append(views, from, to)
	}
	return views
}
