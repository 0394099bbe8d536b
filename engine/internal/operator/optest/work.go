package optest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/internal/base/data/batch"
)

// CheckWork counts the work of operators that hold data, for several shapes of input. An operator whose work
// for each row depends on the shape, the memory or the number of rows has a cliff.
func CheckWork(t *testing.T, operators map[string]WorkOperator) {
	CollectRarely(t)
	t.Run("in little memory", func(t *testing.T) { checkLittleMemory(t, operators) })
	t.Run("grows linearly", func(t *testing.T) { checkLinear(t, operators) })
}

// WorkRow is a record of the input.
type WorkRow = batch.KV[string, int64]

// workShare holds about a quarter of workRows rows with different keys.
const (
	workShare = 4 << 20
	workRows  = 120_000
)

// shaped returns n rows. The function key gives each the number of its key.
func shaped(n, width int, key func(i int) int) []WorkRow {
	rows, prefix := make([]WorkRow, n), strings.Repeat("k", width-8)
	for i := range rows {
		rows[i] = WorkRow{Key: fmt.Sprintf("%s%08x", prefix, key(i)), Value: 1}
	}
	return rows
}

var workShapes = map[string]func(n int) []WorkRow{
	"distinct":   func(n int) []WorkRow { return shaped(n, 12, func(i int) int { return i * 7919 % n }) },
	"repeated":   func(n int) []WorkRow { return shaped(n, 12, func(i int) int { return i * 7919 % (n * 2 / 3) }) },
	"hot":        func(n int) []WorkRow { return shaped(n, 12, func(i int) int { return i % 2 * i }) },
	"decreasing": func(n int) []WorkRow { return shaped(n, 12, func(i int) int { return n - i }) },
	"wide":       func(n int) []WorkRow { return shaped(n/4, 200, func(i int) int { return i }) },
	"unordered output": func(n int) []WorkRow { // of the same operator in an earlier job
		rows := shaped(n, 12, func(i int) int { return i })
		rank := func(r WorkRow) uint64 { return hashtable.Of(0).Rank(batch.HashBytes([]byte(r.Key))) }
		slices.SortFunc(rows, func(a, b WorkRow) int { return cmp.Compare(rank(a), rank(b)) })
		return rows
	},
}

// Work is what an operator has done, for each row of its inputs.
type Work struct {
	Probes        float64 // slots that were looked at to add keys
	Keys          float64 // calls of the job's key function
	written, read float64 // spilled rows
}

// WorkOperator runs an operator. It adds probes and keys to w, and returns how many rows it has read and returned.
type WorkOperator func(t *exec.Task, rows []WorkRow, w *Work) (in, out int, err error)

// WorkSource returns the source of rows for a WorkOperator.
func WorkSource(t *exec.Task, rows []WorkRow) exec.Source {
	return NewSource(Arriving(t), NormalisedCodec[string, int64](), rows, 1000)
}

func workOf(t *testing.T, operator WorkOperator, rows []WorkRow) (w Work) {
	t.Helper()
	spill := &MemorySpill{}
	defer spill.Close()
	in, out := 0, 0
	err := RunOnCoroutine(t, &exec.Task{Spill: spill}, workShare, func(task *exec.Task) (err error) {
		in, out, err = operator(task, rows, &w)
		return err
	})
	if err != nil || out != len(rows) {
		t.Fatalf("%d of %d rows are in the result, error %v", out, len(rows), err)
	}
	n := float64(in)
	return Work{w.Probes / n, w.Keys / n, float64(spill.Rows) / n, float64(spill.Read) / n}
}

func checkLittleMemory(t *testing.T, operators map[string]WorkOperator) {
	spills := map[string]bool{}
	for shape, generate := range workShapes {
		rows := generate(workRows)
		for name, operator := range operators {
			w := workOf(t, operator, rows)
			if w.Probes > 8 || w.Keys > 5 || w.written > 2 || w.read > 2.5 {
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

// checkLinear allows one more pass over spilled rows for ten times the input.
func checkLinear(t *testing.T, operators map[string]WorkOperator) {
	few, many := workShapes["hot"](workRows/2), workShapes["hot"](5*workRows)
	for name, operator := range operators {
		a, b := workOf(t, operator, few), workOf(t, operator, many)
		if b.Probes > 2*a.Probes || b.Keys > a.Keys+2 || b.written > max(a.written, 1)+1 || b.read > max(a.read, 1)+1 {
			t.Errorf("%s: the work for each row grows from %+v to %+v", name, a, b)
		}
	}
}
