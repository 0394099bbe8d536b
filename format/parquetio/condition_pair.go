package parquetio

import (
	"cmp"
	"math"
	"math/big"
	"strconv"

	"fletch/format/internal/cast"
	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/zerocopy"
	"fletch/internal/base/plan/where"
)

// pair compares two columns.
type pair struct {
	sides [2]*statistics
	holds uint8      // has a bit for each outcome that matches
	alike bool       // equal keys stand for equal values in both columns
	units [2]float64 // roughly those of the orderings
}

// The outcomes of a comparison. That with NaN is unordered.
const (
	less = iota
	equal
	greater
	unordered
)

func newPair(a, b *statistics, is where.Comparison) *pair {
	p := &pair{sides: [2]*statistics{a, b}, holds: map[where.Comparison]uint8{
		where.Less: 1 << less, where.LessEqual: 1<<less | 1<<equal, where.Equal: 1 << equal,
		where.Greater: 1 << greater, where.GreaterEqual: 1<<greater | 1<<equal, where.NotEqual: 1<<less | 1<<greater | 1<<unordered,
	}[is]}
	p.alike = a.float && b.float && a.single == b.single || a.unit != nil && b.unit != nil && a.unit.Cmp(b.unit) == 0
	for i, s := range p.sides {
		if s.unit != nil {
			p.units[i], _ = s.unit.Float64()
		}
	}
	return p
}

func (p *pair) reads() []int { return []int{p.sides[0].column, p.sides[1].column} }

func (p *pair) prune(f *file, g *parquet.Group) (spans[int64], filter, error) {
	a, b := p.sides[0].extentOf(f, g), p.sides[1].extentOf(f, g)
	possible := uint8(1<<less | 1<<equal | 1<<greater)
	if a.keys != nil && b.keys != nil {
		stored, keys := [2]*flat.Values{a.stored, b.stored}, [2]*flat.Values{a.keys, b.keys}
		possible &= 0xff << p.compare(stored, keys, [2]int{0, 1}) & (2<<p.compare(stored, keys, [2]int{1, 0}) - 1)
	}
	if p.sides[0].float || p.sides[1].float {
		possible |= 1 << unordered
	}
	if possible&^p.holds == 0 && !a.nulls && !b.nulls {
		return everything, nil, nil
	}
	return spans[int64]{first: possible&p.holds != 0 && !a.allNull && !b.allNull}, p, nil
}

func (p *pair) match(batches []*columnBatch, rows []uint32) ([]uint32, error) {
	a, b := p.sides[0], p.sides[1]
	rows = batches[b.column].having(batches[a.column].having(rows, true), true)
	var stored, keys [2]*flat.Values
	for i, s := range p.sides {
		column := batches[s.column]
		stored[i] = column.converted(column.positions(rows), cast.Conversion{}, nil)
		defer column.recycle(stored[i])
		if keys[i] = convertValues(s.keys, stored[i], nil); keys[i] != stored[i] {
			defer recycleValues(keys[i])
		}
	}
	if p.alike && !a.float && a.digits == nil && b.digits == nil && a.keys.Width == b.keys.Width {
		if a.keys.Width == 4 {
			left, right := zerocopy.Slice[int32](keys[0].Fixed), zerocopy.Slice[int32](keys[1].Fixed)
			return matchPairs(p.holds, left, right, rows), nil
		}
		return matchPairs(p.holds, zerocopy.Slice[int64](keys[0].Fixed), zerocopy.Slice[int64](keys[1].Fixed), rows), nil
	}
	kept := 0
	for i, row := range rows {
		rows[kept] = row
		kept += int(p.holds >> p.compare(stored, keys, [2]int{i, i}) & 1)
	}
	return rows[:kept], nil
}

func matchPairs[K int32 | int64](holds uint8, a, b []K, rows []uint32) []uint32 {
	kept := 0
	a, b = a[:len(rows)], b[:len(rows)]
	for i, row := range rows {
		rows[kept] = row
		kept += int(holds >> (one(a[i] >= b[i]) + one(a[i] > b[i])) & 1)
	}
	return rows[:kept]
}

// compare returns the outcome for one value of each side. It computes exactly only if the floats next to the values do not decide.
func (p *pair) compare(stored, keys [2]*flat.Values, at [2]int) int {
	if p.sides[0].kind == where.Text {
		return equal + cmp.Compare(textAt(keys[0], at[0]), textAt(keys[1], at[1]))
	}
	var key [2]int64
	var near [2]float64
	huge := false
	for i, s := range p.sides {
		key[i] = keyAt(keys[i], at[i])
		huge = huge || s.digits != nil && (key[i] == math.MinInt64 || key[i] == math.MaxInt64)
		if near[i] = float64(key[i]) * p.units[i]; s.isNaN(key[i]) {
			return unordered
		} else if s.float {
			near[i] = floatOf(key[i])
		}
	}
	switch size := math.Abs(near[0]) + math.Abs(near[1]); {
	case p.alike && !huge:
		return equal + one(key[0] > key[1]) - one(key[0] < key[1])
	case math.IsInf(near[0], 0), math.IsInf(near[1], 0), !huge && size > 1e-30 && math.Abs(near[0]-near[1]) > size*1e-7, key == [2]int64{}:
		return equal + cmp.Compare(near[0], near[1])
	}
	return equal + p.sides[0].number(stored[0], at[0], key[0]).Cmp(p.sides[1].number(stored[1], at[1], key[1]))
}

// number returns a stored value that has the given key, and is finite. A float with a fraction counts as the decimal that it is printed as.
func (o *ordering) number(stored *flat.Values, i int, key int64) *big.Rat {
	r := new(big.Rat)
	switch f := floatOf(key); {
	case o.float && f == math.Trunc(f):
		return r.SetFloat64(f)
	case o.float:
		r.SetString(strconv.FormatFloat(f, 'e', -1, 64>>one(o.single)))
		return r
	case o.digits != nil:
		return r.SetInt(cast.BigInt(o.digits(new([16]byte), stored, i))).Mul(r, o.unit)
	}
	return r.SetInt64(key).Mul(r, o.unit)
}
