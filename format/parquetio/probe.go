package parquetio

import (
	"slices"

	"fletch/engine"
	"fletch/format/internal/parquet"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// Open implements probe.Format.
func (o *options) Open(r *probe.Request) (engine.Reader, error) {
	return newReader(envOf(r), r.Schema, o, plan.Split{Files: r.Files()}), nil
}

func envOf(r *probe.Request) *taskEnv {
	return &taskEnv{
		ctx: r.Context, start: probe.Lazily[[]byte], memory: newMemoryAccount(r, func() int64 { return probe.Share }),
		warn: func(string) {}, reject: r.Reject,
	}
}

// Describe implements probe.Columnar.
func (*options) Describe(r *probe.Request, _ int) (d probe.Description, err error) {
	f, err := openFile(envOf(r), r.File, func(f *parquet.Footer) []int {
		return ascending(make([]int, f.Columns))
	})
	if err != nil {
		return d, err
	}
	for _, g := range f.footer.Groups {
		d.Rows += g.Rows
	}
	file := &describer{Footer: f.footer}
	d.Columns = file.columns(f.footer.Root)
	d.Partial = file.partial
	return d, f.close()
}

// describer finds the fields that the columns of a file fit into. It is the reverse of match.
type describer struct {
	*parquet.Footer
	partial bool // a map has no values
}

func (d *describer) columns(group *parquet.Node) (columns []*probe.Column) {
	for _, n := range group.Children {
		c := d.element(n)
		if n.Repetition == parquet.Repeated {
			c = &probe.Column{Name: n.Name, Type: probe.List, Inner: []*probe.Column{c}, Stored: "repeated " + c.Stored}
		}
		columns = append(columns, c)
	}
	return columns
}

// element describes one occurrence of a node.
func (d *describer) element(n *parquet.Node) *probe.Column {
	c := &probe.Column{Name: n.Name, Optional: n.Repetition == parquet.Optional && !d.noNulls(n), Stored: n.String()}
	switch kind := n.Logical.Kind; {
	case !n.IsGroup() && kind == parquet.Decimal:
		c.SetDecimal(n.Logical.Precision, n.Logical.Scale)
	case !n.IsGroup() && kind == parquet.Null:
		c.Type = probe.Null
	case !n.IsGroup():
		c.Type = probe.Type(storedType(n).Natural())
	case kind == parquet.Variant:
		c.Type = probe.Any
	case kind != parquet.List && kind != parquet.Map:
		c.Type, c.Inner = probe.Struct, d.columns(n)
	case len(n.Children) != 1 || n.Children[0].Repetition != parquet.Repeated: // neither a list nor a map
	case kind == parquet.List && parquet.IsElement(n, n.Children[0]):
		c.Type, c.Inner = probe.List, []*probe.Column{d.element(n.Children[0])}
	case kind == parquet.List:
		c.Type, c.Inner = probe.List, d.columns(n.Children[0])
	case len(n.Children[0].Children) == 1:
		c.Type, c.Inner, d.partial = probe.Map, append(d.columns(n.Children[0]), &probe.Column{Type: probe.Null}), true
	case len(n.Children[0].Children) == 2:
		c.Type, c.Inner = probe.Map, d.columns(n.Children[0])
	}
	return c
}

// noNulls reports whether the statistics prove that a node has no nulls. A column counts those of the groups around it as its own, but
// writers disagree about lists.
func (d *describer) noNulls(n *parquet.Node) bool {
	if n.IsGroup() {
		return slices.ContainsFunc(n.Children, func(c *parquet.Node) bool { return c.Repetition != parquet.Repeated && d.noNulls(c) })
	}
	rows := false
	for _, g := range d.Groups {
		if rows = rows || g.Rows > 0; g.Rows > 0 && g.Columns[n.Column].Stats.Nulls != 0 {
			return false
		}
	}
	return rows && d.Trust(n).Nulls
}
