package parquetio

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/plan/where"
	"fletch/format/internal/dirs"
	"fletch/format/internal/parquet"
)

// filter is a condition on a column of a file.
type filter struct {
	where.Condition
	statistics
	column int   // in table.columns
	unfit  error // why the column's values can't be compared, so that only its nulls can be; nil if they can
}

// filters adds the columns of the conditions. A column that the file lacks may be in the names of its directories.
func (t *table) filters(root *parquet.Node, path string, records *arrow.Schema, conditions []where.Condition) (out []*filter, err error) {
	var unfit []*filter // they come last, so that they fail only for rows that no other condition excludes
	for _, c := range conditions {
		node := childOf(root, c.Column)
		if node == nil && dirs.Has(path, c.Column) {
			t.noMatch = t.noMatch || !dirs.Matches(path, c, records)
			continue
		}
		if node == nil && t.partial {
			t.noMatch = t.noMatch || !c.Match(where.Value{}) // no row has a value
			continue
		}
		if node == nil {
			return nil, fmt.Errorf("the condition on column %q: there is no such column (the columns are %s): correct its name; if only some files have it, "+
				"give Read the option parquetio.Partial()", c.Column, columnNames(root))
		}
		if node.IsGroup() || node.MaxRep > 0 {
			return nil, uncheckable(node, c)
		}
		if f, err := t.filter(node, c); err == nil {
			out = append(out, f)
		} else { // the column may have no values, and then any type
			unfit = append(unfit, &filter{Condition: c, statistics: statistics{node: node}, column: t.levelsOf(node), unfit: err})
		}
	}
	return append(out, unfit...), nil
}

func uncheckable(n *parquet.Node, c where.Condition) error {
	return fmt.Errorf("the condition on column %q can't be checked, because it is %v: filter its records in the job", c.Column, n)
}

func incomparable(n *parquet.Node, c where.Condition, v where.Value) error {
	return fmt.Errorf("the condition on column %q compares it with %v, but it is %v: give Where a value of the column's type", c.Column, v.Kind, n)
}

// filter returns the filter for a column whose values can be compared with those of a condition. It compares the values that the file has,
// whether or not they fit the records.
func (t *table) filter(n *parquet.Node, c where.Condition) (*filter, error) {
	if n.Logical.Kind == parquet.Decimal && validDecimal(n) {
		return t.decimalFilter(n, c)
	}
	column := t.comparedColumn(n, c)
	if column < 0 {
		return nil, uncheckable(n, c)
	}
	kind, value := valuesOf(t.columns[column].as)
	for _, v := range c.Values {
		if v.Kind != where.Null && !v.Comparable(where.Value{Kind: kind}) {
			return nil, incomparable(n, c, v)
		}
	}
	if s, _ := sourceOf(n); s.float && s.bits <= 32 && !t.widens(n) {
		c.Values = singles(c.Values)
	}
	return &filter{Condition: c, statistics: statistics{node: n, codec: t.columns[column].codec, value: value}, column: column}, nil
}

// comparedColumn returns a column of the table that has all values of a node in a form that can be compared. It adds one if necessary, and
// returns -1 if there can be none.
func (t *table) comparedColumn(n *parquet.Node, c where.Condition) int {
	for i, s := range t.columns {
		if _, value := valuesOf(s.as); s.node.Column == n.Column && value != nil && !s.codec.partial {
			return i
		}
	}
	as := comparedAs(n, c)
	codec, ok := conversionOf(n, as, t.arrow)
	if !ok {
		return -1
	}
	t.columns = append(t.columns, &source{node: n, path: n.Name, as: as, codec: codec})
	return len(t.columns) - 1
}

// widens reports whether the records have a column as a float64, in which the FLOAT 19.99 is 19.98999977.
func (t *table) widens(n *parquet.Node) bool {
	return slices.ContainsFunc(t.fields, func(f *field) bool { return f.node == n && f.Type.ID() == arrow.FLOAT64 })
}

// singles returns values that compare with each float32 as the given ones do with the decimal that it is printed as.
func singles(values []where.Value) []where.Value {
	values = slices.Clone(values)
	for i, v := range values {
		nearest := float64(float32(v.Float))
		printed, err := strconv.ParseFloat(strconv.FormatFloat(nearest, 'e', -1, 32), 64)
		if err == nil && nearest != v.Float && nearest != math.Trunc(nearest) { // as in package exact, a whole number stands for itself
			values[i].Float = math.Nextafter(nearest, nearest+float64(cmp.Compare(v.Float, printed)))
		}
	}
	return values
}

// comparedAs returns a type that holds all values of a column, if they can be compared.
func comparedAs(n *parquet.Node, c where.Condition) arrow.DataType {
	s, isNumber := sourceOf(n)
	switch _, isTime := timesOf(n); {
	case isTime:
		return timeType
	case isNumber && s.float:
		return arrow.PrimitiveTypes.Float64
	case isNumber && s.signed:
		return arrow.PrimitiveTypes.Int64
	case isNumber:
		return arrow.PrimitiveTypes.Uint64
	case n.Type == parquet.Boolean:
		return arrow.FixedWidthTypes.Boolean
	case n.Logical.Kind == parquet.UUID && !slices.ContainsFunc(c.Values, func(v where.Value) bool { return len(v.Text) == 16 }):
		return arrow.BinaryTypes.String
	}
	return arrow.BinaryTypes.Binary
}

// valuesOf returns how values of a type are compared. The function is nil if they are not.
func valuesOf(t arrow.DataType) (where.Kind, func(v *parquet.Values, i int) where.Value) {
	if t == nil {
		return where.Null, nil
	}
	switch t.ID() {
	case arrow.INT8:
		return where.Int, integer[int8]
	case arrow.INT16:
		return where.Int, integer[int16]
	case arrow.INT32:
		return where.Int, integer[int32]
	case arrow.INT64:
		return where.Int, integer[int64]
	case arrow.UINT8:
		return where.Uint, natural[uint8]
	case arrow.UINT16:
		return where.Uint, natural[uint16]
	case arrow.UINT32:
		return where.Uint, natural[uint32]
	case arrow.UINT64:
		return where.Uint, natural[uint64]
	case arrow.FLOAT32:
		return where.Float, float[float32]
	case arrow.FLOAT64:
		return where.Float, float[float64]
	case arrow.BOOL:
		return where.Bool, func(v *parquet.Values, i int) where.Value { return where.BoolValue(v.Fixed[i] != 0) }
	case arrow.STRING, arrow.BINARY:
		return where.Text, func(v *parquet.Values, i int) where.Value { return where.Value{Kind: where.Text, Text: v.String(i)} }
	case arrow.DATE32:
		return where.Time, func(v *parquet.Values, i int) where.Value {
			return where.Value{Kind: where.Time, Int: int64(parquet.Cast[int32](v.Fixed)[i]) * daySeconds}
		}
	case arrow.STRUCT:
		return where.Time, func(v *parquet.Values, i int) where.Value {
			t := parquet.Cast[instant](v.Fixed)[i]
			return where.Value{Kind: where.Time, Int: t.sec, Nano: t.nano}
		}
	}
	return where.Null, nil
}

func integer[E number](v *parquet.Values, i int) where.Value {
	return where.Value{Kind: where.Int, Int: int64(parquet.Cast[E](v.Fixed)[i])}
}

func natural[E number](v *parquet.Values, i int) where.Value {
	return where.Value{Kind: where.Uint, Uint: uint64(parquet.Cast[E](v.Fixed)[i])}
}

func float[E number](v *parquet.Values, i int) where.Value {
	return where.Value{Kind: where.Float, Float: float64(parquet.Cast[E](v.Fixed)[i])}
}

// matches unmarks the rows of a columnBatch that do not match.
func (f *filter) matches(p *columnBatch, most uint8, keep []bool) error {
	at := 0
	for row := range keep {
		v := where.Value{}
		switch {
		case p.def != nil && p.def[row] != most:
		case f.unfit == nil:
			v = f.value(p.Values, at)
			at++
		case keep[row]:
			return f.unfit
		}
		keep[row] = keep[row] && f.Match(v)
	}
	return nil
}
