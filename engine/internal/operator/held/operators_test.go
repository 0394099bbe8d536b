package held_test

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/group"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/optest"
	"fletch/engine/internal/operator/sorting"
	"fletch/internal/base/data/batch"
	"fletch/test/seed"
)

type ranked[P any] struct {
	Rank    int
	Payload P
}

type record[P any] = batch.KV[int, ranked[P]]

// byRank returns a criterion whose keys must increase with the rank.
func byRank[K any](key func(rank int) K) []held.Criterion {
	get := func(value, rec unsafe.Pointer) { *(*K)(value) = key(*(*int)(rec)) }
	return []held.Criterion{{Type: reflect.TypeFor[K](), Get: get}}
}

// rankOrders are the same order, with each way of keeping the tails of keys.
var rankOrders = []struct {
	name     string
	criteria []held.Criterion
}{
	{"no tails", byRank(func(rank int) int32 { return int32(rank) })},
	{"fixed tails", byRank(func(rank int) [2]int { return [2]int{rank / 10, rank} })},
	{"some tails", byRank(func(rank int) string { return strings.Repeat("a", rank) })},
	{"omitted tails", byRank(func(rank int) string { return fmt.Sprintf("%0200d", rank) })},
}

// TestOperatorsSpill compares sorting and grouping with a stable sort, for each way of holding records. A batch has
// several vectors, and its tails and lists are counted after each, so groupings also spill in the middle of a batch.
func TestOperatorsSpill(t *testing.T) {
	optest.CollectRarely(t)
	text := func(i int) string { return strings.Repeat(strconv.Itoa(i), 100) }
	t.Run("pooled", func(t *testing.T) { checkOperators(t, 7000, text) })
	t.Run("lists", func(t *testing.T) {
		checkOperators(t, 7000, func(i int) []int { return slices.Repeat([]int{i}, 1+i%100) })
	})
	t.Run("decoded late", func(t *testing.T) {
		checkOperators(t, 7000, func(i int) map[int]string { return map[int]string{i: text(i)} })
	})
	t.Run("some decoded late", func(t *testing.T) {
		checkOperators(t, 5000, func(i int) []string { return slices.Repeat([]string{text(i)}, 1+i/1200%2*2) })
	})
}

func checkOperators[P any](t *testing.T, n int, payload func(i int) P) {
	r, codec := seed.Rand(t), optest.CodecOf[record[P]]()
	for _, by := range rankOrders {
		in, keys := make([]record[P], n), []int{1, 7, n / 3}[r.IntN(3)]
		for i := range in {
			in[i] = record[P]{Key: r.IntN(keys), Value: ranked[P]{r.IntN(30), payload(i)}}
		}
		want := slices.Clone(in)
		check := func(name string, run func(*exec.Task, exec.Stream, exec.Source, held.Order) error) {
			var got []record[P]
			share, spilled := 2<<20+r.Int64N(512<<10), 0
			err := optest.AttemptOf(t, &optest.MemorySpill{}, share, &spilled, func(task *exec.Task) error {
				to := optest.Consuming(func(rec record[P]) bool { got = append(got, rec); return true })
				order := held.NewOrder(task, 0, by.criteria, unsafe.Offsetof(in[0].Value))
				return run(task, to, optest.NewSource(optest.Arriving(task), codec, in, 600), order)
			})
			if equal := reflect.DeepEqual(got, want); err != nil || spilled == 0 || !equal {
				t.Errorf("%s with %s: %d runs, correct records: %t, error %v", name, by.name, spilled, equal, err)
			}
		}
		slices.SortStableFunc(want, func(a, b record[P]) int { return cmp.Compare(a.Value.Rank, b.Value.Rank) })
		check("sorting", func(task *exec.Task, to exec.Stream, src exec.Source, order held.Order) error {
			return sorting.Sort(task, 0, src, optest.TypeOf(codec), order, to)
		})
		slices.SortStableFunc(want, func(a, b record[P]) int { return cmp.Compare(a.Key, b.Key) })
		g := group.Operator{In: []*keyed.Side{optest.SideOf(codec)}, Out: optest.TypeOf(codec), Call: yieldAll[P]}
		g.Ordered = true
		check("grouping", g.RunSorted)
	}
}

// yieldAll is the group.Grouper that returns its input.
func yieldAll[P any](f *exec.Feed) func(key unsafe.Pointer, left, right group.Values) {
	yield := exec.Yielding[record[P]](f)
	return func(key unsafe.Pointer, values, _ group.Values) {
		for v := range group.Seq[ranked[P]](values) {
			yield(record[P]{Key: *(*int)(key), Value: v})
		}
	}
}
