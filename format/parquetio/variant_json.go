package parquetio

import (
	"cmp"
	"errors"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/zerocopy"
)

// errVariant continues a sentence that begins with the column.
var errVariant = errors.New("has a VARIANT that is damaged, nested too deep, or of a newer version: read it as a struct with its bytes")

// maxVariantDepth is how many arrays and objects may be within each other, as in encoding/json.
const maxVariantDepth = 10_000

// The two lowest bits of an encoded value say what it is. The other bits of its first byte depend on that.
const (
	basicPrimitive = iota
	basicShortString
	basicObject
	basicArray
)

// variantWriter writes VARIANT values as JSON. The members of an object are in the order of their names, whether or not they are shredded.
type variantWriter struct {
	text []byte
	// reserve takes more memory for text. The JSON may be much longer than the encoding, which has each name only once.
	reserve  func(bytes int) error
	reserved int

	names variantList // of the current value
	// left is how many more values the current encoding can have. Offsets that overlap would otherwise take exponential time.
	left int
}

// variantList is the elements of an array, the values of an object, or the names in the metadata.
type variantList struct {
	n                int
	ids, offsets     []byte // ids number the names of an object's values
	idSize, sizeEach int    // the bytes of an ID, and of an offset
	data             []byte
}

// parseList parses a list that begins with its length.
func parseList(data []byte, lengthSize, idSize, offsetSize int) (l variantList, err error) {
	if len(data) < lengthSize {
		return l, errVariant
	}
	n, data := littleEndian(data[:lengthSize]), data[lengthSize:]
	ids, offsets := n*idSize, (n+1)*offsetSize
	if len(data) < ids+offsets {
		return l, errVariant
	}
	return variantList{n, data[:ids], data[ids : ids+offsets], idSize, offsetSize, data[ids+offsets:]}, nil
}

// parseContainer parses an object or an array.
func parseContainer(value []byte) (variantList, error) {
	header := int(value[0] >> 2)
	if value[0]&3 == basicObject {
		return parseList(value[1:], 1+3*(header>>4&1), 1+header>>2&3, 1+header&3)
	}
	return parseList(value[1:], 1+3*(header>>2&1), 0, 1+header&3)
}

// offset returns where an element begins in data. One that is too large becomes the end, where no value fits.
func (l *variantList) offset(i int) int {
	return min(littleEndian(l.offsets[i*l.sizeEach:][:l.sizeEach]), len(l.data))
}

func littleEndian(b []byte) int { return int(firstWord(b)) }

// write appends the VARIANT in a slot.
func (w *variantWriter) write(s *shredding, slot int) (err error) {
	const version = 1
	if s.metadata == nil || s.metadata.ValueLen(slot) == 0 || s.metadata.Value(slot)[0]&15 != version {
		return errVariant
	}
	metadata := s.metadata.Value(slot)
	size := 1 + int(metadata[0]>>6)
	if w.names, err = parseList(metadata[1:], size, 0, size); err != nil {
		return err
	}
	return w.group(s, slot)
}

// group appends the value in a slot of a group, which may be shredded.
func (w *variantWriter) group(s *shredding, slot int) error {
	var value []byte
	if s.hasValue(slot) {
		value = s.value.Value(slot)
	} else if !s.hasTyped(slot) {
		value = []byte{byte(variantNull)}
	}
	if w.left = len(value); !s.hasTyped(slot) {
		return w.value(value, 0)
	}
	if object, ok := s.typed.(*array.Struct); ok {
		return w.shreddedObject(s, object, slot, value)
	}
	if value != nil { // only an object may be in both
		return errVariant
	}
	if list, ok := s.typed.(*array.List); ok {
		from, to := list.ValueOffsets(slot)
		return w.sequence("[]", int(to-from), func(i int) error { return w.group(s.inner[0], int(from)+i) })
	}
	w.left = 1
	return w.value(s.typed.(*array.Binary).Value(slot), 0)
}

// variantMember is a member of an object, either encoded or in a group.
type variantMember struct {
	name  string
	value []byte
	group *shredding
}

// shreddedObject appends an object. rest has the members that are not shredded, and is nil if there are none.
func (w *variantWriter) shreddedObject(s *shredding, object *array.Struct, slot int, rest []byte) (err error) {
	var members []variantMember
	for i, inner := range s.inner {
		if inner.hasValue(slot) || inner.hasTyped(slot) {
			members = append(members, variantMember{name: object.DataType().(*arrow.StructType).Field(i).Name, group: inner})
		}
	}
	if rest != nil {
		if members, err = w.appendMembers(members, rest); err != nil {
			return err
		}
	}
	return w.object(members, func(m variantMember) error {
		if m.group != nil {
			return w.group(m.group, slot)
		}
		w.left = len(m.value)
		return w.value(m.value, 1)
	})
}

// appendMembers appends the members of an encoded object.
func (w *variantWriter) appendMembers(members []variantMember, object []byte) ([]variantMember, error) {
	if len(object) == 0 || object[0]&3 != basicObject {
		return nil, errVariant
	}
	l, err := parseContainer(object)
	if err != nil {
		return nil, err
	}
	if w.left -= l.n; w.left < 0 { // their IDs
		return nil, errVariant
	}
	for i := range l.n {
		id := littleEndian(l.ids[i*l.idSize:][:l.idSize])
		if id >= w.names.n || w.names.offset(id) > w.names.offset(id+1) {
			return nil, errVariant
		}
		members = append(members, variantMember{name: zerocopy.String(w.names.data[w.names.offset(id):w.names.offset(id+1)]), value: l.data[l.offset(i):]})
	}
	return members, nil
}

// value appends the encoded value that data begins with.
func (w *variantWriter) value(data []byte, depth int) error {
	if w.left--; w.left < 0 || len(data) == 0 || depth > maxVariantDepth {
		return errVariant
	}
	switch data[0] & 3 {
	case basicObject:
		members, err := w.appendMembers(nil, data)
		if err != nil {
			return err
		}
		return w.object(members, func(m variantMember) error { return w.value(m.value, depth+1) })
	case basicArray:
		l, err := parseContainer(data)
		if err != nil {
			return err
		}
		return w.sequence("[]", l.n, func(i int) error { return w.value(l.data[l.offset(i):], depth+1) })
	}
	text, ok := appendScalarJSON(w.text, data)
	if !ok {
		return errVariant
	}
	w.text = text
	return w.account()
}

// object appends an object. Of two members with one name, the first counts.
func (w *variantWriter) object(members []variantMember, value func(variantMember) error) error {
	slices.SortStableFunc(members, func(a, b variantMember) int { return cmp.Compare(a.name, b.name) })
	members = slices.CompactFunc(members, func(a, b variantMember) bool { return a.name == b.name })
	return w.sequence("{}", len(members), func(i int) error {
		w.text = append(jsontext.AppendString(w.text, members[i].name), ':')
		return value(members[i])
	})
}

// sequence appends n elements within brackets.
func (w *variantWriter) sequence(brackets string, n int, element func(i int) error) error {
	w.text = append(w.text, brackets[0])
	if err := w.account(); err != nil {
		return err
	}
	for i := range n {
		if i > 0 {
			w.text = append(w.text, ',')
		}
		if err := element(i); err != nil {
			return err
		}
	}
	w.text = append(w.text, brackets[1])
	return nil
}

// account takes the memory by which the text has grown.
func (w *variantWriter) account() error {
	more := cap(w.text) - w.reserved
	if more == 0 {
		return nil
	}
	if w.reserved += more; w.reserved > maxVariantText {
		return errors.New("the JSON of a batch is longer than 1 GiB: write the file with smaller values")
	}
	return w.reserve(more)
}

// maxVariantText keeps offsets within 31 bits.
const maxVariantText = 1 << 30
