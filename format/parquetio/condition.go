package parquetio

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/plan/where"
	"fletch/format/internal/dirs"
	"fletch/format/internal/parquet"
)

// filter is a condition on a column of a file.
type filter struct {
	where.Condition
	column int // in table.columns
	value  func(v *parquet.Values, i int) where.Value
}

// filters adds the columns of the conditions. A column that the file lacks may be in the names of its directories.
func (t *table) filters(root *parquet.Node, path string, conditions []where.Condition) (out []*filter, err error) {
	for _, c := range conditions {
		node := childOf(root, c.Column)
		if node == nil && dirs.Has(path, c.Column) {
			_, match := where.Below([]where.Condition{c}, path)
			t.noMatch = t.noMatch || !match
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
		if node.Logical.Kind == parquet.Decimal && node.MaxRep == 0 && validDecimal(node) {
			f, err := t.decimalFilter(node, c)
			if err != nil {
				return nil, err
			}
			out = append(out, f)
			continue
		}
		column := t.columnOf(node)
		if column < 0 {
			return nil, fmt.Errorf("the condition on column %q can't be checked, because it is %v: filter its records in the job", c.Column, node)
		}
		kind, value := valuesOf(t.columns[column].as)
		for _, v := range c.Values {
			if v.Kind != where.Null && !v.Comparable(where.Value{Kind: kind}) {
				return nil, incomparable(node, c, v)
			}
		}
		out = append(out, &filter{c, column, value})
	}
	return out, nil
}

func incomparable(n *parquet.Node, c where.Condition, v where.Value) error {
	return fmt.Errorf("the condition on column %q compares it with %v, but it is %v", c.Column, v.Kind, n)
}

// columnOf returns a column of the table whose values can be compared. It adds one if necessary. It returns -1 if there can be none.
func (t *table) columnOf(n *parquet.Node) int {
	var as arrow.DataType
	s, isNumber := sourceOf(n)
	switch _, isTime := timesOf(n); {
	case n.IsGroup() || n.MaxRep > 0 || n.Logical.Kind == parquet.Decimal:
		return -1
	case isTime:
		as = timeType
	case isNumber && s.float:
		as = arrow.PrimitiveTypes.Float64
	case isNumber && s.signed:
		as = arrow.PrimitiveTypes.Int64
	case isNumber:
		as = arrow.PrimitiveTypes.Uint64
	case n.Type == parquet.Boolean:
		as = arrow.FixedWidthTypes.Boolean
	default:
		as = arrow.BinaryTypes.String
	}
	for i, c := range t.columns {
		if _, value := valuesOf(c.as); c.node.Column == n.Column && value != nil {
			return i
		}
	}
	codec, ok := conversionOf(n, as, t.arrow)
	if !ok {
		return -1
	}
	t.columns = append(t.columns, &source{node: n, path: n.Name, as: as, codec: codec})
	return len(t.columns) - 1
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
func (f *filter) matches(p *columnBatch, most uint8, keep []bool) {
	at := 0
	for row := range keep {
		v := where.Value{}
		if p.def == nil || p.def[row] == most {
			v = f.value(p.Values, at)
			at++
		}
		keep[row] = keep[row] && f.Match(v)
	}
}
