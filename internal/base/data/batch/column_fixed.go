package batch

import (
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/zerocopy"
)

// fixedColumn holds numbers: E is both the Go value and the Arrow value.
type fixedColumn[E any] struct{ typ arrow.DataType }

// fixedWidth is any fixedColumn.
type fixedWidth interface{ width() uintptr }

func (c fixedColumn[E]) dataType() arrow.DataType { return c.typ }
func (c fixedColumn[E]) width() uintptr           { return unsafe.Sizeof(*new(E)) }
func (c fixedColumn[E]) nullable() bool           { return false }
func (c fixedColumn[E]) reader() reader           { return &fixedReader[E]{} }
func (c fixedColumn[E]) appender(mem memory.Allocator) appender {
	return &fixedAppender[E]{typ: c.typ, values: buffer[E]{mem: mem}}
}

type fixedAppender[E any] struct {
	typ    arrow.DataType
	values buffer[E]
}

func (a *fixedAppender[E]) append(base unsafe.Pointer, stride uintptr, n int) error {
	out := a.values.extend(n)
	if stride == unsafe.Sizeof(*new(E)) {
		copy(out, unsafe.Slice((*E)(base), n))
		return nil
	}
	for i := range out {
		out[i] = *(*E)(unsafe.Add(base, uintptr(i)*stride))
	}
	return nil
}

func (a *fixedAppender[E]) bytes() int { return a.values.bytes() }
func (a *fixedAppender[E]) release()   { a.values.release() }

func (a *fixedAppender[E]) take(n int) *array.Data {
	return newData(a.typ, n, 0, nil, a.values.take())
}

type fixedReader[E any] struct{ values []E }

func (r *fixedReader[E]) reset(arr arrow.Array) {
	data := arr.Data()
	r.values = valuesOf[E](data, 1)[data.Offset():][:data.Len()]
}

func (r *fixedReader[E]) read(base unsafe.Pointer, stride uintptr, from, n int) {
	in := r.values[from:][:n]
	if stride == unsafe.Sizeof(*new(E)) {
		copy(unsafe.Slice((*E)(base), n), in)
		return
	}
	for i, v := range in {
		*(*E)(unsafe.Add(base, uintptr(i)*stride)) = v
	}
}

// valuesOf views a buffer of an array as values of E.
func valuesOf[E any](data arrow.ArrayData, i int) []E {
	buf := data.Buffers()[i]
	if buf == nil || buf.Len() == 0 {
		return nil
	}
	return slices.Clip(zerocopy.Slice[E](buf.Bytes()))
}

// newData builds array data over buffers whose ownership it takes; nil buffers are absent.
func newData(typ arrow.DataType, n, nulls int, buffers ...*memory.Buffer) *array.Data {
	return nest(typ, n, nulls, buffers)
}

// boolColumn holds booleans, a bit each in Arrow.
type boolColumn struct{}

func (boolColumn) dataType() arrow.DataType { return arrow.FixedWidthTypes.Boolean }
func (boolColumn) nullable() bool           { return false }
func (boolColumn) reader() reader           { return &boolReader{} }
func (boolColumn) appender(mem memory.Allocator) appender {
	return &boolAppender{bitmap{buf: buffer[byte]{mem: mem}}}
}

type boolAppender struct{ values bitmap }

func (a *boolAppender) append(base unsafe.Pointer, stride uintptr, n int) error {
	for i := range n {
		a.values.append(*(*bool)(unsafe.Add(base, uintptr(i)*stride)))
	}
	return nil
}

func (a *boolAppender) bytes() int { return a.values.buf.bytes() }
func (a *boolAppender) release()   { a.values.release() }

func (a *boolAppender) take(n int) *array.Data {
	return newData(arrow.FixedWidthTypes.Boolean, n, 0, nil, a.values.take())
}

type boolReader struct {
	values []byte
	offset int
}

func (r *boolReader) reset(arr arrow.Array) {
	data := arr.Data()
	r.values, r.offset = valuesOf[byte](data, 1), data.Offset()
}

func (r *boolReader) read(base unsafe.Pointer, stride uintptr, from, n int) {
	for i := range n {
		*(*bool)(unsafe.Add(base, uintptr(i)*stride)) = bitutil.BitIsSet(r.values, r.offset+from+i)
	}
}
