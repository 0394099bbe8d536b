package spill

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/fault"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/budget"
	_ "fletch/test/seed" // seeds rapid
)

// keyed is a record of the runs in these tests.
type keyed struct {
	Key   string
	Value string
}

func keyOf(dst []byte, rec unsafe.Pointer) []byte { return append(dst, (*keyed)(rec).Key...) }

// spillAll spills each list of records as a run.
func spillAll(t *exec.Task, codec *batch.Codec[keyed], fold func(into, rec unsafe.Pointer), runsOf [][]keyed) (*Runs, error) {
	made := NewRuns(t, 0, optest.TypeOf(codec), keyOf, fold)
	r := &made
	for _, some := range runsOf {
		err := r.Spill(func(add func(unsafe.Pointer)) {
			for _, rec := range some {
				add(unsafe.Pointer(&rec))
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return r, nil
}

// drawRuns draws sorted runs. The values are numbers that increase from run to run.
func drawRuns(t *rapid.T) (runsOf [][]keyed) {
	rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
	distinct := rapid.SampledFrom([]int{1, 3, 50, 100_000}).Draw(t, "distinct")
	width := rapid.SampledFrom([]int{0, 5, 8, 9, 200, 1500}).Draw(t, "width")
	seq := int64(0)
	for range rapid.OneOf(rapid.Just(40), rapid.IntRange(0, 40)).Draw(t, "runs") { // IntRange mostly draws small numbers
		run := make([]keyed, rng.IntN(300))
		for i := range run {
			key := fmt.Sprintf("%0*d", width, rng.IntN(distinct))
			if rng.IntN(8) == 0 {
				key = strings.TrimLeft(key, "0") + "\x00"
			}
			run[i].Key = key
		}
		slices.SortStableFunc(run, func(a, b keyed) int { return cmp.Compare(a.Key, b.Key) })
		for i := range run {
			run[i].Value = fmt.Sprint(seq)
			seq++
		}
		runsOf = append(runsOf, run)
	}
	return runsOf
}

// TestMergeIsASort merges runs, with shares that have room for reading all of them, some of them, or only two at a time.
func TestMergeIsASort(t *testing.T) {
	codec := optest.CodecOf[keyed]()
	passes := 0
	optest.CheckFraction(t, 3, func() bool { return passes > 0 }, func(rt *rapid.T) {
		runsOf := drawRuns(rt)
		want := slices.Concat(runsOf...)
		slices.SortStableFunc(want, func(a, b keyed) int { return cmp.Compare(a.Key, b.Key) })
		spill, mem := &optest.MemorySpill{}, memory.NewCheckedAllocator(memory.NewGoAllocator())
		share := rapid.SampledFrom([]int64{2 << 20, 4 << 20, 1 << 40}).Draw(rt, "share")
		var got []keyed
		err := optest.RunOnCoroutine(t, &exec.Task{Spill: spill, Memory: mem}, share, func(task *exec.Task) error {
			r, err := spillAll(task, codec, nil, runsOf)
			if err != nil {
				return err
			}
			open, err := r.OpenAll()
			if err != nil {
				return err
			}
			err = Merge(task, open, func(p unsafe.Pointer, key []byte) bool {
				rec := (*keyed)(p)
				if string(key) != rec.Key {
					rt.Fatalf("key %q of record %q", key, rec.Key)
				}
				got = append(got, *rec)
				return true
			})
			passes += spill.Runs - len(runsOf)
			r.Drop()
			return err
		})
		spill.Close()
		mem.AssertSize(t, 0)
		if err != nil || !slices.Equal(got, want) {
			rt.Fatalf("%d records, want %d in order: %v", len(got), len(want), err)
		}
		if spill.Open() != 0 {
			rt.Fatalf("%d runs are still open", spill.Open())
		}
	})
	if passes == 0 {
		t.Error("no runs were merged before the last merge")
	}
}

// TestMergeFolds folds records with equal keys, in the last merge and in those before it.
func TestMergeFolds(t *testing.T) {
	codec := optest.CodecOf[keyed]()
	var runsOf [][]keyed
	want := map[string]string{}
	for i := range 60 {
		var run []keyed
		for k := range 300 {
			key := fmt.Sprintf("%0900d", k*(i%7+1))
			run = append(run, keyed{key, fmt.Sprint(i, " ")})
			want[key] += fmt.Sprint(i, " ")
		}
		runsOf = append(runsOf, run)
	}
	fold := func(into, rec unsafe.Pointer) { (*keyed)(into).Value += (*keyed)(rec).Value }
	spill := &optest.MemorySpill{}
	got := map[string]string{}
	err := optest.RunOnCoroutine(t, &exec.Task{Spill: spill}, 2<<20, func(task *exec.Task) error {
		r, err := spillAll(task, codec, fold, runsOf)
		if err != nil {
			return err
		}
		open, err := r.OpenAll()
		if err != nil {
			return err
		}
		return r.MergeFolded(open, func(p unsafe.Pointer, key []byte) bool {
			rec := (*keyed)(p)
			if _, twice := got[rec.Key]; twice || string(key) != rec.Key {
				t.Fatalf("record %q with key %q, twice: %v", rec.Key, key, twice)
			}
			got[rec.Key] = rec.Value
			return true
		})
	})
	if err != nil || !maps.Equal(got, want) || spill.Runs == len(runsOf) {
		t.Fatalf("%d keys of %d runs, want %d: %v", len(got), spill.Runs, len(want), err)
	}
}

// TestMergedRunsAreCounted merges many small runs into large ones, which take more memory to read.
func TestMergedRunsAreCounted(t *testing.T) {
	runsOf := make([][]keyed, 200)
	for i := range runsOf {
		for k := range 100 {
			runsOf[i] = append(runsOf[i], keyed{Key: fmt.Sprintf("%060d", k)})
		}
	}
	err := optest.RunOnCoroutine(t, &exec.Task{}, 1<<20, func(task *exec.Task) error {
		r, err := spillAll(task, optest.CodecOf[keyed](), nil, runsOf)
		if err != nil {
			return err
		}
		before := r.cost()
		open, err := r.OpenAll()
		if err != nil {
			return err
		}
		defer closeAll(open)
		taken, needed := task.Share.Used(), int64(0)
		for _, run := range r.All {
			needed += run.ReadBytes()
		}
		if len(open) == len(runsOf) || r.cost() < 2*before || taken < needed || taken > 1<<20 {
			t.Errorf("%d runs are open, reading one takes %d bytes, before the merge %d; reading all takes %d, and %d were taken", len(open), r.cost(), before, needed, taken)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// TestRunsAreProgress checks that writing and merging runs counts as progress. It takes time without any call of user code.
func TestRunsAreProgress(t *testing.T) {
	runsOf := make([][]keyed, 9)
	for i := range runsOf {
		for k := range 400 {
			runsOf[i] = append(runsOf[i], keyed{Key: fmt.Sprintf("%0500d", k)})
		}
	}
	spill := &optest.MemorySpill{}
	err := optest.RunOnCoroutine(t, &exec.Task{Spill: spill}, 2<<20, func(task *exec.Task) error {
		r, err := spillAll(task, optest.CodecOf[keyed](), nil, runsOf)
		if optest.Ticks(task) < spill.Rows {
			t.Errorf("%d ticks while %d records were spilled", optest.Ticks(task), spill.Rows)
		}
		if err != nil {
			return err
		}
		ticks, rows := optest.Ticks(task), spill.Rows
		open, err := r.OpenAll()
		if merged := spill.Rows - rows; merged == 0 || optest.Ticks(task)-ticks < merged {
			t.Errorf("%d ticks while %d records were merged", optest.Ticks(task)-ticks, merged)
		}
		closeAll(open)
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// TestMergeStops stops a merge early. The runs must be closed.
func TestMergeStops(t *testing.T) {
	spill := &optest.MemorySpill{}
	err := optest.RunOnCoroutine(t, &exec.Task{Spill: spill}, 1<<40, func(task *exec.Task) error {
		r, err := spillAll(task, optest.CodecOf[keyed](), nil, [][]keyed{{{"a", ""}, {"c", ""}}, {{"b", ""}}})
		if err != nil {
			return err
		}
		open, err := r.OpenAll()
		if err != nil {
			return err
		}
		return Merge(task, open, func(_ unsafe.Pointer, key []byte) bool { return string(key) < "b" })
	})
	if err != nil || spill.Open() != 0 {
		t.Errorf("%d runs are open: %v", spill.Open(), err)
	}
}

// TestMergeFails makes each call of the spill fail in turn. Each failure must be an error.
func TestMergeFails(t *testing.T) {
	codec := optest.CodecOf[keyed]()
	runsOf := make([][]keyed, 9)
	for i := range runsOf {
		for k := range 400 {
			runsOf[i] = append(runsOf[i], keyed{Key: fmt.Sprintf("%0500d", k)})
		}
	}
	for n := 1; ; n++ {
		spill, rows := &optest.MemorySpill{FailAt: n}, 0
		mem := memory.NewCheckedAllocator(memory.NewGoAllocator())
		err := optest.RunOnCoroutine(t, &exec.Task{Spill: spill, Memory: mem}, 2<<20, func(task *exec.Task) error {
			r, err := spillAll(task, codec, nil, runsOf)
			if err != nil {
				return err
			}
			open, err := r.OpenAll()
			if err != nil {
				return err
			}
			err = Merge(task, open, func(unsafe.Pointer, []byte) bool { rows++; return true })
			r.Drop()
			return err
		})
		spill.Close()
		mem.AssertSize(t, 0)
		if spill.Calls < n {
			if err != nil || rows != 9*400 {
				t.Errorf("%d rows without a failure, want %d: %v", rows, 9*400, err)
			}
			if n < 50 {
				t.Errorf("only %d calls could fail", n)
			}
			return
		}
		if !errors.Is(err, optest.ErrInjected) || spill.Open() != 0 {
			t.Errorf("failure at call %d: %v, %d runs open", n, err, spill.Open())
		}
	}
}

// TestRecordsLargerThanTheShare has two runs that cannot be read at the same time.
func TestRecordsLargerThanTheShare(t *testing.T) {
	long := strings.Repeat("x", 2<<20)
	err := optest.RunOnCoroutine(t, &exec.Task{}, 1<<20, func(task *exec.Task) error {
		r, err := spillAll(task, optest.CodecOf[keyed](), nil, [][]keyed{{{Key: long}}, {{Key: long}}})
		if err != nil {
			return err
		}
		_, err = r.OpenAll()
		return err
	})
	var tooLarge *budget.TooLargeError
	if !errors.As(err, &tooLarge) || fault.ClassOf(err) != fault.User {
		t.Errorf("error %v of class %v", err, fault.ClassOf(err))
	}
}

// BenchmarkMerge merges runs of 10-byte keys in memory.
func BenchmarkMerge(b *testing.B) {
	const records = 1 << 18
	for _, n := range []int{2, 16, 64} {
		b.Run(fmt.Sprintf("runs=%d", n), func(b *testing.B) {
			rng := rand.New(rand.NewPCG(1, 2))
			runsOf := make([][]keyed, n)
			for i := range records {
				key := binary.BigEndian.AppendUint64(nil, rng.Uint64())
				runsOf[i%n] = append(runsOf[i%n], keyed{string(key) + "ab", "value"})
			}
			for _, run := range runsOf {
				slices.SortFunc(run, func(a, b keyed) int { return cmp.Compare(a.Key, b.Key) })
			}
			optest.OnCoroutine(b, func(t *exec.Task) error {
				r, err := spillAll(t, optest.CodecOf[keyed](), nil, runsOf)
				if err != nil {
					return err
				}
				b.ReportAllocs()
				for b.Loop() {
					open, err := r.OpenAll()
					if err != nil {
						return err
					}
					if err := Merge(t, open, func(unsafe.Pointer, []byte) bool { return true }); err != nil {
						return err
					}
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*records), "ns/record")
				return nil
			})
		})
	}
}

func TestCursorLeavesNoViews(t *testing.T) {
	typ := optest.TypeFor[optest.TextPair]()
	optest.OnCoroutine(t, func(task *exec.Task) error {
		src := optest.Shrinking()
		c := NewCursor(task, src, typ, func(dst []byte, _ unsafe.Pointer) []byte { return dst }, 0)
		for range 40 * 41 / 2 {
			if more, err := c.Next(); !more {
				return fmt.Errorf("the run has ended early: %w", err)
			}
		}
		if src.Count(); src.Most > 2 {
			t.Errorf("a cursor keeps %d batches in memory", src.Most)
		}
		c.releaseBatch()
		return nil
	})
}
