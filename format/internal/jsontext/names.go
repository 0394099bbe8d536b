package jsontext

import (
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
)

// An object's column keeps up to maxOthers names that no field has, and up to maxOtherBytes of each.
const (
	maxOthers     = 32
	maxOtherBytes = 200
)

func (c *members) addOther(name []byte) {
	name = name[:min(len(name), maxOtherBytes)]
	if !slices.ContainsFunc(c.others, func(other string) bool { return other == string(name) }) {
		c.others = append(c.others, string(name))
	}
}

// Seen returns the names that the records so far had, as the fields of a struct. It has all that T has too, with the structs
// in their values, and some of the others. They are noted only where a name is not the expected one, which is rare.
func (r *Records) Seen() arrow.DataType { return seen(r.record) }

// membersIn returns the objects that a column holds, also within arrays and Optionals, or nil.
func membersIn(c column) *members {
	switch c := c.(type) {
	case *nulls:
		return membersIn(c.value)
	case *box:
		return membersIn(c.column)
	case *elements:
		return membersIn(c.element)
	case *members:
		return c
	}
	return nil
}

func seen(values column) arrow.DataType {
	c := membersIn(values)
	if c == nil {
		return arrow.Null
	}
	var fields []arrow.Field
	for i := range c.fields {
		if f := &c.fields[i]; f.seen > 0 {
			fields = append(fields, arrow.Field{Name: cmp.Or(f.spelling, f.name), Type: seen(f.column)})
		}
	}
	if c.serial == 0 && len(fields) == 0 {
		return arrow.Null
	}
	for _, name := range c.others {
		fields = append(fields, arrow.Field{Name: name, Type: arrow.Null})
	}
	return arrow.StructOf(fields...)
}

// maxWrappers is how many objects within each other LargestArray looks into.
const maxWrappers = 8

// LargestArray returns the names that lead from the object at an offset to its largest array of objects, or nil if it has
// none. The text may end early. The array in which it ends counts whatever its elements are.
func (t *Text) LargestArray(at int) []string {
	path, _ := t.largestArray(at, maxWrappers)
	return path
}

func (t *Text) largestArray(at, depth int) (path []string, size int) {
	if t.Bytes[at] != '{' || depth == 0 {
		return nil, 0
	}
	//nolint:errcheck // the text may end early
	t.members(at, func(key []byte, value int) (int, error) {
		name := string(key)
		end, err := t.Skip(value)
		inner, n := t.largestArray(value, depth-1)
		if t.Bytes[value] == '[' && (err != nil || t.Bytes[t.Space(value+1)] == '{') {
			n = end - value
		}
		if n > size {
			path, size = append([]string{name}, inner...), n
		}
		return end, err
	})
	return path, size
}

// TakeUnread returns the paths of some members that no field has, in the records since its last call. It is empty only
// if there were none.
func (r *Records) TakeUnread() []string { return takeUnread(r.record, "") }

// TakeUnread is like that of Records.
func (p *Parser) TakeUnread() []string { return takeUnread(p.column, "") }

func takeUnread(values column, prefix string) (paths []string) {
	if c := membersIn(values); c != nil {
		for _, name := range c.others {
			paths = append(paths, prefix+name)
		}
		c.others, c.names = nil, c.names[:0] // an expected name would not be noted again
		for i := range c.fields {
			paths = append(paths, takeUnread(c.fields[i].column, prefix+c.fields[i].name+".")...)
		}
	}
	return paths
}
