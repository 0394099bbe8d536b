package local_test

import (
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/local"
)

// TestLargeRecordWithManySlots has a record that is larger than a task's share of 16 MiB.
func TestLargeRecordWithManySlots(t *testing.T) {
	type doc struct{ Text string }
	const large = 17 << 20
	in, sizes := t.TempDir(), []int{1, 2, 3, large}
	for i, n := range sizes {
		write(t, filepath.Join(in, fmt.Sprint(i, ".jsonl")), `{"Text":"`+strings.Repeat("x", n)+"\"}\n")
	}
	size := func(d doc) int { return len(d.Text) }
	config := local.Config{MemoryBytes: 256 << 20, Parallelism: 16, MaxLineBytes: 2 * large, TempDir: t.TempDir()}
	job, out := engine.NewJob("write"), filepath.Join(t.TempDir(), "out")
	parquetio.Write(engine.SortBy(engine.Distinct(jsonio.Read[doc](job, in)), engine.Asc(size)), out)
	if _, err := local.Run(t.Context(), job, config); err != nil {
		t.Fatal(err)
	}
	job = engine.NewJob("read")
	got, err := local.CollectWith(t.Context(), engine.Map(engine.Broadcast(engine.Range(job, 0, 1), parquetio.Read[doc](job, out),
		func(_ int64, all []doc) iter.Seq[doc] { return slices.Values(all) }), size), config)
	if err != nil || !slices.Equal(got, sizes) {
		t.Errorf("sizes %v, error %v", got, err)
	}
}

// TestEvictedTaskStartsOver has four tasks that fill their shares and then need the whole pool. No record may be lost or doubled, even if
// the function drops the error.
func TestEvictedTaskStartsOver(t *testing.T) {
	const tasks = 4
	var calls atomic.Int64
	full := make(chan struct{})
	spread := engine.Repartition(engine.FromSlice(engine.NewJob("evict"), []int{0, 1, 2, 3}), tasks)
	got, err := local.CollectWith(t.Context(), engine.Process(spread, func(task *engine.Task, n int, emit func(int)) error {
		emit(n)
		if err := task.Hold(12 << 20); err != nil {
			return err
		}
		if calls.Add(1) == tasks {
			close(full)
		}
		if task.Do(func() error { <-full; return nil }) == nil && task.Hold(50<<20) == nil {
			emit(tasks + n)
		}
		return nil
	}), local.Config{MemoryBytes: 128 << 20, Parallelism: tasks, TempDir: t.TempDir()})
	if slices.Sort(got); err != nil || !slices.Equal(got, []int{0, 1, 2, 3, 4, 5, 6, 7}) || calls.Load() <= tasks {
		t.Errorf("records %v after %d calls, error %v", got, calls.Load(), err)
	}
}

func TestParquetIsTheSameInAnyMemory(t *testing.T) {
	type row struct{ Kind, Noise []byte }
	var first map[string]string
	for _, bytes := range []int64{1 << 30, leastMemory} {
		job, out := engine.NewJob("noise"), filepath.Join(t.TempDir(), "out")
		parquetio.Write(engine.Process(engine.Range(job, 0, 1), func(_ *engine.Task, _ int64, emit func(row)) error {
			random, noise := rand.NewChaCha8([32]byte{}), make([]byte, 12<<20)
			random.Read(noise)
			for i := range 3000 {
				emit(row{noise[i/4:][:4<<10], noise[i<<12:][:4<<10]}) // the dictionary of Kind is closed on the way
				emit(row{noise[i/4:][:4<<10], noise[len(noise)-(i+1)<<12:][:4<<10]})
			}
			return nil
		}), out)
		done, err := local.Run(t.Context(), job, local.Config{MemoryBytes: bytes, Parallelism: 2, TempDir: t.TempDir()})
		if err != nil {
			t.Fatal(err)
		}
		got, m := parts(files(t, out)), done.Stages[0].Metrics
		if first == nil {
			first = got
		}
		if little := bytes == leastMemory; !maps.Equal(got, first) || m.Spills > 0 != little || little && m.PeakBytes > 16<<20 {
			t.Errorf("in %d bytes, the files differ, or %d spills or a peak of %d bytes are wrong", bytes, m.Spills, m.PeakBytes)
		}
	}
}
