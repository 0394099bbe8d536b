package zones

import (
	"context"
	"database/sql"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
)

type (
	stamp    time.Time
	Embedded struct{ time.Time }
	// hidden has a codec that sees the time's zone.
	hidden struct{ at time.Time }
)

func init() {
	engine.RegisterCodec(
		func(h hidden) (time.Time, error) { return h.at, nil },
		func(at time.Time) (hidden, error) { return hidden{at}, nil })
}

// nest has a time in each place where a key can have one.
type nest struct {
	At       time.Time
	Text     string
	Defined  stamp
	Embedded Embedded
	Pointer  *time.Time
	Absent   engine.Optional[time.Time]
	Optional engine.Optional[time.Time]
	Null     sql.NullTime
	Array    [2]time.Time
	Slice    []time.Time
	Map      map[time.Time]time.Time
	Hidden   hidden
}

func nestOf(i int64) nest {
	return nest{
		timeOf(i), "text", stamp(timeOf(i + 1)), Embedded{timeOf(i + 2)}, new(timeOf(i + 3)),
		engine.Optional[time.Time]{Value: timeOf(0)}, engine.Some(timeOf(i + 4)),
		sql.NullTime{Time: timeOf(i + 5), Valid: true}, [2]time.Time{timeOf(i + 6), timeOf(i + 7)},
		[]time.Time{timeOf(i), timeOf(i + 1)}[:i%3], map[time.Time]time.Time{timeOf(i + 2): timeOf(i + 3)},
		hidden{timeOf(i + 4)},
	}
}

func (n nest) show() string {
	all := slices.Concat(n.Array[:], n.Slice,
		[]time.Time{n.At, time.Time(n.Defined), n.Embedded.Time, *n.Pointer, n.Optional.Value, n.Null.Time, n.Hidden.at})
	for k, v := range n.Map {
		all = append(all, k, v)
	}
	var b strings.Builder
	for _, t := range all {
		b.WriteString(show(t))
	}
	return b.String()
}

type record struct {
	ID   int64
	Nest nest
	Any  map[string]any
}

func recordOf(i int64) record { return record{i, nestOf(i), map[string]any{"at": timeOf(i)}} }

func (r record) show() string { return r.Nest.show() + show(r.Any["at"].(time.Time)) }
func (r record) id() int64    { return r.ID }

type records = engine.Dataset[record]

func values[K, V any](_ K, all iter.Seq[V]) iter.Seq[V] { return all }

func joinWith(in records, ids int64) records {
	return engine.JoinOn(in, engine.Range(in.Job(), 0, ids),
		func(r *record, id *int64) engine.Match { return engine.Equal(&r.ID, id) },
		func(r record, _ int64) record { return r })
}

const fewRecords = 600

var operators = map[string]func(records) records{
	"Repartition": func(in records) records { return engine.Repartition(in, 3) },
	"Shuffle":     func(in records) records { return engine.Shuffle(in, 1) },
	"SortBy":      func(in records) records { return engine.SortBy(in, engine.Desc(record.id)) },
	"TopN":        func(in records) records { return engine.TopN(in, fewRecords, engine.Desc(record.id)) },
	"Enumerate":   func(in records) records { return engine.Values(engine.Enumerate(in)) },
	"DistinctBy":  func(in records) records { return engine.DistinctBy(in, record.id) },
	"GroupByKey":  func(in records) records { return engine.GroupByKey(engine.KeyBy(in, record.id), values) },
	"small join":  func(in records) records { return joinWith(in, fewRecords) },
	"large join":  func(in records) records { return joinWith(in, 1_000_000) },
	"MaxBy": func(in records) records {
		return engine.Values(engine.Summarize(in, func(r *record, out *engine.KV[int64, record]) agg.Columns {
			return agg.Columns{agg.Key(&out.Key, &r.ID), agg.MaxBy(&out.Value, r, &r.Nest.At)}
		}))
	},
	"Broadcast": func(in records) records {
		return engine.Broadcast(engine.Range(in.Job(), 0, 1), in, func(_ int64, all []record) iter.Seq[record] {
			return slices.Values(all)
		})
	},
	"Iterate": func(in records) records {
		out, _ := engine.Iterate(in, 2, func(state records) (records, engine.Dataset[bool]) {
			return engine.Repartition(state, 2), engine.Map(state, func(record) bool { return false })
		})
		return out
	},
	"ProcessBatch": func(in records) records {
		return engine.ProcessBatch(in, 7, func(_ *engine.Task, some []record, emit func(record)) error {
			for _, r := range some {
				emit(r)
			}
			return nil
		})
	},
	"Call": func(in records) records {
		echo := func(_ context.Context, r record) (record, error) { return r, nil }
		out, _ := engine.Call(in, echo, engine.CallOptions[record]{})
		return out
	},
}

func TestRecordsKeepZones(t *testing.T) {
	want := linesOf(fewRecords, func(i int64) string { return recordOf(i).show() })
	for name, operator := range operators {
		t.Run(name, func(t *testing.T) {
			for _, config := range configs {
				in := engine.Map(engine.Range(engine.NewJob("zones"), 0, fewRecords), recordOf)
				wantLines(t, engine.Map(operator(in), record.show), config, want)
			}
		})
	}
}

func TestFromSliceToCollect(t *testing.T) {
	want := []record{recordOf(0), recordOf(1), recordOf(2)}
	got := must(local.Collect(t.Context(), engine.FromSlice(engine.NewJob("zones"), want)))
	if !slices.EqualFunc(got, want, func(a, b record) bool { return a.show() == b.show() }) {
		t.Errorf("collected %v, want %v", got, want)
	}
}
