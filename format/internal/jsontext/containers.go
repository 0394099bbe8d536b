package jsontext

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// nulls are values that may be absent.
type nulls struct {
	value  column
	valid  buffer[bool]
	isText bool // an empty string is a value
	// omittable says that only a missing member is absent, and null is a value if its column has nulls.
	omittable bool
}

func (c *nulls) read(t *Text, at int) (next int, err error) {
	switch {
	case c.omittable:
	case t.Bytes[at] == 'n' && t.has(at, "null"):
		return at + len("null"), c.resize(len(c.valid.values) + 1)
	case t.Bytes[at] == '"' && t.Bytes[at+1] == '"' && !c.isText: // as programs write that convert CSV
		return at + len(`""`), c.resize(len(c.valid.values) + 1)
	}
	if next, err = c.value.read(t, at); err != nil {
		return at, err
	}
	return next, c.valid.add(true)
}

func (c *nulls) resize(n int) error {
	if err := c.value.resize(n); err != nil {
		return err
	}
	return c.valid.resize(n)
}

func (c *nulls) take(n int) *array.Data {
	data := c.value.take(n)
	valid, set := pack(&c.valid)
	if set == n {
		return data
	}
	buffers := append([]*memory.Buffer{valid}, data.Buffers()[1:]...)
	return array.NewData(data.DataType(), n, buffers, data.Children(), n-set, 0)
}

// box holds an Optional of a type that itself has nulls: see Boxed.
type box struct {
	column
	typ arrow.DataType
}

func (c *box) take(n int) *array.Data {
	return array.NewData(c.typ, n, []*memory.Buffer{nil}, []arrow.ArrayData{c.column.take(n)}, 0, 0)
}

// elements are arrays.
type elements struct {
	typ     arrow.ListLikeType
	fixed   int     // the length of every array; zero: any length
	offsets offsets // unless the length is fixed
	element column
	pairs   *members // the elements, if they are keys with values, which an object may hold too
	count   int      // elements in all arrays
}

func newElements(t arrow.ListLikeType, reserve Reserve) *elements {
	c := &elements{typ: t, offsets: newOffsets(reserve), element: columnOf(t.ElemField(), reserve)}
	if t, ok := t.(*arrow.FixedSizeListType); ok {
		c.fixed = int(t.Len())
	} else if m, ok := c.element.(*members); ok && len(m.fields) == 2 && m.fields[0].name == "key" && m.fields[1].name == "value" {
		c.pairs = m
	}
	return c
}

func (c *elements) read(t *Text, at int) (next int, err error) {
	switch open := t.Bytes[at]; {
	case open == '{' && c.pairs != nil:
		return c.readObject(t, at)
	case open != '[' && IsObject(c.typ):
		return at, t.typeError(at, "object")
	case open != '[':
		return at, t.typeError(at, "array")
	}
	n := 0
	if next = t.Space(at + 1); t.Bytes[next] == ']' {
		next++
	} else {
		for more := true; more; n++ {
			if next, err = c.element.read(t, next); err != nil {
				return at, within(fmt.Sprintf("[%d]", n), err)
			}
			if next, more, err = t.after(next, ']'); err != nil {
				return at, err
			}
		}
	}
	if c.fixed > 0 && n != c.fixed {
		return at, &Error{Why: fmt.Sprintf("the array has %d elements, but its type has %d", n, c.fixed)}
	}
	c.count += n
	return next, c.end()
}

// readObject reads the members of an object as keys with values.
func (c *elements) readObject(t *Text, at int) (next int, err error) {
	key, value := &c.pairs.fields[0], &c.pairs.fields[1]
	next, err = t.Items(at, func(name int) (int, error) {
		key.seen = max(key.seen, 1) // for Records.Seen
		value.seen = max(value.seen, 1)
		_, next, err := t.Key(name)
		if err != nil {
			return name, err
		}
		if _, err = key.read(t, name); err == nil {
			next, err = value.read(t, next)
		}
		if err != nil {
			end, _, _ := t.quoted(name)
			return name, within(t.excerpt(name+1, end), err)
		}
		c.pairs.rows++
		c.count++
		return next, nil
	})
	if err != nil {
		return at, err
	}
	return next, c.end()
}

// end ends an array after the elements so far.
func (c *elements) end() error {
	if c.fixed > 0 {
		return nil
	}
	return c.offsets.end(c.count)
}

func (c *elements) resize(n int) (err error) {
	if c.fixed > 0 {
		c.count = n * c.fixed
	} else if c.count, err = c.offsets.keep(n); err != nil {
		return err
	}
	return c.element.resize(c.count)
}

func (c *elements) take(n int) *array.Data {
	element := c.element.take(c.count)
	c.count = 0
	buffers := []*memory.Buffer{nil}
	if c.fixed == 0 {
		buffers = append(buffers, c.offsets.take())
	}
	return array.NewData(c.typ, n, buffers, []arrow.ArrayData{element}, 0, 0)
}
