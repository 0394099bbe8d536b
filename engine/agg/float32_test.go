package agg_test

import (
	"crypto/sha256"
	"fmt"
	"math"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
)

type (
	kWh     float32
	reading struct {
		Meter int64
		Name  string
		Plain float32
		Own   kWh
		Maybe engine.Optional[float32]
	}
	usage struct {
		Plain, Some float32
		Own         kWh
		Maybe       engine.Optional[float32]
		Mean        float64
	}
)

// Each meter has a large reading, and then many that are too small to change a float32 of that size. All sums are exact
// as float64, in any order.
const largeReading, smallReading = 20e6, 0.75

func readings(meters, each int64) engine.Dataset[reading] {
	return engine.Map(engine.Range(engine.NewJob("test"), 0, meters*each), func(i int64) reading {
		v := float32(smallReading)
		if i < meters {
			v = largeReading
		}
		return reading{i % meters, fmt.Sprint("meter ", i%meters), v, kWh(v), engine.Optional[float32]{Value: v, Valid: true}}
	})
}

func usageColumns(r *reading, u *usage, more ...agg.Column) agg.Columns {
	return append(more,
		agg.Sum(&u.Plain, &r.Plain), agg.Sum(&u.Own, &r.Own), agg.Sum(&u.Maybe.Value, &r.Maybe.Value),
		agg.If(&r.Plain, func(v float32) bool { return v > 0 }, agg.Sum(&u.Some, &r.Plain)), agg.Mean(&u.Mean, &r.Own))
}

// usageOf returns the result for the readings of some meters.
func usageOf(meters, each int64) usage {
	sum := float64(meters) * (largeReading + float64(each-1)*smallReading)
	rounded := float32(sum)
	present := engine.Optional[float32]{Value: rounded, Valid: true}
	return usage{rounded, rounded, kWh(rounded), present, sum / float64(meters*each)}
}

type keyedUsage[K any] struct {
	Key   K
	Usage usage
	Other float64
	Level int64
}

// float32Summaries take different paths through the engine.
var float32Summaries = map[string]func(*reading, *keyedUsage[int64]) agg.Columns{
	"a key": func(r *reading, u *keyedUsage[int64]) agg.Columns {
		return usageColumns(r, &u.Usage, agg.Key(&u.Key, &r.Meter), agg.StdDev(&u.Other, &r.Own), agg.Count(&u.Level))
	},
	"partials": func(r *reading, u *keyedUsage[int64]) agg.Columns {
		return usageColumns(r, &u.Usage,
			agg.Key(&u.Key, &r.Meter), agg.Median(&u.Other, &r.Own), agg.CountDistinct(&u.Level, &r.Plain))
	},
	"merged sets": func(r *reading, u *keyedUsage[int64]) agg.Columns {
		return usageColumns(r, &u.Usage,
			agg.Rollup(agg.Key(&u.Key, &r.Meter)), agg.StdDev(&u.Other, &r.Own), agg.Grouping(&u.Level))
	},
	"sets of partials": func(r *reading, u *keyedUsage[int64]) agg.Columns {
		return usageColumns(r, &u.Usage,
			agg.Rollup(agg.Key(&u.Key, &r.Meter)), agg.Median(&u.Other, &r.Own), agg.Grouping(&u.Level))
	},
}

func TestSumsOfFloat32(t *testing.T) {
	for _, size := range []struct{ meters, each int64 }{{1, 100_001}, {7, 10_001}, {30_000, 9}} {
		meters, each := size.meters, size.each
		config := local.Config{MemoryBytes: 64 << 20}
		one, all := usageOf(1, each), usageOf(meters, each)
		for name, columns := range float32Summaries {
			got := collect(t, engine.Summarize(readings(meters, each), columns), config)
			if int64(len(got)) < meters {
				t.Errorf("%s: %d results for %d meters", name, len(got), meters)
			}
			for _, u := range got {
				want := one
				if u.Level == 1 {
					want = all
				}
				if u.Usage != want {
					t.Fatalf("%s, %d meters: %v, want %v", name, meters, u, want)
				}
			}
		}

		total := engine.Summarize(readings(meters, each), func(r *reading, u *usage) agg.Columns {
			return usageColumns(r, u)
		})
		if got := collect(t, total, config); got[0] != all {
			t.Errorf("no key, %d meters: %v, want %v", meters, got, all)
		}
	}
}

func TestLimitsOfFloat32(t *testing.T) {
	sum := func(v, into *float32) agg.Columns { return agg.Columns{agg.Sum(into, v)} }
	const most = math.MaxFloat32
	expect(t, []float32{most, most, -most}, sum, "[3.4028235e+38]")
	expect(t, []float32{most, most}, sum, "[+Inf]")
	expect(t, []float32{float32(math.Copysign(0, -1))}, sum, "[-0]")
}

// TestIdentitiesOfFloat32 compares what checkpoints record of the operators with what stored checkpoints have.
func TestIdentitiesOfFloat32(t *testing.T) {
	for name, want := range map[string]string{
		"a key":            "bb16c568d23484d1",
		"partials":         "bd80b9e2d57f3b61",
		"merged sets":      "d9239b1791c2f120",
		"sets of partials": "966cf696d3c2aab8",
	} {
		var text []byte
		for _, op := range engine.Summarize(readings(1, 1), float32Summaries[name]).Job().Program() {
			text = fmt.Appendln(text, op.Op, op.Inputs, op.Type, op.Options)
		}
		if got := fmt.Sprintf("%.8x", sha256.Sum256(text)); got != want {
			t.Errorf("%s: %s, want %s, of\n%s", name, got, want, text)
		}
	}
}
