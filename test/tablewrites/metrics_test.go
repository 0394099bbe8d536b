package tablewrites

import (
	"encoding/binary"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/avro/ocf"

	"fletch/engine"
	"fletch/local"
)

// metricsOf writes values to one file of an Iceberg table, whose column 1 has them. The columns from 2 to 120 are null.
// It returns a function that looks up a metric of that file.
func metricsOf[T any](t *testing.T, mode string, values ...T) func(name string, column int32) any {
	type record struct{ V T }
	l := newLake(t, "iceberg")
	l.outcome(put(l, []record{}), "")
	l.alter(func(columns []any) []any {
		for id := 2; id <= 120; id++ {
			columns = append(columns, jsonObject{"id": id, "name": fmt.Sprint("c", id), "type": "long"})
		}
		return columns
	})
	l.catalog.edit(func(meta jsonObject) { meta["properties"] = jsonObject{"write.metadata.metrics.default": mode} })
	all := engine.FlatMap(engine.Range(newJob(), 0, 1), func(int64) iter.Seq[T] { return slices.Values(values) })
	l.outcome(l.run(write(l, engine.Map(all, func(v T) record { return record{v} })), local.Config{}), "")
	var entry jsonObject
	must(0, must(ocf.NewReader(strings.NewReader(l.text(l.names("-m1.avro")[0])))).Decode(&entry))
	return func(name string, column int32) any {
		pairs, _ := entry["data_file"].(jsonObject)[name].([]any)
		for _, pair := range pairs {
			if pair.(jsonObject)["key"] == column {
				return pair.(jsonObject)["value"]
			}
		}
		return nil
	}
}

func TestBoundsOfStrings(t *testing.T) {
	long, pages := strings.Repeat("é", 100), slices.Repeat([]string{strings.Repeat("m", 5000)}, 300)
	for _, c := range []struct {
		mode         string
		values, want []string
	}{
		{"full", slices.Concat([]string{long}, pages, []string{"a" + long}), []string{"a" + long, long}},
		{"full", pages[:1], nil},
		{"full", []string{""}, []string{"", ""}},
		{"", []string{long}, []string{long[:128], long[:126] + "ê"}},
		{"truncate(2)", []string{"aéc", "b\ud7ffc"}, []string{"aé", "c"}},
		{"truncate(1)", []string{"\U0010ffffa"}, nil},
		{"counts", []string{"a"}, nil},
	} {
		var got []string
		metric := metricsOf(t, c.mode, c.values...)
		for _, name := range []string{"lower_bounds", "upper_bounds"} {
			if bound, ok := metric(name, 1).([]byte); ok {
				got = append(got, string(bound))
			}
		}
		if nulls := metric("null_value_counts", 120); !slices.Equal(got, c.want) || nulls != int64(len(c.values)) {
			t.Errorf("%s: got %q, want %q; the last column has %v nulls", c.mode, got, c.want, nulls)
		}
	}
}

func TestMetricsOfFloats(t *testing.T) {
	negativeZero := math.Copysign(0, -1)
	for want, values := range map[string][]float64{ // the number of NaNs, and the bounds
		"[0 0 +Inf]":  {0, math.Inf(1)},
		"[0 -Inf -0]": {negativeZero, math.Inf(-1)},
		"[0 -0 0]":    {0, negativeZero},
		"[2]":         {math.NaN(), 1, math.NaN()},
	} {
		metric := metricsOf(t, "", values...)
		got := []any{metric("nan_value_counts", 1)}
		for _, name := range []string{"lower_bounds", "upper_bounds"} {
			if bound, ok := metric(name, 1).([]byte); ok {
				got = append(got, math.Float64frombits(binary.LittleEndian.Uint64(bound)))
			}
		}
		if fmt.Sprint(got) != want {
			t.Errorf("%v: got %v, want %s", values, got, want)
		}
	}
}

func TestZerosOfBothSignsMatch(t *testing.T) {
	type record struct{ V float64 }
	inBoth(t, func(t *testing.T, l *lake) {
		l.outcome(put(l, []record{{math.Copysign(0, -1)}}), "")
		if got := must(local.Collect(t.Context(), readEqual[record](l, "v", 0.0))); len(got) != 1 {
			t.Errorf("got %v", got)
		}
	})
}
