// Version 1.7 ignored json tags, so the files that it wrote have the Go names of fields, and no quotes for the option
// string.

package jsontext

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/convert"
)

// GoName returns the path under which Fletch 1.7 wrote a member, or nil if that was its name.
func GoName(f arrow.Field) []string {
	if path, ok := f.Metadata.GetValue(convert.GoName); ok {
		return strings.Split(path, "\n")
	}
	return nil
}

// goName is a name that Fletch 1.7 wrote: that of a field, or of an embedded struct with names in it.
type goName struct {
	field int
	inner map[string]*goName
}

func (n *goName) add(path []string, field int) {
	for _, name := range path {
		if n.inner == nil {
			n.inner = map[string]*goName{}
		}
		if n.inner[name] == nil {
			n.inner[name] = &goName{field: unknown}
		}
		n = n.inner[name]
	}
	n.field = field
}

// isEmpty reports whether a name leads to no field.
func (n *goName) isEmpty() bool { return n == nil || n.field == unknown && n.inner == nil }

// isOld reports whether Fletch 1.7 wrote the object at an offset: it has all Go names, some of which no member has,
// and no name that only a tag has.
func (c *members) isOld(t *Text, at int) bool {
	found, old, tagged := 0, false, false
	_, err := t.members(at, func(name []byte, value int) (int, error) {
		if i, named := c.byName[string(name)]; c.byGoName.inner[string(name)] != nil {
			found, old = found+1, old || !named
		} else if named {
			tagged = tagged || c.fields[i].renamed
		}
		return t.skip(value, 1)
	})
	return err == nil && found == len(c.byGoName.inner) && old && !tagged
}

// readGoName reads the value of a field under its Go name, or the fields of an embedded struct from an object of their
// own.
func (c *members) readGoName(t *Text, at int, n *goName, found *int) (next int, err error) {
	if n.field != unknown {
		return c.readField(t, at, n.field, rankGoName, found)
	}
	if t.Bytes[at] != '{' {
		return t.skip(at, 1)
	}
	return t.members(at, func(name []byte, value int) (int, error) {
		if inner := n.inner[string(name)]; inner != nil {
			return c.readGoName(t, value, inner, found)
		}
		if len(c.others) < maxOthers {
			c.addOther(name)
		}
		return t.skip(value, 2)
	})
}
