package batch

import (
	"reflect"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// sparseColumn holds values that may be absent. Unlike optionalColumn, it touches only those that are present: the others have no
// address, as behind a nil pointer, or must not be converted.
type sparseColumn struct {
	value column
	// get returns the address of the value that belongs to p, or nil if it is absent.
	get func(p unsafe.Pointer) unsafe.Pointer
	// clear makes the value absent. It may be nil if another column does that first.
	clear func(p unsafe.Pointer)
	// put makes the value present and returns its address. If it is nil, p is a pointer to a value of type pointee.
	put     func(p unsafe.Pointer) unsafe.Pointer
	pointee reflect.Type
	// inline says that the value is in the record, so the values of consecutive records have the records' stride.
	inline bool
}

func pointerColumn(pointee reflect.Type, value column) sparseColumn {
	return sparseColumn{
		value: value, pointee: pointee,
		get:   func(p unsafe.Pointer) unsafe.Pointer { return *(*unsafe.Pointer)(p) },
		clear: func(p unsafe.Pointer) { *(*unsafe.Pointer)(p) = nil },
	}
}

// sparse returns the column of an Optional whose values are converted.
func (c optionalColumn) sparse() sparseColumn {
	valid := func(p unsafe.Pointer) *bool { return (*bool)(unsafe.Add(p, c.validOffset)) }
	return sparseColumn{
		value: c.value, inline: true,
		get: func(p unsafe.Pointer) unsafe.Pointer {
			if *valid(p) {
				return p
			}
			return nil
		},
		clear: func(p unsafe.Pointer) { *valid(p) = false; reflect.NewAt(c.valueType, p).Elem().SetZero() },
		put:   func(p unsafe.Pointer) unsafe.Pointer { *valid(p) = true; return p },
	}
}

func (c sparseColumn) dataType() arrow.DataType { return c.value.dataType() }
func (c sparseColumn) nullable() bool           { return true }
func (c sparseColumn) reader() reader           { return &sparseReader{column: c, value: c.value.reader()} }
func (c sparseColumn) appender(mem memory.Allocator) appender {
	return &sparseAppender{optionalAppender{value: c.value.appender(mem), valid: bitmap{buf: buffer[byte]{mem: mem}}}, c}
}

type sparseAppender struct {
	optionalAppender
	column sparseColumn
}

func (a *sparseAppender) append(base unsafe.Pointer, stride uintptr, n int) error {
	var first unsafe.Pointer // of a run of values that are all present or all absent
	run := 0
	for i := range n {
		value := a.column.get(unsafe.Add(base, uintptr(i)*stride))
		a.valid.append(value != nil)
		if run > 0 && (value == nil) == (first == nil) && (value == nil || a.column.inline) {
			run++
			continue
		}
		if err := a.appendRun(first, stride, run); err != nil {
			return err
		}
		first, run = value, 1
	}
	return a.appendRun(first, stride, run)
}

func (a *sparseAppender) appendRun(first unsafe.Pointer, stride uintptr, n int) error {
	if first == nil {
		return pad(a.value, n)
	}
	return a.value.append(first, stride, n)
}

// zeros are a zero value of any type whose appender has no others in it.
var zeros [4]unsafe.Pointer

// pad appends n placeholders, which are below nulls. It converts nothing, as a type's methods may refuse its zero value.
func pad(to appender, n int) error {
	if n == 0 {
		return nil
	}
	switch a := to.(type) {
	case *structAppender:
		for _, f := range a.appenders {
			if err := pad(f, n); err != nil {
				return err
			}
		}
		return nil
	case *arrayAppender:
		return pad(a.element, n*a.column.n)
	case *convertedAppender:
		return pad(a.appender, n)
	case *sparseAppender:
		return pad(&a.optionalAppender, n)
	case *optionalAppender:
		for range n {
			a.valid.append(false)
		}
		return pad(a.value, n)
	default:
		return a.append(unsafe.Pointer(&zeros), 0, n)
	}
}

type sparseReader struct {
	column sparseColumn
	value  reader
	valid  validity
}

func (r *sparseReader) reset(arr arrow.Array) {
	r.valid.reset(arr)
	r.value.reset(arr)
}

func (r *sparseReader) read(base unsafe.Pointer, stride uintptr, from, n int) {
	c, present := &r.column, 0
	for i := range n {
		valid := r.valid.at(from + i)
		if valid {
			present++
		}
		if c.clear != nil && (!valid || !c.inline) {
			c.clear(unsafe.Add(base, uintptr(i)*stride))
		}
	}
	var pointees unsafe.Pointer // all in one allocation, like the elements of lists
	if c.put == nil && present > 0 {
		pointees = reflect.MakeSlice(reflect.SliceOf(c.pointee), present, present).UnsafePointer()
	}
	for i, used := 0, uintptr(0); i < n; i++ {
		start, first, valueStride := i, unsafe.Pointer(nil), stride
		for ; i < n && r.valid.at(from+i); i++ {
			p := unsafe.Add(base, uintptr(i)*stride)
			var value unsafe.Pointer
			if c.put == nil {
				valueStride = c.pointee.Size()
				value = unsafe.Add(pointees, used*valueStride)
				*(*unsafe.Pointer)(p) = value
				used++
			} else if value = c.put(p); !c.inline {
				r.value.read(value, 0, from+i, 1)
				continue
			}
			if i == start {
				first = value
			}
		}
		if first != nil {
			r.value.read(first, valueStride, from+start, i-start)
		}
	}
}

// pointerCode holds a pointer as an Optional of what it points to.
type pointerCode struct {
	pointee reflect.Type
	value   keyCode
}

func (pointerCode) size() int { return 0 }

func (c pointerCode) encode(dst []byte, p unsafe.Pointer) []byte {
	if value := *(*unsafe.Pointer)(p); value != nil {
		return c.value.encode(append(dst, 1), value)
	}
	return append(dst, 0)
}

func (c pointerCode) decode(src []byte, p unsafe.Pointer) []byte {
	if src[0] == 0 {
		return src[1:]
	}
	value := reflect.New(c.pointee).UnsafePointer()
	*(*unsafe.Pointer)(p) = value
	return c.value.decode(src[1:], value)
}
