package csvio

import (
	"encoding/base64"
	"errors"
	"slices"
	"strconv"
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/decimal"
	"fletch/internal/base/data/zerocopy"
)

// fields are the fields of one column in all records of a text.
type fields struct {
	text  []byte
	spans []span
	// absent reports whether a value is absent. Its field may then be empty, and any value will do.
	absent func(row int) bool
	// unread, unless it is nil, collects the members of JSON values that their type lacks.
	unread *[]string
}

// badField is a field that does not fit its column's type.
type badField struct {
	row int
	why string
}

// decoder turns fields into a column. That is not valid if it returns a field: the first one that does not fit.
type decoder func(f fields) (*array.Data, *badField)

// newDecoder returns the decoder of a column. Its caller handles nulls. Types that CSV holds as JSON are left to
// jsontext.
func newDecoder(f arrow.Field, o *options) decoder {
	if id := f.Type.ID(); o.exact && (arrow.IsInteger(id) || arrow.IsFloating(id)) {
		return exactly(decoderOf(f, o), f.Type, o)
	}
	return decoderOf(f, o)
}

func decoderOf(f arrow.Field, o *options) decoder {
	switch t := f.Type.(type) {
	case *arrow.Int8Type:
		return decodeNumbers(t, o, t.String(), shortIntegers[int8], parseSigned[int8], integerOf[int8])
	case *arrow.Int16Type:
		return decodeNumbers(t, o, t.String(), shortIntegers[int16], parseSigned[int16], integerOf[int16])
	case *arrow.Int32Type:
		return decodeNumbers(t, o, t.String(), shortIntegers[int32], parseSigned[int32], integerOf[int32])
	case *arrow.Int64Type:
		return decodeNumbers(t, o, t.String(), shortIntegers[int64], parseSigned[int64], integerOf[int64])
	case *arrow.Uint8Type:
		return decodeNumbers(t, o, t.String(), shortIntegers[uint8], parseUnsigned[uint8], integerOf[uint8])
	case *arrow.Uint16Type:
		return decodeNumbers(t, o, t.String(), shortIntegers[uint16], parseUnsigned[uint16], integerOf[uint16])
	case *arrow.Uint32Type:
		return decodeNumbers(t, o, t.String(), shortIntegers[uint32], parseUnsigned[uint32], integerOf[uint32])
	case *arrow.Uint64Type:
		return decodeNumbers(t, o, t.String(), shortIntegers[uint64], parseUnsigned[uint64], integerOf[uint64])
	case *arrow.Float32Type:
		return decodeNumbers(t, o, "float32", nil, pointed(o, parseFloat32), floatOf[float32])
	case *arrow.Float64Type:
		if o.decimalMark == ',' || o.decimalMark == eitherMark {
			return decodeNumbers(t, o, "float64", nil, pointed(o, parseFloat64), floatOf[float64])
		}
		return decodeNumbers(t, o, "float64", shortFloats, parseFloat64, floatOf[float64])
	case *arrow.Decimal128Type:
		places := int(t.Scale)
		return decodeNumbers(t, o, decimal.Name(places), nil, pointed(o, parseUnits(places)), unitsOf(places))
	case *arrow.DurationType:
		return decodeNumbers(t, o, "duration such as 1h15m30.5s", nil, parseDuration, durationOf)
	case *arrow.Date32Type:
		return decodeDates(t, o)
	case *arrow.BooleanType:
		return decodeBools
	case *arrow.StringType:
		return decodeStrings
	case *arrow.BinaryType:
		return decodeBytes
	case *arrow.StructType:
		return decodeTimes(t, o)
	}
	return decodeJSON(f)
}

// errEmpty says that a field is empty. It is shared, because a column may consist of empty fields and a parser would
// allocate an error for each.
var errEmpty = errors.New("the field is empty")

// explain says what is wrong with a field that does not fit its column's type. It returns nil if the value is absent. A
// field of spaces counts as empty.
func (f *fields) explain(row int, name string, err error) *badField {
	s := &f.spans[row]
	if !s.empty() && isBlank(s.of(f.text)) {
		s.to = s.from
	}
	switch {
	case !s.empty() && errors.Is(err, strconv.ErrRange):
		return &badField{row, "does not fit in " + name}
	case !s.empty():
		return &badField{row, "is not a valid " + name + advice(string(s.of(f.text)), err)}
	case f.absent(row):
		return nil
	}
	return &badField{row, "is empty, but only strings, bytes, slices and an Optional may be empty"}
}

// parseEach calls parse for each field that is not empty, and returns the first field that does not fit.
func (f *fields) parseEach(name string, parse func(row int, field []byte) error) *badField {
	for row, s := range f.spans {
		err := errEmpty
		if !s.empty() {
			err = parse(row, s.of(f.text))
		}
		if err != nil {
			if wrong := f.explain(row, name, err); wrong != nil {
				return wrong
			}
		}
	}
	return nil
}

// parser parses the field between two offsets of the text at p. lenient parses the fields that parser refuses.
type (
	parser[E any]  func(p unsafe.Pointer, from, to int) (E, error)
	lenient[E any] func(o *options, field string) (E, error)
)

// shorts parses fields of the text at p into values, up to the first one that is not in the form that most fields have. It
// returns how many it has parsed. It is one loop without calls, because a call would cost more than parsing such a field.
type shorts[E any] func(p unsafe.Pointer, fields []span, values []E) (n int)

// pointed returns a parser of floats with a decimal point. It refuses the fields in which the point may separate
// thousands.
func pointed[E any](o *options, parse parser[E]) parser[E] {
	switch o.decimalMark {
	case ',':
		return func(unsafe.Pointer, int, int) (none E, err error) { return none, strconv.ErrSyntax }
	case eitherMark:
		return func(p unsafe.Pointer, from, to int) (none E, err error) {
			if point := to - len(".250"); point > from && byteAt(p, point) == '.' {
				return none, strconv.ErrSyntax
			}
			return parse(p, from, to)
		}
	}
	return parse
}

// decodeNumbers decodes values of a fixed width. name describes a valid field in messages. short may be nil.
func decodeNumbers[E any](t arrow.DataType, o *options, name string, short shorts[E], parse parser[E], again lenient[E]) decoder {
	return func(f fields) (*array.Data, *badField) {
		values, p := make([]E, len(f.spans)), unsafe.Pointer(unsafe.SliceData(f.text))
		for row := 0; row < len(f.spans); row++ {
			if short != nil {
				if row += short(p, f.spans[row:], values[row:]); row == len(f.spans) {
					break
				}
			}
			s, err := f.spans[row], errEmpty
			if !s.empty() {
				if values[row], err = parse(p, int(s.from), int(s.to&^doubled)); err != nil {
					values[row], err = again(o, string(s.of(f.text)))
				}
			}
			if err != nil {
				if wrong := f.explain(row, name, err); wrong != nil {
					return nil, wrong
				}
			}
		}
		return newData(t, len(values), bufferOf(values)), nil
	}
}

func parseSigned[E int8 | int16 | int32 | int64](p unsafe.Pointer, from, to int) (E, error) {
	v, ok := parseInt(p, from, to)
	if e := E(v); ok && int64(e) == v {
		return e, nil
	}
	return 0, strconv.ErrSyntax
}

func parseUnsigned[E uint8 | uint16 | uint32 | uint64](p unsafe.Pointer, from, to int) (E, error) {
	v, ok := parseUint(p, from, to)
	if e := E(v); ok && uint64(e) == v {
		return e, nil
	}
	return 0, strconv.ErrSyntax
}

func parseDuration(p unsafe.Pointer, from, to int) (time.Duration, error) {
	return time.ParseDuration(stringAt(p, from, to))
}

func decodeBools(f fields) (*array.Data, *badField) {
	bits := make([]byte, bitutil.BytesForBits(int64(len(f.spans))))
	wrong := f.parseEach("bool", func(row int, field []byte) error {
		v, err := strconv.ParseBool(string(field))
		if err != nil {
			v, err = boolOf(string(field))
		}
		bitutil.SetBitTo(bits, row, v)
		return err
	})
	return newData(arrow.FixedWidthTypes.Boolean, len(f.spans), memory.NewBufferBytes(bits)), wrong
}

// decodeStrings copies all fields into one buffer.
func decodeStrings(f fields) (*array.Data, *badField) {
	size := 0
	for _, s := range f.spans {
		size += int(s.to&^doubled - s.from)
	}
	offsets, data := make([]int32, len(f.spans)+1), bufpool.Unzeroed(size+padding)
	from, to, at := unsafe.Pointer(unsafe.SliceData(f.text)), unsafe.Pointer(unsafe.SliceData(data)), 0
	for row, s := range f.spans {
		if n := int(s.to - s.from); n <= padding { // so it has no doubled quotes
			// This may copy too many bytes. The next field overwrites them, or they are in the padding.
			*(*[padding]byte)(unsafe.Add(to, at)) = *(*[padding]byte)(unsafe.Add(from, s.from))
			at += n
		} else {
			at += copy(data[at:], s.of(f.text))
		}
		offsets[row+1] = int32(at)
	}
	return newData(arrow.BinaryTypes.String, len(f.spans), bufferOf(offsets), memory.NewBufferBytes(data[:at:at])), nil
}

func decodeBytes(f fields) (*array.Data, *badField) {
	offsets := make([]int32, len(f.spans)+1)
	var data []byte
	for row, s := range f.spans {
		field := s.of(f.text)
		if jsontext.IsDigest(field) {
			return nil, &badField{row, "is hexadecimal, but bytes are read from base64: read the column as a string, and decode it in the job if necessary"}
		}
		var err error
		if data, err = base64.StdEncoding.AppendDecode(data, field); err != nil {
			return nil, &badField{row, "is not valid base64"}
		}
		offsets[row+1] = int32(len(data))
	}
	return newData(arrow.BinaryTypes.Binary, len(f.spans), bufferOf(offsets), memory.NewBufferBytes(data)), nil
}

func decodeTimes(t *arrow.StructType, o *options) decoder {
	parser := newTimeParser(o.timeLayouts)
	return func(f fields) (*array.Data, *badField) {
		seconds, nanos := make([]int64, len(f.spans)), make([]int32, len(f.spans))
		wrong := f.parseEach("time such as 2006-01-02T15:04:05Z", func(row int, field []byte) error {
			v, err := parser.parse(field)
			seconds[row], nanos[row] = v.Unix(), int32(v.Nanosecond())
			return err
		})
		n := len(f.spans)
		children := []arrow.ArrayData{newData(t.Field(0).Type, n, bufferOf(seconds)), newData(t.Field(1).Type, n, bufferOf(nanos))}
		return array.NewData(t, n, []*memory.Buffer{nil}, children, 0, 0), wrong
	}
}

func decodeDates(t arrow.DataType, o *options) decoder {
	parser := newTimeParser(o.timeLayouts)
	return func(f fields) (*array.Data, *badField) {
		days := make([]batch.Date, len(f.spans))
		wrong := f.parseEach("date such as 2006-01-02", func(row int, field []byte) (err error) {
			days[row], err = parser.parseDate(field)
			return err
		})
		return newData(t, len(days), bufferOf(days)), wrong
	}
}

// decodeJSON decodes slices and arrays.
func decodeJSON(field arrow.Field) decoder {
	field.Nullable = false
	return func(f fields) (*array.Data, *badField) {
		p := jsontext.NewParser(field)
		for row, s := range f.spans {
			if s.empty() {
				if wrong := f.explain(row, "", nil); wrong != nil {
					return nil, wrong
				}
				p.AppendZero()
			} else if err := p.Append(s.of(f.text)); err != nil {
				return nil, &badField{row, "is not a JSON array of its type: " + err.Error()}
			}
		}
		if f.unread != nil {
			for _, path := range p.TakeUnread() {
				*f.unread = append(*f.unread, field.Name+"."+path)
			}
		}
		return p.Take(), nil
	}
}

// newData makes Arrow data without nulls.
func newData(t arrow.DataType, n int, buffers ...*memory.Buffer) *array.Data {
	return array.NewData(t, n, append([]*memory.Buffer{nil}, buffers...), nil, 0, 0)
}

// bufferOf returns a buffer that shares the memory of values.
func bufferOf[E any](values []E) *memory.Buffer {
	return memory.NewBufferBytes(zerocopy.SliceBytes(slices.Clip(values)))
}

func stringAt(p unsafe.Pointer, from, to int) string {
	return unsafe.String((*byte)(unsafe.Add(p, from)), to-from)
}
