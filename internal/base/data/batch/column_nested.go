package batch

import (
	"math"
	"math/bits"
	"reflect"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/slab"
)

// nest builds array data with children. It takes ownership of the buffers and of the children.
func nest(typ arrow.DataType, n, nulls int, buffers []*memory.Buffer, children ...*array.Data) *array.Data {
	kids := make([]arrow.ArrayData, len(children))
	for i, c := range children {
		kids[i] = c
	}
	if buffers == nil {
		buffers = []*memory.Buffer{nil}
	}
	data := array.NewData(typ, n, buffers, kids, nulls, 0)
	for _, b := range buffers {
		if b != nil {
			b.Release()
		}
	}
	for _, c := range children {
		c.Release()
	}
	return data
}

// structColumn holds a struct within a record.
type structColumn struct{ fields []field }

func (c structColumn) dataType() arrow.DataType { return arrow.StructOf(describe(c.fields)...) }
func (c structColumn) nullable() bool           { return false }

func (c structColumn) appender(mem memory.Allocator) appender {
	return &structAppender{newFieldAppenders(c.fields, mem), c.dataType()}
}

func (c structColumn) reader() reader { return new(newStructReader(c.fields)) }

// fieldAppenders collects the fields of a struct or a record.
type fieldAppenders struct {
	fields    []field
	appenders []appender
}

func newFieldAppenders(fields []field, mem memory.Allocator) fieldAppenders {
	a := fieldAppenders{fields: fields}
	for _, f := range fields {
		a.appenders = append(a.appenders, f.column.appender(mem))
	}
	return a
}

func (a *fieldAppenders) append(base unsafe.Pointer, stride uintptr, n int) error {
	for i, f := range a.fields {
		if err := a.appenders[i].append(unsafe.Add(base, f.offset), stride, n); err != nil {
			return err
		}
	}
	return nil
}

func (a *fieldAppenders) bytes() (n int) {
	for _, f := range a.appenders {
		n += f.bytes()
	}
	return n
}

func (a *fieldAppenders) release() {
	for _, f := range a.appenders {
		f.release()
	}
}

type structAppender struct {
	fieldAppenders
	typ arrow.DataType
}

func (a *structAppender) take(n int) *array.Data {
	children := make([]*array.Data, len(a.appenders))
	for i, f := range a.appenders {
		children[i] = f.take(n)
	}
	return nest(a.typ, n, 0, nil, children...)
}

// structReader decodes the fields of a struct or a record.
type structReader struct {
	fields  []field
	readers []reader
}

func newStructReader(fields []field) structReader {
	r := structReader{fields: fields}
	for _, f := range fields {
		r.readers = append(r.readers, f.column.reader())
	}
	return r
}

func (r *structReader) reset(arr arrow.Array) {
	s := arr.(*array.Struct)
	for i, f := range r.readers {
		f.reset(s.Field(i)) // sliced to the struct's own rows
	}
}

func (r *structReader) read(base unsafe.Pointer, stride uintptr, from, n int) {
	for i, f := range r.fields {
		r.readers[i].read(unsafe.Add(base, f.offset), stride, from, n)
	}
}

// optionalColumn holds an Optional: its value's column with nulls where the value is absent.
type optionalColumn struct {
	value       column
	valueType   reflect.Type
	validOffset uintptr
}

func (c optionalColumn) dataType() arrow.DataType { return c.value.dataType() }
func (c optionalColumn) nullable() bool           { return true }

func (c optionalColumn) appender(mem memory.Allocator) appender {
	return &optionalAppender{column: c, value: c.value.appender(mem), valid: bitmap{buf: buffer[byte]{mem: mem}}}
}

func (c optionalColumn) reader() reader {
	return &optionalReader{column: c, value: c.value.reader(), layout: layout.Of(c.valueType)}
}

type optionalAppender struct {
	column optionalColumn
	value  appender
	valid  bitmap
}

func (a *optionalAppender) append(base unsafe.Pointer, stride uintptr, n int) error {
	if n > 0 {
		a.valid.appendAll(layout.Values{First: unsafe.Add(base, a.column.validOffset), Stride: stride}, n)
	}
	return a.value.append(base, stride, n)
}

func (a *optionalAppender) bytes() int { return a.value.bytes() + a.valid.buf.bytes() }

func (a *optionalAppender) release() {
	a.valid.release()
	a.value.release()
}

func (a *optionalAppender) take(n int) *array.Data {
	nulls := n - a.valid.set
	value := a.value.take(n)
	defer value.Release()
	valid := a.valid.take()
	defer valid.Release()
	buffers := append([]*memory.Buffer{valid}, value.Buffers()[1:]...)
	return array.NewData(value.DataType(), n, buffers, value.Children(), nulls, 0)
}

type optionalReader struct {
	column optionalColumn
	value  reader
	layout *layout.Layout // of the value
	valid  validity
}

func (r *optionalReader) reset(arr arrow.Array) {
	r.valid.reset(arr)
	r.value.reset(arr)
}

func (r *optionalReader) read(base unsafe.Pointer, stride uintptr, from, n int) {
	if n == 0 {
		return
	}
	r.value.read(base, stride, from, n)
	flags := layout.Values{First: unsafe.Add(base, r.column.validOffset), Stride: stride}
	for i := range n {
		*(*bool)(flags.At(i)) = true
	}
	if r.valid.mask == nil {
		return
	}
	first := r.valid.offset + from
	for at := first &^ 7; at < first+n; at += 8 {
		for nulls := ^r.valid.mask[at>>3]; nulls != 0; nulls &= nulls - 1 {
			if i := at + bits.TrailingZeros8(nulls) - first; i >= 0 && i < n {
				*(*bool)(flags.At(i)) = false
				r.layout.Clear(unsafe.Add(base, uintptr(i)*stride), 1)
			}
		}
	}
}

// arrayColumn holds Go arrays of n elements of size bytes.
type arrayColumn struct {
	n       int
	size    uintptr
	element column
}

func (c arrayColumn) dataType() arrow.DataType {
	return arrow.FixedSizeListOfField(int32(c.n), field{name: "item", column: c.element}.describe())
}

func (c arrayColumn) nullable() bool { return false }
func (c arrayColumn) reader() reader { return &arrayReader{column: c, element: c.element.reader()} }
func (c arrayColumn) appender(mem memory.Allocator) appender {
	return &arrayAppender{column: c, element: c.element.appender(mem)}
}

type arrayAppender struct {
	column  arrayColumn
	element appender
}

func (a *arrayAppender) append(base unsafe.Pointer, stride uintptr, n int) error {
	if stride == a.column.size*uintptr(a.column.n) {
		return a.element.append(base, a.column.size, n*a.column.n)
	}
	for i := range n {
		if err := a.element.append(unsafe.Add(base, uintptr(i)*stride), a.column.size, a.column.n); err != nil {
			return err
		}
	}
	return nil
}

func (a *arrayAppender) bytes() int { return a.element.bytes() }
func (a *arrayAppender) release()   { a.element.release() }

func (a *arrayAppender) take(n int) *array.Data {
	return nest(a.column.dataType(), n, 0, nil, a.element.take(n*a.column.n))
}

type arrayReader struct {
	column  arrayColumn
	element reader
	offset  int
}

func (r *arrayReader) reset(arr arrow.Array) {
	r.offset = arr.Data().Offset()
	r.element.reset(arr.(*array.FixedSizeList).ListValues())
}

func (r *arrayReader) read(base unsafe.Pointer, stride uintptr, from, n int) {
	for i := range n {
		r.element.read(unsafe.Add(base, uintptr(i)*stride), r.column.size, (r.offset+from+i)*r.column.n, r.column.n)
	}
}

// listColumn holds slices; nil is null.
type listColumn struct {
	slice   reflect.Type
	element field
}

func (c listColumn) dataType() arrow.DataType { return arrow.ListOfField(c.element.describe()) }
func (c listColumn) nullable() bool           { return true }

func (c listColumn) appender(mem memory.Allocator) appender {
	return &listAppender{
		column: c, element: c.element.column.appender(mem), size: c.slice.Elem().Size(),
		offsets: buffer[int32]{mem: mem}, valid: bitmap{buf: buffer[byte]{mem: mem}},
	}
}

func (c listColumn) reader() reader {
	r := &listReader{column: c, element: c.element.column.reader()}
	if _, ok := c.element.column.(fixedWidth); ok {
		r.numbers = slab.New(layout.Of(c.slice.Elem()), true)
	}
	return r
}

// sliceHeader is any slice as the runtime lays it out.
type sliceHeader struct {
	data     unsafe.Pointer
	len, cap int
}

type listAppender struct {
	column   listColumn
	element  appender
	size     uintptr // of an element
	elements int
	offsets  buffer[int32] // the end of each list
	valid    bitmap
}

func (a *listAppender) append(base unsafe.Pointer, stride uintptr, n int) error {
	ends := a.offsets.extend(n)
	for i := range n {
		s := (*sliceHeader)(unsafe.Add(base, uintptr(i)*stride))
		if a.elements+s.len > math.MaxInt32 {
			return ErrTooLarge
		}
		a.valid.append(s.data != nil)
		if s.len > 0 { // otherwise no field of an element has an address
			if err := a.element.append(s.data, a.size, s.len); err != nil {
				return err
			}
		}
		a.elements += s.len
		ends[i] = int32(a.elements)
	}
	return nil
}

func (a *listAppender) bytes() int {
	return a.element.bytes() + a.offsets.bytes() + a.valid.buf.bytes()
}

func (a *listAppender) release() {
	a.elements = 0
	a.element.release()
	a.offsets.release()
	a.valid.release()
}

func (a *listAppender) take(n int) *array.Data {
	nulls, elements := n-a.valid.set, a.elements
	a.elements = 0
	a.offsets.extend(1)
	copy(a.offsets.data[1:], a.offsets.data) // ends to the n+1 offsets of Arrow
	a.offsets.data[0] = 0
	return nest(a.column.dataType(), n, nulls, []*memory.Buffer{a.valid.take(), a.offsets.take()}, a.element.take(elements))
}

type listReader struct {
	column  listColumn
	element reader
	numbers *slab.Slab // for elements that are numbers; nil for others, whose strings would keep earlier batches alive
	offsets []int32
	valid   validity
}

// allocate returns the memory for n elements.
func (r *listReader) allocate(n int) unsafe.Pointer {
	if r.numbers != nil {
		return r.numbers.Take(n)
	}
	return reflect.MakeSlice(r.column.slice, n, n).UnsafePointer()
}

func (r *listReader) reset(arr arrow.Array) {
	r.valid.reset(arr)
	r.offsets = offsetsOf(arr.Data())
	r.element.reset(arr.(*array.List).ListValues())
}

// read decodes the elements of all n lists into one backing array and gives each list its part.
func (r *listReader) read(base unsafe.Pointer, stride uintptr, from, n int) {
	first, last := int(r.offsets[from]), int(r.offsets[from+n])
	elements, size := r.allocate(last-first), r.column.slice.Elem().Size()
	if last > first {
		r.element.read(elements, size, first, last-first)
	}
	for i := range n {
		list := (*sliceHeader)(unsafe.Add(base, uintptr(i)*stride))
		if !r.valid.at(from + i) {
			*list = sliceHeader{}
			continue
		}
		start, length := int(r.offsets[from+i])-first, int(r.offsets[from+i+1]-r.offsets[from+i])
		*list = sliceHeader{elements, length, length} // an empty list is not nil, which would be null
		if length > 0 {
			list.data = unsafe.Add(elements, uintptr(start)*size)
		}
	}
}
