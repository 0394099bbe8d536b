package parquetio

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/plan"
	"fletch/format/internal/parquet"
	"fletch/internal/probe"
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
		all := make([]int, f.Columns)
		for i := range all {
			all[i] = i
		}
		return all
	})
	if err != nil {
		return d, err
	}
	for _, g := range f.footer.Groups {
		d.Rows += g.Rows
	}
	d.Fields = describer{f.footer}.fields(f.footer.Root)
	return d, f.close()
}

// describer finds the fields that the columns of a file fit into. It is the reverse of match.
type describer struct{ *parquet.Footer }

func (d describer) fields(group *parquet.Node) (fields []arrow.Field) {
	for _, n := range group.Children {
		fields = append(fields, d.field(n))
	}
	return fields
}

func (d describer) field(n *parquet.Node) arrow.Field {
	f := d.element(n)
	if n.Repetition == parquet.Repeated {
		f.Type, f.Metadata = arrow.ListOfField(f), arrow.NewMetadata([]string{probe.Stored}, []string{"repeated " + n.String()})
	}
	return f
}

// element describes one occurrence of a node.
func (d describer) element(n *parquet.Node) arrow.Field {
	f := arrow.Field{Name: n.Name, Nullable: n.Repetition == parquet.Optional && !d.noNulls(n), Metadata: arrow.NewMetadata([]string{probe.Stored}, []string{n.String()})}
	isList := len(n.Children) == 1 && n.Children[0].Repetition == parquet.Repeated
	switch kind := n.Logical.Kind; {
	case !n.IsGroup():
		f.Type = naturalType(n)
	case kind != parquet.List && kind != parquet.Map:
		f.Type = arrow.StructOf(d.fields(n)...)
	case isList && kind == parquet.List && isElement(n, n.Children[0]):
		f.Type = arrow.ListOfField(d.element(n.Children[0]))
	case isList && kind == parquet.List:
		f.Type = arrow.ListOfField(d.field(n.Children[0].Children[0]))
	case isList && len(n.Children[0].Children) == 1: // a map without values
		f.Type = arrow.MapOf(d.field(n.Children[0].Children[0]).Type, arrow.StructOf())
	case isList && len(n.Children[0].Children) == 2:
		entry := d.fields(n.Children[0])
		m := arrow.MapOf(entry[0].Type, entry[1].Type)
		m.SetItemNullable(entry[1].Nullable)
		f.Type = m
	default:
		f.Type = arrow.StructOf() // nothing in it can be read
	}
	return f
}

// noNulls reports whether the statistics prove that a node has no nulls. A column counts those of the groups around it as its own, but
// writers disagree about lists.
func (d describer) noNulls(n *parquet.Node) bool {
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

// naturalType returns the type that holds all values of a column.
func naturalType(n *parquet.Node) arrow.DataType {
	var t arrow.DataType
	as := timeType // the type of the field that it becomes
	switch n.Logical.Kind {
	case parquet.Null:
		return arrow.Null
	case parquet.Decimal:
		return &arrow.Decimal128Type{Precision: n.Logical.Precision, Scale: n.Logical.Scale}
	case parquet.Timestamp:
		t = arrow.FixedWidthTypes.Timestamp_ns
	default:
		t = map[parquet.LogicalKind]arrow.DataType{
			parquet.String: arrow.BinaryTypes.String, parquet.Enum: arrow.BinaryTypes.String, parquet.JSON: arrow.BinaryTypes.String,
			parquet.UUID: arrow.BinaryTypes.String, parquet.Date: arrow.FixedWidthTypes.Date32, parquet.Time: arrow.FixedWidthTypes.Duration_ns,
			parquet.Float16: arrow.PrimitiveTypes.Float32,
		}[n.Logical.Kind]
		as = t
	}
	if t != nil {
		if _, ok := conversionOf(n, as, false); ok {
			return t
		}
	}
	p := &arrow.PrimitiveTypes
	switch n.Type {
	case parquet.Boolean:
		return arrow.FixedWidthTypes.Boolean
	case parquet.Int32, parquet.Int64:
		s, _ := sourceOf(n)
		sizes := []arrow.DataType{p.Uint8, p.Uint16, p.Uint32, p.Uint64}
		if s.signed {
			sizes = []arrow.DataType{p.Int8, p.Int16, p.Int32, p.Int64}
		}
		if i := slices.Index([]int{8, 16, 32}, s.bits); i >= 0 {
			return sizes[i]
		}
		return sizes[3]
	case parquet.Int96:
		return arrow.FixedWidthTypes.Timestamp_ns
	case parquet.Float:
		return p.Float32
	case parquet.Double:
		return p.Float64
	}
	return arrow.BinaryTypes.Binary
}
