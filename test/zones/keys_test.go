package zones

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/textio"
	"fletch/local"
)

// keyed returns operators that give back each key of their input once.
func keyed[K any]() map[string]func(engine.Dataset[K]) engine.Dataset[K] {
	type keys = engine.Dataset[K]
	type pair = engine.KV[K, float64]
	pairs := func(in keys) engine.Dataset[pair] { return engine.Map(in, func(k K) pair { return pair{Key: k} }) }
	return map[string]func(keys) keys{
		"Count":    func(in keys) keys { return engine.Keys(engine.Count(in)) },
		"Distinct": func(in keys) keys { return engine.Distinct(in, engine.Unordered()) },
		"Reduce": func(in keys) keys {
			return engine.Keys(engine.Reduce(pairs(in), func(a, b float64) float64 { return a + b }))
		},
		"Median": func(in keys) keys {
			return engine.Keys(engine.Summarize(pairs(in), func(p, out *pair) agg.Columns {
				return agg.Columns{agg.Key(&out.Key, &p.Key), agg.Median(&out.Value, &p.Value)}
			}))
		},
		"CountDistinct": func(in keys) keys {
			return engine.Keys(engine.Summarize(pairs(in), func(p *pair, out *engine.KV[K, int64]) agg.Columns {
				return agg.Columns{agg.Key(&out.Key, &p.Key), agg.CountDistinct(&out.Value, &p.Value)}
			}))
		},
		"GroupByKey": func(in keys) keys {
			key := func(k K, _ iter.Seq[float64]) iter.Seq[K] { return slices.Values([]K{k}) }
			return engine.GroupByKey(pairs(in), key)
		},
		"JoinOn": func(in keys) keys {
			return engine.JoinOn(engine.Distinct(in), engine.Distinct(in), engine.Equal[K], func(k, _ K) K { return k })
		},
	}
}

func testKeys[K any](t *testing.T, keyOf func(int64) K, show func(K) string) {
	const n = 100
	want := linesOf(n, func(i int64) string { return show(keyOf(i)) })
	for name, operator := range keyed[K]() {
		t.Run(name, func(t *testing.T) {
			for _, config := range configs {
				in := engine.Map(engine.Range(engine.NewJob("zones"), 0, 10*n), func(i int64) K { return keyOf(i % n) })
				wantLines(t, engine.Map(operator(in), show), config, want)
			}
		})
	}
}

func TestTimeKeysKeepZones(t *testing.T)   { testKeys(t, timeOf, show) }
func TestNestedKeysKeepZones(t *testing.T) { testKeys(t, nestOf, nest.show) }

// Each instant comes in UTC, in Paris and in Berlin, in different orders. The keys do not fit into the memory.
func TestEqualInstantsAreOneKey(t *testing.T) {
	const n = 400_000
	type day struct {
		Shop  int64
		Start time.Time
	}
	type total struct {
		Day         day
		Records     int64
		First, Last time.Time
	}
	job := engine.NewJob("zones")
	days := engine.Map(engine.Range(job, 0, 3*n), func(i int64) day {
		zone := []*time.Location{time.UTC, paris, berlin}[(i/n+i%n)%3]
		return day{i % n, time.Date(2026, time.May, 1, 0, 0, 0, 0, berlin).In(zone)}
	})
	totals := engine.Summarize(days, func(d *day, out *total) agg.Columns {
		return agg.Columns{
			agg.Key(&out.Day.Shop, &d.Shop), agg.Key(&out.Day.Start, &d.Start), agg.Count(&out.Records),
			agg.Min(&out.First, &d.Start), agg.Max(&out.Last, &d.Start),
		}
	})
	lines := engine.Map(engine.Count(engine.Map(totals, func(t total) string {
		return fmt.Sprint(t.Day.Start.Day(), t.Records, t.Day.Start.Location(), t.First.Location(), t.Last.Location())
	})), func(kv engine.KV[string, int64]) string { return fmt.Sprint(kv.Value, " times ", kv.Key) })
	want := []string{fmt.Sprint(n, " times 1 3 Europe/Berlin Europe/Berlin Europe/Berlin")}
	wantLines(t, lines, local.Config{}, want)

	small := local.Config{Partitions: 1, MemoryBytes: 64 << 20}
	wantLines(t, lines, small, want)
	textio.Write(lines, t.TempDir()+"/out")
	if merging := must(local.Run(t.Context(), job, small)).Stages[1]; merging.Metrics.Spills == 0 {
		t.Error("the aggregation has not spilled")
	}
}

// Tables begin without room for zones.
func TestZonesAfterManyKeysInUTC(t *testing.T) {
	const n = 2000
	keyOf := func(i int64) time.Time {
		if i >= 99*n && i%2 == 0 {
			return time.Unix(i%n, 0).In(berlin)
		}
		return time.Unix(i%n, 0).UTC()
	}
	counts := engine.Count(engine.Map(engine.Range(engine.NewJob("zones"), 0, 100*n), keyOf))
	lines := engine.Map(counts, func(c engine.KV[time.Time, int64]) string { return fmt.Sprint(show(c.Key), c.Value) })
	for _, config := range configs {
		wantLines(t, lines, config, linesOf(n, func(i int64) string { return fmt.Sprint(show(keyOf(99*n+i)), 100) }))
	}
}

// An aggregation that feeds a TopN decodes its keys early, for the order's function.
func TestTopOfCounts(t *testing.T) {
	type count = engine.KV[time.Time, int64]
	counts := engine.Count(engine.Map(engine.Range(engine.NewJob("zones"), 0, 24), func(hour int64) time.Time {
		return time.Date(2026, time.May, 1, int(hour), 0, 0, 0, newYork)
	}))
	top := engine.TopN(counts, 1, engine.Desc(func(c count) int { return c.Key.Hour() }))
	wantLines(t, engine.Map(engine.Keys(top), show), local.Config{Partitions: 1},
		[]string{show(time.Date(2026, time.May, 1, 23, 0, 0, 0, newYork))})
}

// midnight can only be decoded from a time in its zone.
type midnight struct{ year, day int }

func init() {
	engine.RegisterCodec(func(m midnight) (time.Time, error) {
		return time.Date(m.year, time.January, m.day, 0, 0, 0, 0, berlin), nil
	}, func(at time.Time) (midnight, error) {
		if at.Hour() != 0 {
			return midnight{}, errors.New("not midnight")
		}
		return midnight{at.Year(), at.YearDay()}, nil
	})
}

func TestCodecOfKeySeesZone(t *testing.T) {
	days := engine.FromSlice(engine.NewJob("zones"), []midnight{{2026, 1}, {2026, 1}})
	lines := engine.Map(engine.Distinct(days), func(m midnight) string { return fmt.Sprint(m) })
	wantLines(t, lines, local.Config{}, []string{"{2026 1}"})
}

// sameInstant returns one instant in several zones.
func sameInstant() (all []time.Time) {
	for _, zone := range []*time.Location{time.UTC, berlin, newYork, paris, berlin, time.UTC} {
		all = append(all, time.Date(2026, time.May, 1, 0, 0, 0, 0, berlin).In(zone))
	}
	return all
}

func TestShuffleOrdersEqualInstants(t *testing.T) {
	order := func(in []time.Time) string {
		shuffled := engine.Shuffle(engine.FromSlice(engine.NewJob("zones"), in), 1)
		return strings.Join(must(local.Collect(t.Context(), engine.Map(shuffled, show))), "")
	}
	backwards := sameInstant()
	slices.Reverse(backwards)
	if a, b := order(sameInstant()), order(backwards); a != b {
		t.Errorf("the order depends on that of the input:\n%s\n%s", a, b)
	}
}

func TestCallsAreSharedWithinAZone(t *testing.T) {
	saved := t.TempDir()
	run := func(requests []time.Time, wantCalls int) []string {
		t.Helper()
		keys := make(chan string, len(requests))
		results, _ := engine.Call(engine.FromSlice(engine.NewJob("zones"), requests),
			func(ctx context.Context, at time.Time) (string, error) {
				keys <- engine.IdempotencyKey(ctx)
				return show(at), nil
			}, engine.CallOptions[time.Time]{Saved: saved, Name: "show", Version: "1"})
		got := must(local.Collect(t.Context(), results))
		if close(keys); len(keys) != wantCalls {
			t.Errorf("%d calls, want %d", len(keys), wantCalls)
		}
		first := <-keys
		for key := range keys {
			if key != first || len(key) != 32 {
				t.Errorf("one instant has the keys %s and %s", first, key)
			}
		}
		return got
	}
	requests := sameInstant()
	want := linesOf(int64(len(requests)), func(i int64) string { return show(requests[i]) })
	for _, calls := range []int{4, 0} {
		if got := run(requests, calls); !slices.Equal(got, want) {
			t.Errorf("results %q, want %q", got, want)
		}
	}
	// Earlier versions saved the result of a request in any zone under that in UTC.
	if got := run([]time.Time{requests[0].In(time.FixedZone("new", 60))}, 0); got[0] != want[0] {
		t.Errorf("result %q, want %q", got[0], want[0])
	}
}
