package engine_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
)

// folded returns what an aggregate makes of values that have one key, or the error. The values are read by several tasks if there are
// many.
func folded[V, R any](t *testing.T, column func(into *R, of *V) agg.Column, values ...V) string {
	t.Helper()
	in := engine.KeyBy(engine.FromSlice(engine.NewJob("fold"), values), func(V) bool { return true })
	got, err := local.CollectWith(t.Context(), byKey(in, column), local.Config{Check: len(values) < 10})
	if err != nil {
		return err.Error()
	}
	if len(got) != 1 {
		t.Fatalf("%d results", len(got))
	}
	return fmt.Sprint(got[0].Value)
}

func checkFolds[V agg.Number](t *testing.T, sum, least, greatest, mean string, values ...V) {
	t.Helper()
	got := []string{folded(t, agg.Sum[V], values...), folded(t, agg.Min[V], values...), folded(t, agg.Max[V], values...), folded(t, agg.Mean[V], values...)}
	if want := []string{sum, least, greatest, mean}; !slices.Equal(got, want) {
		t.Errorf("%T: %v, want %v", values, got, want)
	}
}

type (
	money = engine.Decimal[engine.Places2]
	cents int16
)

func amount(t testing.TB, text string) money {
	t.Helper()
	d, err := engine.ParseDecimal[money](text)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestFoldsOfNumbers(t *testing.T) {
	checkFolds(t, "127", "-128", "127", "31.75", int8(127), -128, 127, 1)
	checkFolds[cents](t, "-1", "-3", "2", "-0.5", -3, 2)
	checkFolds(t, "2147483647", "-1", "2147483647", "7.158278823333334e+08", int32(2147483647), -1, 1)
	checkFolds(t, "9223372036854775807", "1", "9223372036854775806", "4.611686018427388e+18", int64(math.MaxInt64-1), 1)
	checkFolds(t, "-9223372036854775808", "-9223372036854775807", "-1", "-4.611686018427388e+18", math.MinInt+1, -1)
	checkFolds(t, "255", "5", "250", "127.5", uint8(250), 5)
	checkFolds(t, "65535", "0", "65535", "32767.5", uint16(65535), 0)
	checkFolds(t, "4294967295", "1", "4294967294", "2.1474836475e+09", uint32(4294967294), 1)
	checkFolds(t, "18446744073709551615", "1", "18446744073709551614", "9.223372036854776e+18", uint64(math.MaxUint64-1), 1)
	checkFolds(t, "3.5", "1", "2.5", "1.75", float32(1), 2.5)
	checkFolds(t, "NaN", "1", "NaN", "NaN", 1, math.NaN())
	checkFolds(t, "1m30s", "30s", "1m0s", "4.5e+10", time.Minute, 30*time.Second)
	checkFolds(t, "0.75", "-0.05", "0.70", "0.25", amount(t, "0.10"), amount(t, "-0.05"), amount(t, "0.70"))
	if got := folded(t, agg.Sum[float64], math.Copysign(0, -1)); got != "-0" {
		t.Errorf("the sum of -0 is %s", got)
	}
}

func TestExtremesOfOtherTypes(t *testing.T) {
	first, last := time.Unix(1, 5).UTC(), time.Unix(2, 0).UTC()
	if least, greatest := folded(t, agg.Min[time.Time], last, first), folded(t, agg.Max[time.Time], first, last); least != first.String() || greatest != last.String() {
		t.Errorf("from %s to %s", least, greatest)
	}
	if least, greatest := folded(t, agg.Min[string], "b", "a"), folded(t, agg.Max[string], "a", "b"); least != "a" || greatest != "b" {
		t.Errorf("from %s to %s", least, greatest)
	}
}

// A sum that its type can't hold is an error wherever it appears: in one task, or where the sums of several are merged.
func TestSumTooLarge(t *testing.T) {
	check := func(what, got, want string) {
		t.Helper()
		if !strings.HasPrefix(got, "Summarize (engine/pairs_test.go:") || !strings.Contains(got, want) {
			t.Errorf("%s: %s", what, got)
		}
	}
	check("int8", folded(t, agg.Sum[int8], 100, 28), "does not fit in int8: Map the values to a wider type first, such as int64")
	check("negative int16", folded(t, agg.Sum[cents], -32768, -1), "does not fit in int16")
	check("int32", folded(t, agg.Sum[int32], math.MaxInt32, 1), "does not fit in int32")
	check("int64", folded(t, agg.Sum[int64], math.MaxInt64, 1), "does not fit in int64: Map the values to a wider type first, such as engine.Decimal[engine.Places0]")
	check("int", folded(t, agg.Sum[int], math.MinInt, -1), "does not fit in int64")
	check("uint8", folded(t, agg.Sum[uint8], 255, 1), "does not fit in uint8")
	check("uint16", folded(t, agg.Sum[uint16], 65535, 1), "does not fit in uint16")
	check("uint32", folded(t, agg.Sum[uint32], math.MaxUint32, 1), "does not fit in uint32")
	check("uint64", folded(t, agg.Sum[uint64], math.MaxUint64, 1), "does not fit in uint64")
	most := amount(t, strings.Repeat("9", 36)+".99")
	check("decimal", folded(t, agg.Sum[money], most, amount(t, "0.01")), "has more than the 38 digits of a decimal")

	in := engine.Map(engine.Range(engine.NewJob("merged"), 0, 8<<20), func(n int64) engine.KV[bool, int32] { return engine.Pair(true, int32(500)) })
	if _, err := local.Collect(t.Context(), byKey(in, agg.Sum)); err == nil {
		t.Error("the merged sum of several tasks is too large, but there is no error")
	} else {
		check("merged", err.Error(), "in partition")
	}
}

// least is an aggregator whose Merge forgets that an accumulator may be empty.
type least struct{}

type leastSoFar struct{ Count, Value int64 }

func (least) Add(acc *leastSoFar, v int64) {
	if acc.Count == 0 || v < acc.Value {
		acc.Value = v
	}
	acc.Count++
}

func (least) Merge(acc *leastSoFar, other leastSoFar) {
	acc.Count += other.Count
	acc.Value = min(acc.Value, other.Value)
}

func (least) Finish(acc leastSoFar) int64 { return acc.Value }

func TestCheckFindsMergeThatRefusesEmptyAccumulators(t *testing.T) {
	column := func(into, of *int64) agg.Column { return agg.Fold(into, of, least{}) }
	if have := folded(t, column, 7, 5, 9, 6); !strings.Contains(have, "Merge must accept empty ones") {
		t.Errorf("the result is %s", have)
	}
}

// A key without fields makes a grand total, or a cross join.
func TestEmptyKey(t *testing.T) {
	type record = engine.KV[struct{}, int64]
	numbers := func(job *engine.Job) engine.Dataset[record] {
		return engine.FromSlice(job, []record{{Value: 1}, {Value: 2}, {Value: 4}})
	}
	totals, err := local.Collect(t.Context(), byKey(numbers(engine.NewJob("total")), agg.Sum[int64]))
	if err != nil || !slices.Equal(totals, []record{{Value: 7}}) {
		t.Errorf("the totals are %v: %v", totals, err)
	}
	job := engine.NewJob("pairs")
	pairs := engine.JoinOn(numbers(job), numbers(job), sameKey, func(a, b record) int64 { return 10*a.Value + b.Value })
	have, err := local.Collect(t.Context(), pairs)
	slices.Sort(have)
	if want := []int64{11, 12, 14, 21, 22, 24, 41, 42, 44}; err != nil || !slices.Equal(have, want) {
		t.Errorf("the pairs are %v, want %v: %v", have, want, err)
	}
}
