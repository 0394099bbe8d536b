package table

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"fletch/format/internal/parquet"
	"fletch/internal/base/plan"
)

// projection makes the schema by which a file is read. It has the fields of the table, under their present names. Each column is one of the
// file, or a constant.
type projection struct {
	byID      bool
	constants []Constant
	stored    int      // how many columns the file has
	added     []*Field // the field of each further column
}

// project is tablescan.Spec.Project.
func (s Schema) project(in plan.FileRange, f *parquet.Footer) (*parquet.Node, error) {
	d, err := detailOf(in)
	if err != nil {
		return nil, err
	}
	if s.WithoutIDs != "" && !hasIDs(f.Root) {
		return nil, errors.New("the file has no field IDs, " + s.WithoutIDs)
	}
	p := projection{byID: s.ByID, constants: d.Constants, stored: f.Columns}
	return p.present(&Field{Kind: Struct, Fields: s.Fields}, f.Root), nil
}

// declared returns the schema that has the types of the fields themselves, and the field of each of its columns.
func declared(fields []*Field) (root *parquet.Node, columns []*Field) {
	var p projection
	root = p.present(&Field{Kind: Struct, Fields: fields}, &parquet.Node{Column: -1})
	return root, p.added
}

func hasIDs(group *parquet.Node) bool {
	return slices.ContainsFunc(group.Children, func(n *parquet.Node) bool { return n.HasID })
}

// present returns the node for a field that the file has. One of another shape stays as it is, and the reader reports it if it is needed.
func (p *projection) present(f *Field, stored *parquet.Node) *parquet.Node {
	n := *stored
	n.Name, n.Declared = f.Name, f.Node()
	wraps := len(n.Children) == 1 && n.Children[0].Repetition == parquet.Repeated
	switch {
	case f.Kind == List && n.Repetition == parquet.Repeated: // without a group around it
		n = *n.Declared
		n.Repetition, n.MaxDef, n.MaxRep = parquet.Required, stored.MaxDef-1, stored.MaxRep-1
		p.repeat(&n, f, stored.Once())
	case f.Kind == List && wraps && parquet.IsElement(stored, n.Children[0]):
		p.repeat(&n, f, n.Children[0].Once())
	case (f.Kind == List || f.Kind == Map) && wraps && len(n.Children[0].Children) == len(f.Fields):
		p.repeat(&n, f, n.Children[0].Children...)
	case f.Kind == Struct && n.IsGroup() && len(f.Fields) > 0:
		n.Children = p.children(f.Fields, stored)
	case f.Kind == Variant && n.IsGroup(),
		f.Kind < Variant && !n.IsGroup() && n.Logical.Kind == parquet.Plain && n.Type == n.Declared.Type && n.Width() == n.Declared.Width():
		n.Logical = n.Declared.Logical // some writers leave the annotation to the table
	}
	return &n
}

// repeat gives a list or a map the standard form, because the rules for legacy lists depend on names and numbers of fields, which a table changes.
func (p *projection) repeat(n *parquet.Node, f *Field, stored ...*parquet.Node) {
	entries := addEntries(n)
	for i, inner := range f.Fields {
		entries.Children = append(entries.Children, p.present(inner, stored[i]))
	}
}

// addEntries makes a repeated group the only child of a list or a map, and returns it.
func addEntries(n *parquet.Node) *parquet.Node {
	entries := &parquet.Node{Name: "list", Repetition: parquet.Repeated, Column: -1, MaxDef: n.MaxDef + 1, MaxRep: n.MaxRep + 1, Declared: n.Declared}
	n.Logical, n.Children = n.Declared.Logical, []*parquet.Node{entries}
	return entries
}

// children returns the nodes for the fields of a stored group.
func (p *projection) children(fields []*Field, group *parquet.Node) []*parquet.Node {
	nodes, byID := make([]*parquet.Node, len(fields)), p.byID && hasIDs(group)
	for i, f := range fields {
		var at int
		if byID {
			at = slices.IndexFunc(group.Children, func(n *parquet.Node) bool { return n.HasID && n.ID == f.ID })
		} else {
			at = p.byName(f, group)
		}
		if _, constant := p.value(f); at >= 0 && !constant && f.Kind != Null {
			nodes[i] = p.present(f, group.Children[at])
			continue
		}
		c := parquet.Constant{Within: group, Def: group.MaxDef}
		if group.MaxDef > 0 {
			c.Host = cheapestColumn(group)
		}
		nodes[i] = p.absent(f, group, c)
	}
	return nodes
}

// byName returns the index of a field among the children of a group, or -1.
func (p *projection) byName(f *Field, group *parquet.Node) int {
	at := slices.IndexFunc(group.Children, func(n *parquet.Node) bool { return slices.Contains(f.Stored, n.Name) })
	if at >= 0 || p.byID {
		return at
	}
	return slices.IndexFunc(group.Children, func(n *parquet.Node) bool {
		return slices.ContainsFunc(f.Stored, func(name string) bool { return strings.EqualFold(name, n.Name) })
	})
}

// cheapestColumn returns a column that is probably small, or nil if a group has none.
func cheapestColumn(n *parquet.Node) (best *parquet.Node) {
	if !n.IsGroup() {
		return n
	}
	const stringBytes = 64
	cost := func(n *parquet.Node) int { return cmp.Or(n.Width(), stringBytes) * (1 + stringBytes*int(n.MaxRep)) }
	for _, child := range n.Children {
		if column := cheapestColumn(child); column != nil && (best == nil || cost(column) < cost(best)) {
			best = column
		}
	}
	return best
}

// value returns the file's constant for a field, or else the field's default.
func (p *projection) value(f *Field) (v Value, constant bool) {
	if i := slices.IndexFunc(p.constants, func(c Constant) bool { return c.ID == f.ID }); i >= 0 {
		return p.constants[i].Value, true
	}
	return f.Default, false
}

// absent returns the node for a field that is not read from the file. c.Def says how far the fields around it are present.
func (p *projection) absent(f *Field, parent *parquet.Node, c parquet.Constant) *parquet.Node {
	n := f.Node()
	n.MaxDef, n.MaxRep = parent.MaxDef+1, parent.MaxRep
	if c.Value, _ = p.value(f); c.Value != nil && c.Def == parent.MaxDef {
		c.Def++
	} else {
		c.Value = nil
	}
	column := func(n *parquet.Node) *parquet.Node {
		n.Column, n.Constant, p.added = p.stored+len(p.added), &c, append(p.added, f)
		return n
	}
	group := n
	switch {
	case f.Kind == List || f.Kind == Map:
		group = addEntries(n)
	case f.Kind == Variant:
		for _, name := range []string{"metadata", "value"} {
			n.Children = append(n.Children, column(&parquet.Node{Name: name, Type: parquet.ByteArray, MaxDef: n.MaxDef, MaxRep: n.MaxRep}))
		}
	case f.Kind != Struct:
		return column(n)
	}
	for _, inner := range f.Fields {
		group.Children = append(group.Children, p.absent(inner, group, c))
	}
	return n
}
