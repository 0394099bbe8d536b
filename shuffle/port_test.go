package shuffle

import (
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"fletch/engine/coro"
)

// A batch that is partitioned already may bypass the buffer, but must not overtake the rows that wait there.
func TestPartitionedBatchesKeepTheirOrder(t *testing.T) {
	const batchRows, partitions = 60, 8 // a batch fills two frames, and less than half of the buffer
	sched := startScheduler(t)
	rapid.Check(t, func(rt *rapid.T) {
		all := rows(batchRows*rapid.IntRange(1, 12).Draw(rt, "batches"), partitions)
		for batch := range slices.Chunk(all, batchRows) {
			first := rapid.IntRange(0, partitions-1).Draw(rt, "first partition")
			runRows := rapid.SampledFrom([]int{batchRows, 1, batchRows / 2}).Draw(rt, "rows of a run")
			for i := range batch {
				batch[i].partition = uint32((first + i/runRows) % partitions)
			}
		}
		var got, want []string
		for p := range partitions {
			want = append(want, of(all, p)...)
		}
		memoryBytes := rapid.SampledFrom([]int64{math.MaxInt64, 3000, 0}).Draw(rt, "memory")
		s := newStore(t, Config{FrameBytes: 500, MemoryBytes: memoryBytes})
		defer closeStore(t, s)
		err := sched.run(func(c *coro.Coroutine) (err error) {
			if _, err = write(c, s, "a", all, batchRows, partitions); err == nil {
				got, err = read(c, s, []string{"a"}, 0, partitions)
			}
			return err
		})
		if err != nil || !slices.Equal(got, want) {
			rt.Fatalf("read %v with error %v, want %v", got, err, want)
		}
	})
}
