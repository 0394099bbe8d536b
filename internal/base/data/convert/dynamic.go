package convert

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"time"
	"unsafe"

	"fletch/internal/base/data/zerocopy"
	"fletch/internal/base/data/zone"
)

// An empty interface is stored as a tag and the value. JSON would not do: a function would get an int from the task's own records and a
// json.Number from those that were shuffled or spilled. The tags are in the order of keys, and nil is no bytes at all.
const (
	tagEnd = iota // of an array or an object
	tagNull
	tagFalse
	tagTrue
	tagNumber // its rank if it is in a key, its reflect.Kind, its text
	tagString
	tagArray
	tagObject // names as strings, each followed by its value
	tagOther  // its JSON, which is read as a json.RawMessage
	tagNilArray
	tagNilObject
	tagTime      // its JSON in UTC; not in keys
	tagZonedTime // the same, and then the length and the definition of its zone
)

// MaxDepth is how many arrays and objects may be within each other, as in encoding/json.
const MaxDepth = 10_000

// ErrTooDeep is the error for a value with more than MaxDepth levels.
var ErrTooDeep = errors.New("the value contains itself, or is nested too deeply")

func dynamic(use Use) *Conversion {
	ranked := use == Key
	appendAny := func(dst []byte, p unsafe.Pointer, sorted bool) ([]byte, error) {
		if *(*any)(p) == nil {
			return dst, nil
		}
		return dynamicEncoder{ranked: ranked, sorted: sorted}.append(dst, *(*any)(p), 0)
	}
	parse := func(data string, p unsafe.Pointer) error {
		if len(data) == 0 {
			return nil
		}
		d := dynamicDecoder{data: zerocopy.StringBytes(data), ranked: ranked}
		if *(*any)(p) = d.value(0); d.failed || len(d.data) > 0 {
			return errors.New("the bytes are not those of an interface value")
		}
		return nil
	}
	c := To(func(p unsafe.Pointer) ([]byte, error) {
		if *(*any)(p) == nil {
			return nil, nil
		}
		return appendAny(make([]byte, 0, 32), p, true)
	}, func(data []byte, p unsafe.Pointer) error { return parse(zerocopy.String(data), p) })
	c.Append, c.Parse = appendAny, parse
	c.Size = func(p unsafe.Pointer) int64 { return dynamicSize(*(*any)(p), 0) }
	return c
}

// dynamicEncoder says how the value of an interface is encoded.
type dynamicEncoder struct {
	ranked bool // as a key
	sorted bool // the members of objects are in the order of their names
}

func (e dynamicEncoder) append(dst []byte, value any, depth int) (_ []byte, err error) {
	if depth > MaxDepth {
		return nil, ErrTooDeep
	}
	switch v := value.(type) {
	case nil:
		return append(dst, tagNull), nil
	case bool:
		if v {
			return append(dst, tagTrue), nil
		}
		return append(dst, tagFalse), nil
	case string:
		return appendText(append(dst, tagString), v), nil
	case json.Number, float64, float32, int, int8, int16, int32, int64, uint, uint8, uint16, uint32, uint64:
		number := reflect.ValueOf(v)
		text := NumberText(number)
		if dst = append(dst, tagNumber); e.ranked {
			dst = appendRank(dst, []byte(text))
		}
		return appendText(append(dst, byte(number.Kind())), text), nil
	case []any:
		if v == nil && !e.ranked { // in a key, nil equals empty
			return append(dst, tagNilArray), nil
		}
		dst = append(dst, tagArray)
		for _, element := range v {
			if dst, err = e.append(dst, element, depth+1); err != nil {
				return nil, err
			}
		}
		return append(dst, tagEnd), nil
	case map[string]any:
		if v == nil && !e.ranked {
			return append(dst, tagNilObject), nil
		}
		return e.appendObject(dst, v, depth)
	case time.Time:
		if !e.ranked { // the bytes of keys are stored data
			return appendTime(dst, v)
		}
	}
	text, err := MarshalJSON(value)
	return appendText(append(dst, tagOther), string(text)), cmp.Or(err, CheckReplaced(text, value))
}

func (e dynamicEncoder) appendObject(dst []byte, object map[string]any, depth int) (_ []byte, err error) {
	dst = append(dst, tagObject)
	member := func(name string, value any) bool {
		dst, err = e.append(appendText(append(dst, tagString), name), value, depth+1)
		return err == nil
	}
	if e.sorted {
		for _, name := range SortedNames(object) {
			if !member(name, object[name]) {
				break
			}
		}
	} else {
		maps.All(object)(member)
	}
	return append(dst, tagEnd), err
}

// appendTime appends a time with the whole definition of its zone, because nothing looks for zone numbers in here.
func appendTime(dst []byte, t time.Time) ([]byte, error) {
	text, err := t.UTC().MarshalJSON()
	number := new(zone.Coder).NumberOf(&t)
	if number == zone.UTC {
		return appendText(append(dst, tagTime), string(text)), err
	}
	dst = appendText(append(dst, tagZonedTime), string(text))
	definition := number.Definition()
	return append(binary.AppendUvarint(dst, uint64(len(definition))), definition...), err
}

// SortedNames returns the names of an object in increasing order.
func SortedNames(object map[string]any) []string {
	names := slices.AppendSeq(make([]string, 0, len(object)), maps.Keys(object))
	slices.Sort(names)
	return names
}

// NumberText returns the text of an integer, a float or a json.Number.
func NumberText(v reflect.Value) string {
	switch {
	case v.CanInt():
		return strconv.FormatInt(v.Int(), 10)
	case v.CanUint():
		return strconv.FormatUint(v.Uint(), 10)
	case v.CanFloat():
		return strconv.FormatFloat(v.Float(), 'g', -1, 64)
	default:
		return v.String()
	}
}

// SetNumber is the inverse of NumberText. It fails if the number does not fit.
func SetNumber(v reflect.Value, text string) error {
	switch {
	case v.CanInt():
		n, err := strconv.ParseInt(text, 10, v.Type().Bits())
		v.SetInt(n)
		return err
	case v.CanUint():
		n, err := strconv.ParseUint(text, 10, v.Type().Bits())
		v.SetUint(n)
		return err
	}
	f, err := strconv.ParseFloat(text, 64)
	v.SetFloat(f)
	return err
}

// appendText appends a text so that bytes compare as texts do: a zero byte becomes 0x00 0xff, and 0x00 0x01 is the end.
func appendText(dst []byte, s string) []byte {
	start := len(dst)
	if dst = append(dst, s...); bytes.IndexByte(dst[start:], 0) >= 0 {
		dst = append(dst[:start], bytes.ReplaceAll(dst[start:], []byte{0}, []byte{0, 0xff})...)
	}
	return append(dst, 0, 1)
}

// dynamicDecoder checks what it reads, because MapBatches and a job's own sources can supply any bytes.
type dynamicDecoder struct {
	data   []byte
	ranked bool
	failed bool
}

func (d *dynamicDecoder) byte() byte {
	if d.failed = d.failed || len(d.data) == 0; d.failed {
		return tagEnd
	}
	b := d.data[0]
	d.data = d.data[1:]
	return b
}

// more reports whether an array or an object goes on, and otherwise skips its end.
func (d *dynamicDecoder) more() bool {
	if !d.failed && len(d.data) > 0 && d.data[0] != tagEnd {
		return true
	}
	d.byte()
	return false
}

func (d *dynamicDecoder) text() string {
	if end := bytes.IndexByte(d.data, 0); end >= 0 && end+1 < len(d.data) && d.data[end+1] == 1 { // nothing is escaped
		text := d.data[:end]
		d.data = d.data[end+2:]
		return zerocopy.String(text)
	}
	text, rest, ok := bytes.Cut(d.data, []byte{0, 1})
	d.data, d.failed = rest, d.failed || !ok
	if bytes.IndexByte(text, 0) >= 0 {
		text = bytes.ReplaceAll(text, []byte{0, 0xff}, []byte{0})
	}
	return zerocopy.String(text)
}

func (d *dynamicDecoder) value(depth int) any {
	d.failed = d.failed || depth > MaxDepth
	switch tag := d.byte(); tag {
	case tagNull:
		return nil
	case tagFalse, tagTrue:
		return tag == tagTrue
	case tagNumber:
		return d.number()
	case tagString:
		return d.text()
	case tagArray:
		array := []any{}
		for d.more() {
			array = append(array, d.value(depth+1))
		}
		return slices.Clip(array)
	case tagObject:
		object := map[string]any{}
		for d.more() {
			d.byte()
			name := d.text()
			object[name] = d.value(depth + 1)
		}
		return object
	case tagNilArray:
		return []any(nil)
	case tagNilObject:
		return map[string]any(nil)
	case tagOther:
		return slices.Clip(json.RawMessage(d.text()))
	case tagTime:
		return d.time()
	case tagZonedTime:
		return d.time().In(d.zone().Location())
	}
	d.failed = true
	return nil
}

func (d *dynamicDecoder) time() (t time.Time) {
	err := t.UnmarshalJSON([]byte(d.text()))
	d.failed = d.failed || err != nil
	return t
}

func (d *dynamicDecoder) zone() zone.Number {
	length, n := binary.Uvarint(d.data)
	if n <= 0 || length > uint64(len(d.data)-n) {
		d.failed = true
		return zone.UTC
	}
	number, err := zone.Parse(zerocopy.String(d.data[n:][:length]))
	d.data = d.data[n:][length:]
	d.failed = d.failed || err != nil
	return number
}

// numberTypes has a zero of each type of number, by its kind.
var numberTypes = map[reflect.Kind]any{
	reflect.Int: 0, reflect.Int8: int8(0), reflect.Int16: int16(0), reflect.Int32: int32(0), reflect.Int64: int64(0),
	reflect.Uint: uint(0), reflect.Uint8: uint8(0), reflect.Uint16: uint16(0), reflect.Uint32: uint32(0), reflect.Uint64: uint64(0),
	reflect.Float32: float32(0), reflect.Float64: 0.0,
}

func (d *dynamicDecoder) number() any {
	if d.ranked {
		_, d.data, _ = bytes.Cut(d.data, []byte{0})
	}
	kind, text := reflect.Kind(d.byte()), d.text()
	if kind == reflect.String {
		return json.Number(text)
	}
	zero, ok := numberTypes[kind]
	if !ok {
		d.failed = true
		return nil
	}
	v := reflect.New(reflect.TypeOf(zero)).Elem()
	d.failed = d.failed || SetNumber(v, text) != nil
	return v.Interface()
}

// dynamicSize estimates the memory of a value in an interface.
func dynamicSize(value any, depth int) (bytes int64) {
	const word = int64(unsafe.Sizeof(uintptr(0)))
	if depth > MaxDepth {
		panic(ErrTooDeep)
	}
	switch v := value.(type) {
	case nil, bool:
		return 0
	case float64, int, int64:
		return word
	case string:
		return 2*word + int64(len(v))
	case json.Number:
		return 2*word + int64(len(v))
	case []any:
		for _, element := range v {
			bytes += dynamicSize(element, depth+1)
		}
		return bytes + 3*word + 2*word*int64(cap(v))
	case map[string]any:
		for name, member := range v {
			bytes += int64(len(name)) + dynamicSize(member, depth+1)
		}
		return bytes + MapBytes(len(v), uintptr(4*word))
	}
	text, _ := MarshalJSON(value) //nolint:errcheck // storing the value reports it
	return 3*word + int64(len(text))
}

// MapBytes estimates the memory of a map with n entries of a size, without what they point to. Its slots come in groups of eight, and
// about two thirds of them are used.
func MapBytes(n int, entry uintptr) int64 {
	const header, group = 48, 8
	if n == 0 {
		return header
	}
	if n > group {
		n += n / 2
	}
	return header + int64(max(n, group))*int64(entry+1)
}
