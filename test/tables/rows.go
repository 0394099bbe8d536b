//go:build spark

package tables

import (
	"encoding/hex"
	"fmt"
	"math"
	"reflect"
	"slices"
	"time"
)

// key is the first two columns of every table. They identify a row and its values.
type key struct {
	ID       int64 `fletch:"id"`
	Revision int32 `fletch:"revision"`
}

// canonical returns a value as the function of this name in spark/values.py does.
func canonical(v reflect.Value) any {
	if isNull(v) {
		return nil
	}
	v = reflect.Indirect(v)
	switch x := v.Interface().(type) {
	case []byte:
		return hex.EncodeToString(x)
	case [2]byte:
		return hex.EncodeToString(x[:])
	case time.Time:
		return x.Format("2006-01-02T15:04:05.000000")
	case fmt.Stringer:
		return x.String()
	case float32, float64:
		if math.IsNaN(v.Float()) {
			return "NaN"
		}
		return fmt.Sprintf("%016x", math.Float64bits(v.Float()))
	}
	var inner []any
	switch v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			inner = append(inner, canonical(field))
		}
	case reflect.Slice:
		for _, element := range v.Seq2() {
			inner = append(inner, canonical(element))
		}
	case reflect.Map:
		entries := map[string]any{}
		for k, value := range v.Seq2() {
			entries[fmt.Sprint(k)] = canonical(value)
		}
		return entries
	default:
		return fmt.Sprint(v)
	}
	return inner
}

func isNull(v reflect.Value) bool {
	return slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Map}, v.Kind()) && v.IsNil()
}

func rowsOf(records []reflect.Value) (rows [][]any) {
	for _, r := range records {
		rows = append(rows, canonical(r).([]any))
	}
	return rows
}

// lines is a multiset of rows as text.
type lines []string

func linesOf(rows [][]any) (all lines) {
	for _, row := range rows {
		all = append(all, fmt.Sprintf("%q", row))
	}
	slices.Sort(all)
	return all
}

func keysOf(rows [][]any) lines {
	keys := make([][]any, len(rows))
	for i, row := range rows {
		keys[i] = row[:2]
	}
	return linesOf(keys)
}

func (l lines) without(others lines) (rest lines) {
	counts := map[string]int{}
	for _, line := range others {
		counts[line]++
	}
	for _, line := range l {
		if counts[line]--; counts[line] < 0 {
			rest = append(rest, line)
		}
	}
	return rest
}

// between returns an error unless l has all required rows, and only allowed ones.
func (l lines) between(required, allowed lines) error {
	missing, extra := required.without(l), l.without(allowed)
	if len(missing)+len(extra) == 0 {
		return nil
	}
	return fmt.Errorf("%d rows are missing and %d unexpected, such as\n\t- %s\n\t+ %s",
		len(missing), len(extra), missing[:min(1, len(missing))], extra[:min(1, len(extra))])
}
