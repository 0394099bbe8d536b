package jsontext

import (
	"bytes"
	"encoding/binary"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/convert"
)

// members are objects. The members that no field names are skipped. If an object has a member twice, the last one
// counts.
type members struct {
	typ    arrow.DataType
	fields []member
	rows   int
	// byName and byFold find a field by its name, and by its name in lower case.
	byName, byFold map[string]int
	byGoName       *goName
	ambiguous      bool // a Go name is also the name of a member
	nonASCII       bool // the name of a field is not ASCII

	names  []name   // of the last objects, in their order
	serial uint64   // of the current object; a multiple of ranks
	others []string // the first names that no field has
}

// member is a field and its column.
type member struct {
	column
	name     string
	spelling string // the first one in the input that differs from name in case
	optional bool   // it may be missing
	zeroes   bool   // null is its zero value, which its column can't read
	embedded bool   // it is behind an embedded pointer, which null allocates
	renamed  bool   // it has a Go name
	missing  *Text  // takes the place of a missing value; nil: there is none
	// seen is the serial number of the last object with the field, plus the rank of the name that it had.
	seen uint64
}

// name is the name of a member as a file writes it. Objects usually have the same names in the same order. So comparing
// the text with the expected one avoids a map lookup.
type name struct {
	text  []byte // in quotes, with the colon and the spaces after it
	first uint64 // the first bytes of text, up to eight
	mask  uint64 // has the bits of first that text has
	field int    // the field that it names, or unknown
	rank  uint64
	inner *goName // if it is a Go name
}

// If an object has several names for a field, that of the highest rank counts.
const (
	rankGoName = iota
	rankFold
	rankExact
	ranks
)

const (
	unknown = -1

	// Longer names, and those after so many others, are not kept.
	maxNameBytes = 64
	maxNames     = 256
	// tried is how many expected names a name is compared with. It allows for fields that are missing now and then.
	tried = 4
)

func newMembers(t *arrow.StructType, reserve Reserve) *members {
	fields := t.Fields()
	c := &members{typ: t, byName: map[string]int{}, byFold: map[string]int{}, byGoName: &goName{}}
	for i, f := range fields {
		value := f
		if Marked(f, convert.Omittable) {
			value, _ = Boxed(f)
		}
		zero := Marked(f, convert.ZeroIfAbsent)
		c.fields = append(c.fields, member{
			column: columnOf(f, reserve), name: f.Name, optional: f.Nullable || zero, zeroes: zero && !value.Nullable && !Marked(value, convert.Raw),
			embedded: Marked(f, convert.Embedded), renamed: Marked(f, convert.GoName),
		})
		c.byName[f.Name] = i
		c.nonASCII = c.nonASCII || utf8.RuneCountInString(f.Name) < len(f.Name)
		if _, taken := c.byFold[strings.ToLower(f.Name)]; !taken || !Marked(f, convert.Field) { // in encoding/json, the first one counts
			c.byFold[strings.ToLower(f.Name)] = i
		}
		if path := GoName(f); path != nil {
			c.byGoName.add(path, i)
		}
		if name, ok := f.Metadata.GetValue(convert.Ignored); ok {
			c.byGoName.add([]string{name}, unknown)
			c.ambiguous = true
		}
	}
	for i, f := range fields {
		c.ambiguous = c.ambiguous || c.byGoName.inner[f.Name] != nil
		if plain, ok := convert.FallbackName(f.Name); ok {
			if _, taken := c.byFold[strings.ToLower(plain)]; !taken {
				c.byFold[strings.ToLower(plain)] = i
			}
		}
	}
	return c
}

func (c *members) read(t *Text, at int) (next int, err error) {
	if t.Bytes[at] != '{' {
		return at, t.typeError(at, "object")
	}
	c.serial += ranks
	found, expected, old := 0, 0, c.ambiguous && c.isOld(t, at)
	next = t.Space(at + 1)
	more := t.Bytes[next] != '}'
	if !more {
		next++
	}
	for more {
		var n *name
		if n, next, err = c.name(t, next, &expected); err != nil {
			return at, err
		}
		switch {
		case n.field != unknown && (!old || n.inner == nil):
			next, err = c.readField(t, next, n.field, n.rank, &found)
		case n.inner != nil:
			next, err = c.readGoName(t, next, n.inner, &found)
		default:
			next, err = t.skip(next, 1)
		}
		if err != nil {
			return at, err
		}
		if next, more, err = t.after(next, '}'); err != nil {
			return at, err
		}
	}
	if found < len(c.fields) {
		if err := c.addMissing(); err != nil {
			return at, err
		}
	}
	c.rows++
	return next, nil
}

// name reads the name at an offset and returns where its value begins. expected is the index of the name that usually
// comes next.
func (c *members) name(t *Text, at int, expected *int) (n *name, value int, err error) {
	for i := *expected; i < min(*expected+tried, len(c.names)); i++ {
		if n = &c.names[i]; n.begins(t.Bytes[at:]) {
			*expected = i + 1
			if value = at + len(n.text); t.Bytes[value] <= ' ' {
				value = t.Space(value)
			}
			return n, value, nil
		}
	}
	text, value, err := t.Key(at)
	if err != nil {
		return nil, at, err
	}
	if c.nonASCII && !isUTF8(text) { // it may be a field's name in another encoding
		return nil, at, &Error{Why: convert.ErrNotUTF8.Error()}
	}
	found := name{field: unknown, inner: c.byGoName.inner[string(text)]}
	if i, ok := c.byName[string(text)]; ok {
		found.field, found.rank = i, rankExact
	} else if i, ok := c.byFold[string(bytes.ToLower(text))]; ok && found.inner.isEmpty() {
		if found.field, found.rank = i, rankFold; c.fields[i].spelling == "" {
			c.fields[i].spelling = string(text)
		}
	} else if found.inner == nil && len(c.others) < maxOthers {
		c.addOther(text)
	}
	// A name with a newline could match the end of another text, after which there is no value.
	if *expected >= maxNames || value-at > maxNameBytes || bytes.IndexByte(t.Bytes[at:value], '\n') >= 0 {
		return &found, value, nil
	}
	if *expected == len(c.names) {
		c.names = append(c.names, name{})
	}
	n = &c.names[*expected]
	*expected++
	found.text = append(n.text[:0], t.Bytes[at:value]...)
	found.mask = 1<<(8*len(found.text)) - 1
	for i, b := range found.text[:min(len(found.text), 8)] {
		found.first |= uint64(b) << (8 * i)
	}
	*n = found
	return n, value, nil
}

// begins reports whether a text begins with the name. Most names are told apart without a call.
func (n *name) begins(text []byte) bool {
	if len(text) < 8 {
		return bytes.HasPrefix(text, n.text)
	}
	return binary.LittleEndian.Uint64(text)&n.mask == n.first && (len(n.text) <= 8 || bytes.HasPrefix(text, n.text))
}

// readField reads the value of a field, and counts the field unless the object had it before.
func (c *members) readField(t *Text, at, field int, rank uint64, found *int) (next int, err error) {
	f := &c.fields[field]
	switch {
	case f.seen < c.serial:
		*found++
	case f.seen > c.serial+rank:
		return t.skip(at, 1)
	default:
		if err := f.resize(c.rows); err != nil {
			return at, err
		}
	}
	f.seen = c.serial + rank
	if f.zeroes && t.Bytes[at] == 'n' && t.has(at, "null") {
		if err = f.resize(c.rows + 1); err == nil && f.embedded {
			f.column.(*nulls).valid.values[c.rows] = true
		}
		return at + len("null"), err
	}
	if f.renamed {
		outer := t.underGoName
		t.underGoName = rank == rankGoName
		next, err = f.read(t, at)
		t.underGoName = outer
	} else {
		next, err = f.read(t, at)
	}
	if err != nil {
		return at, within(f.name, err)
	}
	return next, nil
}

// addMissing adds nulls for the fields that the object lacks.
func (c *members) addMissing() error {
	for i := range c.fields {
		f := &c.fields[i]
		if f.seen >= c.serial {
			continue
		}
		if f.missing != nil && (!f.zeroes || f.missing.Bytes[0] != 'n') {
			if _, err := f.read(f.missing, 0); err != nil {
				return within(f.name, err)
			}
			continue
		}
		if !f.optional {
			return within(f.name, &Error{Missing: true, Why: "it is missing: make it an Optional if it may be, or give it the name that the file has, with a tag such as `fletch:\"user_id\"`"})
		}
		if err := f.resize(c.rows + 1); err != nil {
			return err
		}
	}
	return nil
}

func (c *members) resize(n int) error {
	for i := range c.fields {
		if err := c.fields[i].resize(n); err != nil {
			return err
		}
	}
	c.rows = n
	return nil
}

func (c *members) take(n int) *array.Data {
	columns := make([]arrow.ArrayData, len(c.fields))
	for i := range c.fields {
		columns[i] = c.fields[i].take(n)
	}
	c.rows = 0
	return array.NewData(c.typ, n, []*memory.Buffer{nil}, columns, 0, 0)
}
