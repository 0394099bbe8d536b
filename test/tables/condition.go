//go:build spark

package tables

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"time"
)

// condition is a Where, or an AnyOf or AllOf of others. It is evaluated here, because Spark orders NaN differently and also prunes files.
type condition struct {
	column     column
	comparison string // or "any", "all"
	values     []any
	inner      []condition
}

// column is a scalar field of a record, or of a struct in it.
type column struct {
	name  string
	index []int
}

func columnsOf(record reflect.Type, parent column) (all []column) {
	for f := range record.Fields() {
		c := column{parent.name + f.Tag.Get("fletch"), slices.Concat(parent.index, f.Index)}
		switch pointer := f.Type.Kind() == reflect.Pointer; {
		case pointer && f.Type.Elem().Name() == "":
			all = append(all, columnsOf(f.Type.Elem(), column{c.name + ".", c.index})...)
		case pointer || f.Type == reflect.TypeFor[[]byte]():
			all = append(all, c)
		}
	}
	return all
}

func (c column) of(record reflect.Value) any {
	if v, err := record.FieldByIndexErr(c.index); err == nil && !isNull(v) {
		return reflect.Indirect(v).Interface()
	}
	return nil
}

func pick[T any](rng *rand.Rand, from ...T) T { return from[rng.IntN(len(from))] }

// randomCondition compares with values of the records, which are often the bounds of a file or a partition.
func randomCondition(rng *rand.Rand, records []reflect.Value) condition {
	if rng.IntN(5) == 0 {
		return condition{comparison: pick(rng, "any", "all"), inner: []condition{randomCondition(rng, records), randomCondition(rng, records)}}
	}
	c := condition{column: pick(rng, columnsOf(records[0].Type(), column{})...), comparison: pick(rng, "=", "=", "!=", "<", "<=", ">", ">=", "between")}
	n := 1
	if c.comparison == "between" || (c.comparison == "=" || c.comparison == "!=") && rng.IntN(3) == 0 {
		n = 2
	}
	for range n {
		v := c.column.of(pick(rng, records...))
		if v == nil || isNaN(v) || isInfinite(v) { // Where takes only finite numbers
			v, c.comparison = nil, pick(rng, "=", "!=")
		}
		c.values = append(c.values, v)
	}
	if text, ok := c.values[0].(string); ok && rng.IntN(3) == 0 {
		runes := []rune(text)
		c.comparison, c.values = "prefix", []any{string(runes[:rng.IntN(len(runes)+1)])}
	}
	return c
}

func (c condition) String() string {
	if c.inner != nil {
		return fmt.Sprint(c.comparison, c.inner)
	}
	return fmt.Sprintf("(%s %s %T%v)", c.column.name, c.comparison, c.values[0], c.values)
}

func (c condition) matches(record reflect.Value) bool {
	switch c.comparison {
	case "any":
		return c.inner[0].matches(record) || c.inner[1].matches(record)
	case "all":
		return c.inner[0].matches(record) && c.inner[1].matches(record)
	}
	v := c.column.of(record)
	switch {
	case v == nil:
		return c.comparison == "=" && slices.Contains(c.values, nil)
	case isNaN(v):
		return c.comparison == "!="
	}
	switch c.comparison {
	case "=", "!=":
		return slices.ContainsFunc(c.values, func(w any) bool { return w != nil && compare(v, w) == 0 }) == (c.comparison == "=")
	case "between":
		return compare(v, c.values[0]) >= 0 && compare(v, c.values[1]) <= 0
	case "prefix":
		return strings.HasPrefix(v.(string), c.values[0].(string))
	}
	return strings.Contains(c.comparison, []string{"<", "=", ">"}[1+compare(v, c.values[0])])
}

func isNaN(v any) bool {
	return reflect.ValueOf(v).CanFloat() && math.IsNaN(reflect.ValueOf(v).Float())
}

func isInfinite(v any) bool {
	return reflect.ValueOf(v).CanFloat() && math.IsInf(reflect.ValueOf(v).Float(), 0)
}

// compare orders two values of the same type.
func compare(a, b any) int {
	switch a := a.(type) {
	case time.Time:
		return a.Compare(b.(time.Time))
	case []byte:
		return bytes.Compare(a, b.([]byte))
	case float32, float64:
		return cmp.Compare(reflect.ValueOf(a).Float(), reflect.ValueOf(b).Float())
	case string:
		return cmp.Compare(a, b.(string))
	}
	x, isNumber := new(big.Rat).SetString(fmt.Sprint(a))
	if y, ok := new(big.Rat).SetString(fmt.Sprint(b)); ok && isNumber {
		return x.Cmp(y)
	}
	return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) // dates and booleans
}
