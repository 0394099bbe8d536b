package exec

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"

	"fletch/engine/batch"
	"fletch/engine/exec/hashtable"
)

// These tests count the work of the operators that hold data, for the shapes of input that make bench RUN=sweep times. An operator
// whose work for each row depends on the shape, the memory or the number of rows has a cliff.

type workRow = batch.KV[string, int64]

// workShare holds about a quarter of workRows rows with different keys.
const (
	workShare = 4 << 20
	workRows  = 120_000
)

// shaped returns n rows. The function key gives each the number of its key.
func shaped(n, width int, key func(i int) int) []workRow {
	rows, prefix := make([]workRow, n), strings.Repeat("k", width-8)
	for i := range rows {
		rows[i] = workRow{Key: fmt.Sprintf("%s%08x", prefix, key(i)), Value: 1}
	}
	return rows
}

var workShapes = map[string]func(n int) []workRow{
	"distinct":   func(n int) []workRow { return shaped(n, 12, func(i int) int { return i * 7919 % n }) },
	"repeated":   func(n int) []workRow { return shaped(n, 12, func(i int) int { return i * 7919 % (n * 2 / 3) }) },
	"hot":        func(n int) []workRow { return shaped(n, 12, func(i int) int { return i % 2 * i }) },
	"decreasing": func(n int) []workRow { return shaped(n, 12, func(i int) int { return n - i }) },
	"wide":       func(n int) []workRow { return shaped(n/4, 200, func(i int) int { return i }) },
	"unordered output": func(n int) []workRow { // of the same operator in an earlier job
		rows := shaped(n, 12, func(i int) int { return i })
		rank := func(r workRow) uint64 { return hashtable.Of(0).Rank(batch.HashBytes([]byte(r.Key))) }
		slices.SortFunc(rows, func(a, b workRow) int { return cmp.Compare(rank(a), rank(b)) })
		return rows
	},
}

// work is what an operator has done, for each row of its inputs.
type work struct {
	probes        float64 // slots that were looked at to add keys
	keys          float64 // calls of the job's key function
	written, read float64 // spilled rows
}

// workOperator runs an operator. It adds probes and keys to w, and returns how many rows it has read and returned.
type workOperator func(t *Task, rows []workRow, w *work) (in, out int, err error)

func rowsSource(t *Task, rows []workRow) Source {
	return &recordsSource[workRow]{arriving(t), normalisedCodec[string, int64](), rows, 1000}
}

func aggregateWork(ordered bool) workOperator {
	return func(t *Task, rows []workRow, w *work) (in, out int, err error) {
		x := KeyedFor[string, None, int64](CountFold)
		g := newAggregator(t, x, ordered)
		defer g.table.Release()
		if err := g.collect(rowsSource(t, rows)); err != nil {
			return 0, 0, err
		}
		w.probes = float64(g.table.Probes())
		results := newResults(t, x, Consuming(func(r workRow) bool { out += int(r.Value); return true }))
		err = g.feed(results)
		results.flush()
		return len(rows), out, err
	}
}

func groupWork(t *Task, rows []workRow, w *work) (in, out int, err error) {
	codec := normalisedCodec[string, int64]()
	g := newGroupCollector(t, 0, sideOf(codec), false)
	err = g.collect(rowsSource(t, rows))
	w.probes = float64(g.groups.table.Probes())
	g.release()
	if err != nil {
		return 0, 0, err
	}
	*t.Spill.(*MemorySpill) = MemorySpill{}
	err = GroupOf(t, rowsSource(t, rows), codec, false, func(_ string, values iter.Seq[int64]) {
		for range values {
			out++
		}
	})
	return len(rows), out, err
}

// sortWork sorts all rows, or finds the first of every so many.
func sortWork(every int) workOperator {
	return func(t *Task, rows []workRow, w *work) (in, out int, err error) {
		key := sortKey(func(dst []byte, r *workRow) []byte { w.keys++; return append(dst, r.Key...) })
		count := Consuming(func(workRow) bool { out += every; return true })
		if every == 1 {
			err = Sort(t, 0, rowsSource(t, rows), typeOf(normalisedCodec[string, int64]()), key, count)
		} else {
			err = PullTop(t, 0, rowsSource(t, rows), typeOf(normalisedCodec[string, int64]()), len(rows)/every, key, count)
		}
		return len(rows), out, err
	}
}

// selfJoinWork has the same rows on both sides, so a hot key is too large in both. Each left row has a match.
func selfJoinWork(t *Task, rows []workRow, _ *work) (in, out int, err error) {
	codec := normalisedCodec[string, int64]()
	j := JoinOf[string, int64]{Codec: codec, Matched: func(string, int64) bool { out++; return true }}
	err = j.Run(t, rowsSource(t, rows), rowsSource(t, rows))
	return 2 * len(rows), out, err
}

// outerJoinWork has no key on both sides, so each side has a hot key of its own.
func outerJoinWork(t *Task, rows []workRow, _ *work) (in, out int, err error) {
	others := make([]workRow, len(rows))
	for i, r := range rows {
		others[i].Key = r.Key + "x"
	}
	codec, alone := normalisedCodec[string, int64](), func(string, int64) bool { out++; return true }
	j := JoinOf[string, int64]{
		Codec: codec, LeftAlone: alone, RightAlone: alone, Pair: func(*string, *int64, *int64) bool { return false },
	}
	err = j.Run(t, rowsSource(t, rows), rowsSource(t, others))
	return 2 * len(rows), out / 2, err
}

var workOperators = map[string]workOperator{
	"aggregate": aggregateWork(true), "aggregate unordered": aggregateWork(false), "group": groupWork,
	"sort": sortWork(1), "top": sortWork(5), "semi join": selfJoinWork, "outer join": outerJoinWork,
}

func workOf(t *testing.T, operator workOperator, rows []workRow) (w work) {
	t.Helper()
	spill := &MemorySpill{}
	defer spill.Close()
	in, out := 0, 0
	err := runOnCoroutine(t, &Task{Spill: spill}, workShare, func(task *Task) (err error) {
		in, out, err = operator(task, rows, &w)
		return err
	})
	if err != nil || out != len(rows) {
		t.Fatalf("%d of %d rows are in the result, error %v", out, len(rows), err)
	}
	n := float64(in)
	return work{w.probes / n, w.keys / n, float64(spill.Rows) / n, float64(spill.Read) / n}
}

func TestWorkInLittleMemory(t *testing.T) {
	collectRarely(t)
	spills := map[string]bool{}
	for shape, generate := range workShapes {
		rows := generate(workRows)
		for name, operator := range workOperators {
			w := workOf(t, operator, rows)
			if w.probes > 8 || w.keys > 5 || w.written > 2 || w.read > 2.5 {
				t.Errorf("%s of %s keys: too much work for each row: %+v", name, shape, w)
			}
			spills[name] = spills[name] || w.written > 0
		}
	}
	for name, spilled := range spills {
		if !spilled {
			t.Errorf("%s has spilled nothing: the share is too large", name)
		}
	}
}

// TestWorkGrowsLinearly allows one more pass over spilled rows for ten times the input.
func TestWorkGrowsLinearly(t *testing.T) {
	collectRarely(t)
	few, many := workShapes["hot"](workRows/2), workShapes["hot"](5*workRows)
	for name, operator := range workOperators {
		a, b := workOf(t, operator, few), workOf(t, operator, many)
		if b.probes > 2*a.probes || b.keys > a.keys+2 || b.written > max(a.written, 1)+1 || b.read > max(a.read, 1)+1 {
			t.Errorf("%s: the work for each row grows from %+v to %+v", name, a, b)
		}
	}
}
