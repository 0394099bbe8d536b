package tablesink

import (
	"cmp"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/parquet"
	"fletch/format/internal/table"
	"fletch/format/internal/tablescan"
	"fletch/format/parquetio"
	"fletch/internal/base/data/convert"
	"fletch/internal/driver/probe"
)

// binding writes records as the columns of a table. The files lack the columns that the records lack. Only one task may use it.
type binding struct {
	*tablescan.Encoding
	leaves map[*table.Field]leaf
}

// leaf is a column of the files.
type leaf struct {
	*parquet.Node
	within int // the field of the records
}

// EncodingOf returns the encoding of parquetio.Write.
func EncodingOf(records *arrow.Schema) (*tablescan.Encoding, error) {
	return probe.With[parquetio.Option]().Encoding(records)
}

func bind(records *arrow.Schema, d *Definition) (*binding, error) {
	e, err := EncodingOf(records)
	if err != nil {
		return nil, err
	}
	b := binder{binding: &binding{e, map[*table.Field]leaf{}}, ids: d.IDs}
	return b.binding, b.members(e.Root, d.Fields, "")
}

// binder gives the nodes of the records the names, types and levels of the table's fields.
type binder struct {
	*binding
	ids    bool
	within int
}

func (b *binder) members(group *parquet.Node, fields []*table.Field, prefix string) error {
	unused := slices.Clone(fields)
	for k, n := range group.Children {
		i := slices.IndexFunc(unused, func(f *table.Field) bool { return f.Name == n.Name })
		if i < 0 {
			i = slices.IndexFunc(unused, func(f *table.Field) bool { return convert.NameMatches(n.Name, f.Name) })
		}
		if i < 0 {
			return table.Errorf("the table has no column for the field %q, only %.500s: name one with a tag such as `fletch:\"name\"`, "+
				"leave out the field with `fletch:\"-\"`, or add the column", prefix+n.Name, namesOf(fields))
		}
		if group == b.Root {
			b.within = k
		}
		if err := b.field(group, n, unused[i], prefix+unused[i].Name); err != nil {
			return err
		}
		unused = slices.Delete(unused, i, i+1)
	}
	for _, f := range unused {
		if f.Required || f.HasDefault {
			return table.Errorf("the records lack the column %q (%s), which is required or has a default: add a field for it", prefix+f.Name, f.Type)
		}
	}
	return nil
}

func namesOf(fields []*table.Field) string {
	all := make([]string, len(fields))
	for i, f := range fields {
		all[i] = f.Name
	}
	return strings.Join(all, ", ")
}

func (b *binder) field(parent, n *parquet.Node, f *table.Field, path string) error {
	if f.Kind == table.Null || f.Kind == table.Variant || f.Kind == table.TimestampNanos {
		return table.Errorf("column %q %s, which Fletch can't write: leave out its field", path, cmp.Or(f.Unsupported, "has the type "+f.Type))
	}
	n.Name, n.ID, n.HasID = storedName(f), f.ID, b.ids && f.ID >= 0
	if n.Repetition, n.MaxDef = parquet.Required, parent.MaxDef; !f.Required {
		n.Repetition, n.MaxDef = parquet.Optional, parent.MaxDef+1
	}
	kind, inner := partsOf(n)
	convert, fits := conversion(nil), kind == f.Kind
	if !n.IsGroup() {
		convert, fits = conversionTo(f, b.Types[n.Column])
	}
	switch {
	case !fits:
		return table.Errorf("column %q has the type %s, which its field does not fit: use the type that fletch schema --go prints", path, f.Type)
	case !n.IsGroup():
		b.Encode[n.Column], b.leaves[f] = convert.after(b.Encode[n.Column], n.Width(), path, f), leaf{n, b.within}
		setType(n, f)
		return nil
	case kind == table.Struct:
		return b.members(n, f.Fields, path+".")
	}
	repeated := n.Children[0]
	repeated.MaxDef = n.MaxDef + 1
	for i, part := range inner {
		if err := b.field(repeated, part, f.Fields[i], path+"."+part.Name); err != nil {
			return err
		}
	}
	return nil
}

// setType stores a decimal in the smallest type, as Iceberg requires.
func setType(n *parquet.Node, f *table.Field) {
	to := f.Node()
	n.Type, n.Length, n.Logical = to.Type, to.Length, to.Logical
	switch n.Logical.UTC = f.Kind == table.Timestamp && !f.Local; {
	case f.Kind != table.Decimal:
	case f.Precision <= int32Digits:
		n.Type = parquet.Int32
	case f.Precision <= int64Digits:
		n.Type = parquet.Int64
	default:
		n.Length = int32(f.DecimalBytes())
	}
}

const int32Digits, int64Digits = 9, 18

// value returns a stored value, which may be nil, as a table.Value.
func (l leaf) value(stored []byte) table.Value {
	if l.Logical.Kind != parquet.Decimal || stored == nil {
		return stored
	}
	v := make(table.Value, 16)
	start := len(v) - len(stored)
	if copy(v[start:], stored); l.Type != parquet.FixedLenByteArray {
		slices.Reverse(v[start:])
	}
	for i := range start {
		v[i] = byte(int8(v[start]) >> 7)
	}
	return v
}
