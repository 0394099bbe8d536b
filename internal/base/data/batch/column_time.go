package batch

import (
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/zone"
)

// timeColumn holds times as seconds and nanoseconds, which together cover every time.Time.
type timeColumn struct {
	zones bool // times keep their zones, as package zone describes; otherwise they are written in UTC
}

var timeStruct = arrow.StructOf(
	arrow.Field{Name: "sec", Type: arrow.FixedWidthTypes.Timestamp_s},
	arrow.Field{Name: "nano", Type: arrow.PrimitiveTypes.Int32},
)

func (timeColumn) dataType() arrow.DataType { return timeStruct }
func (timeColumn) nullable() bool           { return false }
func (timeColumn) reader() reader           { return &timeReader{} }
func (c timeColumn) appender(mem memory.Allocator) appender {
	return &timeAppender{zones: c.zones, sec: buffer[int64]{mem: mem}, nano: buffer[int32]{mem: mem}}
}

type timeAppender struct {
	zones bool
	coder zone.Coder
	sec   buffer[int64]
	nano  buffer[int32]
}

func (a *timeAppender) append(base unsafe.Pointer, stride uintptr, n int) error {
	sec, nano := a.sec.extend(n), a.nano.extend(n)
	inUTC, utc := true, time.UTC
	for i := range n {
		t := (*time.Time)(unsafe.Add(base, uintptr(i)*stride))
		sec[i], nano[i] = t.Unix(), int32(t.Nanosecond())
		if t.Location() != utc {
			inUTC = false
		}
	}
	if inUTC || !a.zones { // the first loop makes no call, so its variables stay in registers
		return nil
	}
	for i := range n {
		if t := (*time.Time)(unsafe.Add(base, uintptr(i)*stride)); t.Location() != utc {
			sec[i], nano[i] = a.coder.Encode(t)
		}
	}
	return nil
}

func (a *timeAppender) bytes() int { return a.sec.bytes() + a.nano.bytes() }
func (a *timeAppender) release()   { a.sec.release(); a.nano.release() }

func (a *timeAppender) take(n int) *array.Data {
	return nest(timeStruct, n, 0, nil,
		newData(arrow.FixedWidthTypes.Timestamp_s, n, 0, nil, a.sec.take()),
		newData(arrow.PrimitiveTypes.Int32, n, 0, nil, a.nano.take()))
}

// timeReader reads times with and without zones.
type timeReader struct {
	coder zone.Coder
	sec   fixedReader[int64]
	nano  fixedReader[int32]
}

func (r *timeReader) reset(arr arrow.Array) {
	s := arr.(*array.Struct)
	r.sec.reset(s.Field(0))
	r.nano.reset(s.Field(1))
}

func (r *timeReader) read(base unsafe.Pointer, stride uintptr, from, n int) {
	sec, nano := r.sec.values[from:][:n], r.nano.values[from:][:n]
	i := 0
	for ; i < n && uint32(nano[i]) < 1e9; i++ { // without a call, the variables stay in registers
		*(*time.Time)(unsafe.Add(base, uintptr(i)*stride)) = time.Unix(sec[i], int64(nano[i])).UTC()
	}
	for ; i < n; i++ {
		t := (*time.Time)(unsafe.Add(base, uintptr(i)*stride))
		if zone.HasNumber(nano[i]) {
			*t = r.coder.Decode(sec[i], nano[i])
		} else {
			*t = time.Unix(sec[i], int64(nano[i])).UTC()
		}
	}
}
