package parquetio

import (
	"encoding/binary"
	"math/big"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/plan/where"
	"fletch/format/internal/exact"
	"fletch/format/internal/parquet"
)

// decimalFilter returns the filter for a column of decimals. Its values and those of the condition become bytes that compare as the numbers do,
// whatever their digits. A float counts as the number that it is written as: 9.99 equals the decimal 9.99.
func (t *table) decimalFilter(n *parquet.Node, c where.Condition) (*filter, error) {
	unit := exact.Power(n.Logical.Scale)
	c.Values = slices.Clone(c.Values)
	for i, v := range c.Values {
		if v.Kind == where.Null {
			continue
		}
		number, ok := new(big.Rat).SetString(v.String())
		if !ok || !v.IsNumber() {
			return nil, incomparable(n, c, v)
		}
		number.Mul(number, unit)
		key := appendOrdered(nil, new(big.Int).Div(number.Num(), number.Denom())) // rounded down
		if !number.IsInt() {
			key = append(key, 0) // after the value below, and before the one above
		}
		c.Values[i] = where.Value{Kind: where.Text, Text: key}
	}
	var key []byte
	digits := new(big.Int)
	codec := conversion{convert: func(dst, src *parquet.Values, _ func(int, string)) {
		for i := range src.Len() {
			key = appendOrdered(key[:0], unscaled(digits, n, src, i))
			dst.Append(key)
		}
	}}
	t.columns = append(t.columns, &source{node: n, path: n.Name, as: arrow.BinaryTypes.Binary, codec: codec})
	_, value := valuesOf(arrow.BinaryTypes.Binary)
	return &filter{Condition: c, statistics: statistics{node: n, codec: codec, value: value}, column: len(t.columns) - 1}, nil
}

// appendOrdered appends bytes that compare as whole numbers do: the number's length with its sign, and its digits. Those of a negative one
// are inverted.
func appendOrdered(dst []byte, v *big.Int) []byte {
	digits := v.Bytes()
	if v.Sign() < 0 {
		for i := range digits {
			digits[i] = ^digits[i]
		}
	}
	return append(binary.BigEndian.AppendUint32(dst, uint32(v.Sign()*len(digits))^1<<31), digits...)
}
