package join

import (
	"math"
	"reflect"
	"slices"
	"testing"
	"unsafe"

	"pgregory.net/rapid"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
)

// TestRankIndex compares with a search in the sorted keys, for ranges at the borders of int64 and of the index's words.
func TestRankIndex(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		width := rapid.SampledFrom([]int64{0, 1, 31, 32, 33, 63, 64, 1000}).Draw(rt, "width")
		lowest := rapid.SampledFrom([]int64{math.MinInt64, math.MaxInt64 - width, -width / 2, 0, 1 << 40}).Draw(rt, "lowest")
		keys := rapid.SliceOfN(rapid.Int64Range(lowest, lowest+width), 0, 300).Draw(rt, "keys") // with duplicates
		if rapid.Bool().Draw(rt, "borders") {
			keys = append(keys, lowest+width, lowest)
		}
		x := newRankIndex(lowest, lowest+width)
		x.add(keys[:len(keys)/2], false)
		x.add(keys[len(keys)/2:], true)
		groups := x.count()
		sorted := slices.Compact(slices.Sorted(slices.Values(keys)))
		if bytes := int64(8 * len(x.words)); groups != len(sorted) || bytes != rankBytesOf(lowest, lowest+width) {
			rt.Fatalf("%d groups in %d bytes, want %d", groups, bytes, len(sorted))
		}
		sought := []int64{math.MinInt64, math.MaxInt64, 0, lowest + 1<<32, lowest + 1<<37, lowest + math.MinInt64}
		for i := int64(-100); i < width+100; i++ {
			sought = append(sought, lowest+i) // wraps around at the borders
		}
		var wantNumbers []int32
		var wantRanks []uint32
		for i, k := range sought {
			if rank, ok := slices.BinarySearch(sorted, k); ok {
				wantNumbers, wantRanks = append(wantNumbers, int32(i)), append(wantRanks, uint32(rank))
			}
		}
		numbers, ranks := make([]int32, len(sought)), make([]uint32, len(sought))
		n := x.find(sought, numbers)
		x.ranks(sought[:n], ranks)
		if !slices.Equal(numbers[:n], wantNumbers) || !slices.Equal(ranks[:n], wantRanks) {
			rt.Fatalf("found %v with the ranks %v, want %v with %v", numbers[:n], ranks[:n], wantNumbers, wantRanks)
		}
	})
}

func TestRankBytesDoNotOverflow(t *testing.T) {
	for _, r := range [][2]int64{{math.MinInt64, math.MaxInt64}, {-1, math.MaxInt64}, {math.MinInt64, 0}} {
		if bytes := rankBytesOf(r[0], r[1]); bytes < 1<<60 {
			t.Errorf("the range %v takes %d bytes", r, bytes)
		}
	}
}

// TestIntegersOfAllWidths makes tables of keys that are close to each other, so that they get a rankIndex, and of keys that are not.
func TestIntegersOfAllWidths(t *testing.T) {
	integerKeys[int8](t, true, math.MinInt8, -1, 0, math.MaxInt8)
	integerKeys[uint8](t, true, 0, 127, 128, math.MaxUint8)
	integerKeys[int16](t, true, math.MinInt16, -1, 255, math.MaxInt16)
	integerKeys[uint16](t, true, 0, 256, 1<<15, math.MaxUint16)
	integerKeys[int32](t, true, -1<<16, -1, 0, 1<<16)
	integerKeys[int32](t, false, math.MinInt32, -1, 0, math.MaxInt32)
	integerKeys[uint32](t, true, 1<<31-2, 1<<31-1, 1<<31, 1<<31+1)
	integerKeys[int](t, true, -2, -1, 0, 1)
	integerKeys[int64](t, true, math.MinInt64, math.MinInt64+1, math.MinInt64+40)
	integerKeys[int64](t, true, math.MaxInt64-40, math.MaxInt64-1, math.MaxInt64)
	integerKeys[int64](t, false, math.MinInt64, 0, 1<<32, math.MaxInt64)
	integerKeys[uint](t, true, 0, 1, 70)
	integerKeys[uint64](t, true, 1<<63, 1<<63+1, 1<<63+40)
	integerKeys[uint64](t, true, math.MaxUint64-1, math.MaxUint64, 0, 1)
	integerKeys[uint64](t, false, 1<<63-1, 1<<63, math.MaxUint64)
	integerKeys[int64](t, true)
}

// integerKeys expects that a table of different keys finds these, and none of their other neighbours.
func integerKeys[K int8 | int16 | int32 | int64 | int | uint8 | uint16 | uint32 | uint64 | uint](t *testing.T, ranked bool, keys ...K) {
	t.Helper()
	sought := []K{0}
	for _, k := range keys {
		sought = append(sought, k-1, k, k+1)
	}
	side := optest.Must(keyed.NewSide(optest.TypeFor[K](), []batch.KeyField{{Type: reflect.TypeFor[K]()}}, nil))
	var got []K
	j := &Operator{In: [2]*keyed.Side{side, side}, Out: side.Type, Pairs: true, Result: func(out, left, right unsafe.Pointer) {
		if got = append(got, *(*K)(left)); *(*K)(left) != *(*K)(right) {
			t.Errorf("%T: %d matches %d", keys, *(*K)(left), *(*K)(right))
		}
	}}
	optest.OnCoroutine(t, func(task *exec.Task) error {
		in := &joinInput{task: task, memory: task.Share, src: optest.NewSource(optest.Arriving(task), optest.CodecOf[K](), keys, 3), rows: int64(len(keys))}
		defer in.release()
		table, err := j.newTable(task, nil, rightSide, in)
		if err != nil {
			return err
		}
		if (table.ranks != nil) != ranked {
			t.Errorf("%T %d: the table has a rankIndex: %v", keys, keys, !ranked)
		}
		p := optest.Must(j.newProber(task, table, exec.NewOutput(task, 0, j.Out, optest.Consuming(func(K) bool { return true }))))
		optest.Send(exec.Stream{Consume: p.probe}, sought...)
		return nil
	})
	if want := slices.DeleteFunc(sought, func(k K) bool { return !slices.Contains(keys, k) }); !slices.Equal(got, want) {
		t.Errorf("%T: found %d, want %d", keys, got, want)
	}
}
