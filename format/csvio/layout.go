package csvio

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/convert"
)

// layout maps the columns of a batch to the columns of a file.
type layout struct {
	columns []*node // of the batch
	cells   []*node // of the file, from left to right: the nodes that are not groups
}

// node is a column of a batch, or of a struct in it.
type node struct {
	field arrow.Field
	name  string // of a cell: its column's name in the file
	// fallback is the name that a cell takes if the file lacks the first: see convert.FallbackName. It is the same if
	// no tag has options.
	fallback string
	// group marks a struct. Its fields, inner, have columns themselves.
	group  bool
	inner  []*node
	cells  []int // the numbers of the cells that it consists of
	within *node // the innermost enclosing struct that may have no value; nil if there is none
}

// optional returns the cells of the innermost nullable node among this one and the enclosing ones. If all of them are
// empty, the value is absent.
func (n *node) optional() []int {
	if n.field.Nullable {
		return n.cells
	}
	if n.within != nil {
		return n.within.cells
	}
	return nil
}

func layoutOf(schema *arrow.Schema) (*layout, error) {
	l := &layout{}
	isPair := schema.NumFields() == 2 && schema.Field(0).Name == "key" && schema.Field(1).Name == "value"
	for _, f := range schema.Fields() {
		if inner, isStruct := structOf(f); isPair && isStruct {
			l.columns = append(l.columns, l.group(f, prefix{}, inner))
		} else {
			l.columns = append(l.columns, l.column(f, prefix{}))
		}
	}
	seen := map[string]bool{}
	for _, c := range l.cells {
		if seen[c.name] {
			return nil, fmt.Errorf("two columns of the file would have the name %q: rename a field with the tag `fletch:\"name\"`", c.name)
		}
		seen[c.name] = true
	}
	return l, nil
}

// structOf returns the fields of a column that becomes several columns of the file.
func structOf(f arrow.Field) ([]arrow.Field, bool) {
	s, ok := f.Type.(*arrow.StructType)
	if !ok || jsontext.IsTime(s) {
		return nil, false
	}
	if _, boxed := jsontext.Boxed(f); boxed {
		return nil, false
	}
	return s.Fields(), true
}

// prefix is what a node takes from the enclosing structs.
type prefix struct {
	name, fallback string // each with a dot
	within         *node
}

// column adds a column.
func (l *layout) column(f arrow.Field, outer prefix) *node {
	plain, ok := convert.FallbackName(f.Name)
	if !ok {
		plain = f.Name
	}
	if fields, ok := structOf(f); ok {
		return l.group(f, prefix{outer.name + f.Name + ".", outer.fallback + plain + ".", outer.within}, fields)
	}
	if inner, ok := jsontext.Boxed(f); ok {
		return l.group(f, outer, []arrow.Field{inner}) // inner has the name of f
	}
	n := &node{field: f, name: outer.name + f.Name, fallback: outer.fallback + plain, within: outer.within}
	n.cells, l.cells = []int{len(l.cells)}, append(l.cells, n)
	return n
}

func (l *layout) group(f arrow.Field, outer prefix, fields []arrow.Field) *node {
	n := &node{field: f, group: true, within: outer.within}
	if f.Nullable {
		outer.within = n
	}
	for _, field := range fields {
		inner := l.column(field, outer)
		n.inner, n.cells = append(n.inner, inner), append(n.cells, inner.cells...)
	}
	return n
}
