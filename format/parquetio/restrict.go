package parquetio

import (
	"math"
	"math/big"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/plan/where"
	"fletch/format/internal/parquet"
	"fletch/internal/keyset"
)

// restriction has the keys that a join needs of a field of the records.
type restriction struct {
	field arrow.Field
	keys  *keyset.Set
}

// Restrict implements exec.Restricted.
func (r *reader) Restrict(column int, keys *keyset.Set) {
	r.restrictions = append(r.restrictions, restriction{r.records.Field(column), keys})
}

// restrict returns the filter for a restriction. It matches all rows unless the file has a column whose keys are the field's values.
func (t *table) restrict(r restriction) filter {
	for _, f := range t.fields {
		if f.Name != r.field.Name || f.kind != ofValues {
			continue
		}
		o := orderingOf(f.node, f.Type.ID(), false)
		integers := arrow.IsSignedInteger(f.Type.ID()) && o != nil && o.kind == where.Int && !o.float && o.unit.Cmp(big.NewRat(1, 1)) == 0
		if !integers && (f.Type.ID() != arrow.DATE32 || f.node.Logical.Kind != parquet.Date) {
			break
		}
		// A null that the field can't hold stays, so that it is reported.
		m := &member{statistics: &statistics{ordering: o, node: f.node, column: f.of}, numbers: everything, nulls: !f.Nullable, joined: r.keys}
		if r.keys.Min > math.MinInt64 {
			m.numbers = from(r.keys.Min)
		}
		if r.keys.Max < math.MaxInt64 {
			m.numbers = m.numbers.and(from(r.keys.Max + 1).not())
		}
		return m
	}
	return constant(true)
}
