package delta

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"fletch/engine"
	_ "fletch/test/seed" // seeds rapid
)

func TestPruningNeverChangesAResult(t *testing.T) {
	prunes(t, "long", []int64{math.MinInt64, 0, 1 << 53, 1<<53 + 1}, func(v int64, _ int) any { return v })
	marks := map[string]string{"acé": "\x7f", "ad😀": "\ufffd"} // writers differ in how they end a truncated maximum
	prunes(t, "string", []string{"", "abc", "acé", "ad😀", "c"}, func(v string, direction int) any {
		if len(v) > 2 && direction == up {
			return v[:2] + marks[v]
		}
		return v[:min(len(v), 2)]
	})
	prunes(t, "double", []float64{math.Inf(-1), 0, float64(float32(0.1)), float64(float32(0.7)), math.NaN()}, func(v float64, _ int) any {
		if math.IsInf(v, 0) || math.IsNaN(v) {
			return strings.Replace(fmt.Sprint(v), "Inf", "Infinity", 1)
		}
		return float32(v)
	})
	prunes(t, "timestamp", []time.Time{time.UnixMicro(-1500), time.UnixMicro(0), time.UnixMicro(1e15), time.UnixMicro(1e15 + 999)}, func(v time.Time, _ int) any {
		return time.UnixMilli(v.UnixMicro() / 1000).In(time.FixedZone("", 3600))
	})
	var decimals []engine.Decimal[engine.Places2]
	check(json.Unmarshal([]byte("[-100000000000000000.01, 0.07, 0.29, 100000000000000000.01]"), &decimals))
	prunes(t, "decimal(38,2)", decimals, func(v engine.Decimal[engine.Places2], _ int) any { return must(json.Number(v.String()).Float64()) })
}

// prunes compares two versions of a table, of which only the second has statistics. It has a file for each value and each adjacent pair of some
// sorted values and null, in a nested column. write returns a bound as a writer would.
func prunes[T any](t *testing.T, typ string, values []T, write func(v T, direction int) any) {
	type record struct {
		ID int64
		In struct{ V *T }
	}
	t.Run(typ, func(t *testing.T) {
		l, null := newLake(t), len(values)
		var plain, described strings.Builder
		nested := func(v any) any { return map[string]any{"in": map[string]any{"v": v}} }
		for low := range null + 1 {
			for high := low; high <= min(low+1, null); high++ {
				rows, stats := []record{{ID: int64(2 * (low + high))}, {ID: int64(2*(low+high) + 1)}}, map[string]any{"numRecords": 2}
				for i, at := range []int{low, high} {
					if at != null {
						rows[i].In.V, stats["minValues"], stats["maxValues"] = &values[at], nested(write(values[low], down)), nested(write(values[at], up))
					}
				}
				stats["nullCount"] = nested(low/null + high/null)
				name, data := fmt.Sprint(low+high), parquetOf(t, rows...)
				l.write(name, data)
				more := fmt.Sprint(`,"size":`, len(data))
				if high == null { // then the null count equals the number of remaining rows
					more += without(1)
				}
				plain.WriteString(add(name, more))
				described.WriteString(add(name, more, `,"stats":`+toJSON(toJSON(stats))))
			}
		}
		l.commit(0, create+meta("", id+","+column("in", structType(column("v", typ))))+plain.String())
		l.commit(1, described.String())
		operands := slices.DeleteFunc(slices.Clone(values), func(v T) bool { return fmt.Sprint(v) == "NaN" || fmt.Sprint(v) == "-Inf" })
		tried := map[string]bool{}
		rapid.Check(t, func(t *rapid.T) {
			comparison := rapid.SampledFrom([]string{"=", "!=", "<", "<=", ">", ">=", "null"}).Draw(t, "comparison")
			var operand any
			if comparison == "null" {
				comparison = rapid.SampledFrom([]string{"=", "!="}).Draw(t, "null")
			} else {
				operand = rapid.SampledFrom(operands).Draw(t, "operand")
			}
			if key, condition := fmt.Sprint(comparison, operand), Where("in.v", comparison, operand); !tried[key] {
				if got, want := l.ids(condition), l.ids(condition, Version(0)); got != want || want[0] != '[' {
					t.Fatalf("got %s, want %s", got, want)
				}
				tried[key] = true
			}
		})
		want := l.ids(Where("in.v", "=", operands[len(operands)-1]))
		l.write("2", "only the second value")
		expect(t, l.ids(Where("in.v", "=", operands[len(operands)-1])), want)
	})
}

func TestPruningByPartition(t *testing.T) {
	in := func(value string) string { return `,"partitionValues":{"P":` + value + "}" }
	l := newLake(t, create+meta("", id+","+column("p", "timestamp_ntz"), "p")+
		add("a", in(`"2026-05-01"`))+add("b", in(`""`))+add(c, in("null"))+add("absent", in(`"2026-05-01 00:00:00.000001"`)))
	expect(t, l.ids(Where("p", "<=", time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC))), "[1 2]")
	expect(t, l.ids(Where("p", "=", nil)), "[3 4 5 6]")
}

func TestUnusableStatistics(t *testing.T) {
	for _, stats := range []string{"", "[]", `{"minValues":{"id":0},"maxValues":{"id":1`, `{"minValues":{"id":"x"},"maxValues":{"id":0}}`} {
		expect(t, newLake(t, create+add("a", `,"stats":`+toJSON(stats))).ids(Where("id", "=", 2)), "[2]")
	}
	// The last row of a checkpoint has a bound of another type.
	type bounds struct{ MinValues struct{ ID *string } }
	type parsed struct {
		Path  string
		Size  int
		Stats bounds `fletch:"stats_parsed"`
	}
	l, rows := newLake(t), make([]struct{ Add *parsed }, 20_000)
	last := &parsed{Path: "b", Size: len(dataFiles["b"])}
	last.Stats.MinValues.ID = new("x")
	rows[0].Add, rows[len(rows)-1].Add = &parsed{Path: "a", Size: last.Size}, last
	l.write(inLog(0, "checkpoint.0000000001.0000000002.parquet"), l.checkpoint(t, create))
	l.write(inLog(0, "checkpoint.0000000002.0000000002.parquet"), parquetOf(t, rows...))
	expect(t, l.ids(Where("id", ">", 1)), "[2 3 4]")
}

func TestWidens(t *testing.T) {
	for change, want := range map[string]bool{
		"byte long": true, "long integer": false, "integer double": true, "long double": false, "float double": true, "date timestamp_ntz": true,
		"date timestamp": false, "byte decimal(12,2)": true, "long decimal(21,2)": false, "decimal(5,2) decimal(6,3)": true,
		"decimal(5,2) decimal(5,3)": false, "decimal(5,2) decimal(9,1)": false, "long string": false,
	} {
		if from, to, _ := strings.Cut(change, " "); widens(primitive(from), primitive(to)) != want {
			t.Errorf("%s: want %v", change, want)
		}
	}
}

// BenchmarkPlan plans 100,000 files with statistics of 20 columns.
func BenchmarkPlan(b *testing.B) {
	columns, values := id, `"id":1`
	for i := range 19 {
		columns, values = columns+","+column(fmt.Sprint("column_", i), "long"), fmt.Sprintf(`"column_%d":1234567890,%s`, i, values)
	}
	stats := `,"stats":` + toJSON(fmt.Sprintf(`{"numRecords":9,"minValues":{%s},"maxValues":{%[1]s},"nullCount":{%[1]s}}`, values))
	commits := []string{features("v2Checkpoint", "") + meta("", columns), 1000: ""}
	for i := range 100_000 {
		commits[1+i/100] += add(fmt.Sprintf("part-%050d.parquet", i), stats)
	}
	l := newLake(b, commits...)
	plan := func(b *testing.B) {
		for b.Loop() {
			must(l.open())
		}
	}
	b.Run("commits", plan)
	l.write(inLog(1000, "checkpoint.parquet"), l.checkpoint(b, strings.Join(commits, "")))
	b.Run("checkpoint", plan)
}
