package sorting

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
)

func topOf(n int, key exec.SortKey) *exec.Top { return &exec.Top{N: n, Keys: []exec.SortKey{key}} }

// TestTop compares with the beginning of a stable sort, with shares that have room for the wanted records and with others.
func TestTop(t *testing.T) {
	codec, err := batch.CodecOf[word]()
	if err != nil {
		t.Fatal(err)
	}
	sorted, inMemory := 0, 0
	optest.CheckFraction(t, 4, func() bool { return sorted > 0 && inMemory > 0 }, func(rt *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0))
		in := words(r, rapid.SampledFrom([]int{40_000, 40_000, 3000, 1, 0}).Draw(rt, "rows"), rapid.SampledFrom([]int{3, 30}).Draw(rt, "longest"))
		n := rapid.SampledFrom([]int{30_000, 10, 1 << 40, 500, 1, 0}).Draw(rt, "n")
		share := rapid.SampledFrom([]int64{2 << 20, 2 << 20, 1 << 30}).Draw(rt, "share")
		var got []word
		mem := memory.NewCheckedAllocator(memory.NewGoAllocator())
		spill := &optest.MemorySpill{}
		err := optest.RunOnCoroutine(t, &exec.Task{Spill: spill, Memory: mem}, share, func(task *exec.Task) error {
			return PullTop(task, 0, optest.NewSource(mem, codec, in, 300), optest.TypeOf(codec), topOf(n, wordOrder), optest.Consuming(func(w word) bool {
				got = append(got, word{strings.Clone(w.Text), w.Seq})
				return true
			}))
		})
		if err != nil {
			rt.Fatal(err)
		}
		want := slices.Clone(in)
		slices.SortStableFunc(want, func(a, b word) int { return cmp.Compare(a.Text, b.Text) })
		if want = want[:min(len(want), n)]; !slices.Equal(got, want) {
			rt.Fatalf("%d records, want the first %d of %d", len(got), len(want), len(in))
		}
		if spill.Runs > 0 {
			sorted++
		} else {
			inMemory++
		}
		spill.Close()
		mem.AssertSize(t, 0)
	})
	if sorted == 0 || inMemory == 0 {
		t.Errorf("%d runs sorted all records, %d kept only those that are wanted; want some of both", sorted, inMemory)
	}
}

// TestTopKeepsNoBatchAlive has records from many batches. They must be copied, so that they take only the memory that they need.
func TestTopKeepsNoBatchAlive(t *testing.T) {
	codec, err := batch.CodecOf[word]()
	if err != nil {
		t.Fatal(err)
	}
	in := make([]word, 100_000)
	for i := range in { // in decreasing order, so that each record is kept at first
		in[i] = word{fmt.Sprintf("%09d %s", len(in)-i, strings.Repeat("x", 100)), int64(i)}
	}
	err = optest.RunOnCoroutine(t, &exec.Task{}, 1<<30, func(task *exec.Task) error {
		err := PullTop(task, 0, optest.NewSource(optest.Arriving(task), codec, in, 1000), optest.TypeOf(codec), topOf(100, wordOrder), optest.Consuming(func(word) bool { return true }))
		if peak := task.Share.Peak(); peak > 2<<20 {
			t.Errorf("100 records took %d bytes from the share", peak)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// TestTopAdmitsLateRecord sends one more record after the cutoff is set, for each place in the result and just beyond it.
func TestTopAdmitsLateRecord(t *testing.T) {
	const n = 3
	codec, err := batch.CodecOf[word]()
	if err != nil {
		t.Fatal(err)
	}
	for late := range 2*n + 1 { // the odd ones tie with an earlier record
		var in, got []word
		for i := range int64(2 * trimRows) {
			in = append(in, word{fmt.Sprintf("%05d", 2*i+1), i})
		}
		in = append(in, word{fmt.Sprintf("%05d", late), int64(len(in))})
		collect := optest.Consuming(func(w word) bool {
			got = append(got, word{strings.Clone(w.Text), w.Seq})
			return true
		})
		err := optest.RunOnCoroutine(t, &exec.Task{}, 1<<30, func(task *exec.Task) error {
			source := optest.NewSource(optest.Arriving(task), codec, in, 300)
			return PullTop(task, 0, source, optest.TypeOf(codec), topOf(n, wordOrder), collect)
		})
		slices.SortStableFunc(in, func(a, b word) int { return cmp.Compare(a.Text, b.Text) })
		if err != nil || !slices.Equal(got, in[:n]) {
			t.Errorf("with %d last: got %v, want %v; error %v", late, got, in[:n], err)
		}
	}
}
