package local_test

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"fletch/engine"
	"fletch/local"
)

// slowRecords are few enough for one task.
const slowRecords = 2000

// overlap watches the calls of a function, which it makes slow until two of them run at a time.
type overlap struct {
	running atomic.Int32
	seen    atomic.Bool
}

func (o *overlap) work() {
	if o.running.Add(1) > 1 {
		o.seen.Store(true)
	}
	defer o.running.Add(-1)
	const callTime = 2 * time.Millisecond
	for began := time.Now(); time.Since(began) < callTime && !o.seen.Load(); {
		runtime.Gosched()
	}
}

func slowMap[U any](o *overlap, records int64, f func(int64) U) engine.Dataset[U] {
	return engine.Map(engine.Range(engine.NewJob("slow"), 0, records), func(n int64) U {
		o.work()
		return f(n)
	})
}

var threeCores = local.Config{Parallelism: 3, MemoryBytes: 1 << 30}

func TestSlowMapUsesIdleCores(t *testing.T) {
	var o overlap
	squares := slowMap(&o, slowRecords, func(n int64) map[int64][]int64 { return map[int64][]int64{n: {n * n}} })
	got, err := local.CollectWith(t.Context(), squares, threeCores)
	if err != nil || len(got) != slowRecords || !o.seen.Load() {
		t.Fatalf("%d records, calls overlap: %v, error %v", len(got), o.seen.Load(), err)
	}
	for i, square := range got {
		if n := int64(i); !slices.Equal(square[n], []int64{n * n}) {
			t.Fatalf("record %d is %v", i, square)
		}
	}
}

func TestSlowMapKeepsToParallelism(t *testing.T) {
	var o overlap
	got, err := local.CollectWith(t.Context(), slowMap(&o, 200, func(n int64) int64 { return n }), local.Config{Parallelism: 1})
	if err != nil || len(got) != 200 || o.seen.Load() {
		t.Errorf("%d records, calls overlap: %v, error %v", len(got), o.seen.Load(), err)
	}
}

func TestSlowMapKeepsToTheJobsPartitions(t *testing.T) {
	const records = 200
	type numbers = engine.Dataset[int64]
	for name, place := range map[string]func(in numbers, slow func(numbers) numbers) numbers{
		"directly":        func(in numbers, slow func(numbers) numbers) numbers { return slow(in) },
		"after a shuffle": func(in numbers, slow func(numbers) numbers) numbers { return slow(engine.Distinct(in)) },
		"in a loop":       func(in numbers, slow func(numbers) numbers) numbers { return engine.Repeat(in, 1, slow) },
	} {
		var o overlap
		slow := func(in numbers) numbers {
			return engine.Map(in, func(n int64) int64 {
				o.work()
				return n
			})
		}
		alone := engine.Repartition(engine.Range(engine.NewJob("slow"), 0, records), 1)
		got, err := local.CollectWith(t.Context(), place(alone, slow), threeCores)
		if err != nil || len(got) != records || o.seen.Load() {
			t.Errorf("%s: %d records, calls overlap: %v, error %v", name, len(got), o.seen.Load(), err)
		}
	}
}

// TestSlowMapCopiesResultsThatWait has results that are too long to be copied for any other reason.
func TestSlowMapCopiesResultsThatWait(t *testing.T) {
	var o overlap
	buffers := make([][256]int64, slowRecords)
	lists := slowMap(&o, slowRecords, func(n int64) []int64 {
		buffers[n][0] = n
		return buffers[n][:]
	})
	areCopies := engine.Map(lists, func(list []int64) bool { return &list[0] != &buffers[list[0]][0] })
	got, err := local.CollectWith(t.Context(), areCopies, threeCores)
	if err != nil || !slices.Contains(got, true) {
		t.Errorf("no result was copied; calls overlap: %v, error %v", o.seen.Load(), err)
	}
}

// firstInParallel returns a function that calls fail for one record, whose call is among those of other cores.
func firstInParallel(o *overlap, failed *atomic.Int64, fail func()) func(int64) int64 {
	return func(n int64) int64 {
		if o.seen.Load() && failed.CompareAndSwap(0, n) || n > 0 && failed.Load() == n {
			fail()
		}
		return n
	}
}

func TestSlowMapNamesTheRecordThatFails(t *testing.T) {
	for want, fail := range map[string]func(){
		"panic: no route": func() { panic("no route") },
		"runtime.Goexit":  runtime.Goexit,
	} {
		var o overlap
		var failed atomic.Int64
		_, err := local.CollectWith(t.Context(), slowMap(&o, slowRecords, firstInParallel(&o, &failed, fail)), threeCores)
		record := fmt.Sprintf("(%d)", failed.Load())
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), record) {
			t.Errorf("the error lacks %q or the record %s: %v", want, record, err)
		}
		if running := o.running.Load(); running != 0 {
			t.Errorf("%d calls are still running", running)
		}
	}
}

func TestSlowMapQuarantines(t *testing.T) {
	var o overlap
	var failed atomic.Int64
	config := threeCores
	config.MaxFailedRecords = 1
	records := slowMap(&o, slowRecords, firstInParallel(&o, &failed, func() { panic("no route") }))
	got, err := local.CollectWith(t.Context(), records, config)
	if err != nil || len(got) != slowRecords-1 || !slices.IsSorted(got) || slices.Contains(got, failed.Load()) {
		t.Errorf("%d records after record %d has failed: %v", len(got), failed.Load(), err)
	}
}

// TestLimitSparesTheSameRecords has a function that fails on a record of the first vector, far beyond the limit.
func TestLimitSparesTheSameRecords(t *testing.T) {
	const limit = 100
	for _, cores := range []int{1, 3} {
		numbers := slowMap(new(overlap), slowRecords, func(n int64) int64 { return limit / (n - 2*limit) })
		got, err := local.CollectWith(t.Context(), engine.Limit(numbers, limit), local.Config{Parallelism: cores})
		if err != nil || len(got) != limit {
			t.Errorf("%d cores: %d records: %v", cores, len(got), err)
		}
	}
}

func TestSlowMapEndsAtLimit(t *testing.T) {
	const limit = 300
	var o overlap
	lists := slowMap(&o, slowRecords, func(n int64) *int64 { return &n })
	got, err := local.CollectWith(t.Context(), engine.Limit(lists, limit), threeCores)
	if err != nil || len(got) != limit || *got[limit-1] != limit-1 || o.running.Load() != 0 {
		t.Errorf("%d records, and %d calls are running: %v", len(got), o.running.Load(), err)
	}
}

func TestSlowMapCannotDeclareOperators(t *testing.T) {
	var o overlap
	var refused, declared atomic.Int64
	job := engine.NewJob("slow")
	declare := func(n int64) int64 {
		defer func() {
			if recover() != nil {
				refused.Add(1)
			}
		}()
		o.work()
		engine.Range(job, 0, 1)
		declared.Add(1)
		return n
	}
	_, err := local.CollectWith(t.Context(), engine.Map(engine.Range(job, 0, slowRecords), declare), threeCores)
	if err != nil || !o.seen.Load() || refused.Load() != slowRecords {
		t.Errorf("%d operators were declared; calls overlap: %v, error %v", declared.Load(), o.seen.Load(), err)
	}
}

// evenNumber can be copied only through its text, which an odd number can't be read from.
type evenNumber struct{ n *int64 }

func (e evenNumber) MarshalText() ([]byte, error) { return strconv.AppendInt(nil, *e.n, 10), nil }

func (e *evenNumber) UnmarshalText(text []byte) error {
	n := mustParse(string(text))
	if n%2 != 0 {
		return errors.New("odd")
	}
	e.n = &n
	return nil
}

// TestSlowMapPassesResultsThatCannotBeCopied has a job that succeeds on one core, where nothing copies these results.
func TestSlowMapPassesResultsThatCannotBeCopied(t *testing.T) {
	var o overlap
	numbers := slowMap(&o, slowRecords, func(n int64) evenNumber { return evenNumber{&n} })
	got, err := local.CollectWith(t.Context(), engine.Map(numbers, func(e evenNumber) int64 { return *e.n }), threeCores)
	if err != nil || len(got) != slowRecords || !o.seen.Load() {
		t.Fatalf("%d records, calls overlap: %v, error %v", len(got), o.seen.Load(), err)
	}
	for i, n := range got {
		if n != int64(i) {
			t.Fatalf("record %d is %d", i, n)
		}
	}
}
