package batch

import (
	"fmt"
	"reflect"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/convert"
)

// ValueError means that a value could not be encoded or decoded by its type's methods or codec. Functions that return no error, such as
// Decoder.Read and those of a Keyer, panic with it.
type ValueError struct {
	Type  reflect.Type // of the value
	Field string       // the path to the value within its record; empty if it is not known
	Err   error
}

func (e *ValueError) Error() string {
	if e.Field == "" {
		return fmt.Sprintf("%v: %v", e.Type, e.Err)
	}
	return fmt.Sprintf("field %s (%v): %v", e.Field, e.Type, e.Err)
}

func (e *ValueError) Unwrap() error { return e.Err }

// Catch calls f and returns the *ValueError with which it panics, if it does.
func Catch(f func()) (err error) {
	defer func() {
		switch v := recover().(type) {
		case nil:
		case *ValueError:
			err = v
		default:
			panic(v)
		}
	}()
	f()
	return nil
}

// conversion is that of one type at one place of a record.
type conversion struct {
	*convert.Conversion
	typ   reflect.Type
	field string
}

// stored returns a pointer to the value that is stored for the one at p.
func (c conversion) stored(p unsafe.Pointer) reflect.Value {
	stored := reflect.New(c.As)
	if err := c.Encode(p, stored.UnsafePointer()); err != nil {
		panic(&ValueError{c.typ, c.field, err})
	}
	return stored
}

// restore overwrites the value at p.
func (c conversion) restore(stored, p unsafe.Pointer) {
	reflect.NewAt(c.typ, p).Elem().SetZero()
	if err := c.Decode(stored, p); err != nil {
		panic(&ValueError{c.typ, c.field, err})
	}
}

// converter converts values a few at a time, so that their column still gets them in a loop.
type converter struct {
	conversion
	scratch reflect.Value // a slice of As, which is zero between calls
}

// convertedRows is how many values a converter takes at a time.
const convertedRows = 64

// room returns the scratch for n values, or for as many as are taken at a time. It grows on demand, because operators have a decoder for
// each batch that they hold, and read single rows with it.
func (c *converter) room(n int) unsafe.Pointer {
	if n = min(n, convertedRows); !c.scratch.IsValid() || c.scratch.Len() < n {
		c.scratch = reflect.MakeSlice(reflect.SliceOf(c.As), n, n)
	}
	return c.scratch.UnsafePointer()
}

// encode passes what is stored for n values to add.
func (c *converter) encode(base unsafe.Pointer, stride uintptr, n int, add func(base unsafe.Pointer, stride uintptr, n int) error) error {
	stored, size := c.room(n), c.As.Size()
	for done := 0; done < n; done += convertedRows {
		var err error
		some := min(n-done, convertedRows)
		for i := 0; i < some && err == nil; i++ {
			if err = c.Encode(unsafe.Add(base, uintptr(done+i)*stride), unsafe.Add(stored, uintptr(i)*size)); err != nil {
				err = &ValueError{c.typ, c.field, err}
			}
		}
		if err == nil {
			err = add(stored, size, some)
		}
		if c.clear(some); err != nil {
			return err
		}
	}
	return nil
}

// decode restores n values from what read gives.
func (c *converter) decode(base unsafe.Pointer, stride uintptr, from, n int, read func(base unsafe.Pointer, stride uintptr, from, n int)) {
	stored, size := c.room(n), c.As.Size()
	for done := 0; done < n; done += convertedRows {
		some := min(n-done, convertedRows)
		read(stored, size, from+done, some)
		for i := range some {
			c.restore(unsafe.Add(stored, uintptr(i)*size), unsafe.Add(base, uintptr(done+i)*stride))
		}
		c.clear(some)
	}
}

func (c *converter) clear(n int) {
	if n == 1 { // as behind a pointer
		c.scratch.Index(0).SetZero()
	} else {
		c.scratch.Clear()
	}
}

// convertedColumn holds values as those of another type.
type convertedColumn struct {
	conversion
	column
}

func (c convertedColumn) reader() reader {
	return &convertedReader{converter{conversion: c.conversion}, c.column.reader()}
}

func (c convertedColumn) appender(mem memory.Allocator) appender {
	return &convertedAppender{converter{conversion: c.conversion}, c.column.appender(mem)}
}

type convertedAppender struct {
	converter
	appender
}

func (a *convertedAppender) append(base unsafe.Pointer, stride uintptr, n int) error {
	return a.encode(base, stride, n, a.appender.append)
}

type convertedReader struct {
	converter
	reader
}

func (r *convertedReader) read(base unsafe.Pointer, stride uintptr, from, n int) {
	r.decode(base, stride, from, n, r.reader.read)
}

// convertedCode holds a key as one of another type.
type convertedCode struct {
	conversion
	code keyCode
}

func (c convertedCode) size() int { return c.code.size() }

func (c convertedCode) encode(dst []byte, p unsafe.Pointer) []byte {
	return c.code.encode(dst, c.stored(p).UnsafePointer())
}

func (c convertedCode) decode(src []byte, p unsafe.Pointer) []byte {
	stored := reflect.New(c.As).UnsafePointer()
	src = c.code.decode(src, stored)
	c.restore(stored, p)
	return src
}
