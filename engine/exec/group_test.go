package exec

import (
	"iter"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"

	"pgregory.net/rapid"

	"fletch/engine/batch"
	"fletch/fault"
	"fletch/fault/faulttest"
)

// TestGroupSpills compares with a map. It ranges over all values of some groups, over the first values of others, and over none of
// the rest.
func TestGroupSpills(t *testing.T) {
	spilled := 0
	t.Run(numbers.name, func(t *testing.T) { groupsSpill(t, numbers, &spilled) })
	t.Run(texts.name, func(t *testing.T) { groupsSpill(t, texts, &spilled) })
	t.Run(places.name, func(t *testing.T) { groupsSpill(t, places, &spilled) })
	if spilled == 0 {
		t.Error("nothing was ever spilled")
	}
}

// wanted returns how many values of a group are ranged over, by the number of the group.
func wanted(group int) int { return []int{1 << 40, 0, 1, 1 << 40, 3}[group%5] }

// take returns the first n values.
func take(n int, values iter.Seq[string]) (out []string) {
	if n == 0 {
		return nil
	}
	for v := range values {
		if out = append(out, v); len(out) == n {
			break
		}
	}
	return out
}

func groupAll[K any](t *Task, records []batch.KV[K, string], d drawn) (out []batch.KV[K, []string], err error) {
	codec := codecOf[batch.KV[K, string]](nil)
	src := &recordsSource[batch.KV[K, string]]{arriving(t), codec, records, d.step}
	err = GroupOf(t, src, codec, d.ordered, func(k K, values iter.Seq[string]) {
		out = append(out, batch.KV[K, []string]{Key: k, Value: take(wanted(len(out)), values)})
	})
	return out, err
}

func equalGroups[K comparable](a, b batch.KV[K, []string]) bool {
	return a.Key == b.Key && slices.Equal(a.Value, b.Value)
}

func groupsSpill[K comparable](t *testing.T, keys keysOf[K], spilled *int) {
	checkFraction(t, 8, func() bool { return *spilled > 0 }, func(rt *rapid.T) {
		d := draw(rt, 800<<10)
		records := pairsOf(d.rng, keys, d.records, d.distinct)
		want := grouped(keyerOf[K](), records)
		if !d.ordered {
			err := attemptOf(t, &MemorySpill{}, 1<<40, new(int), func(task *Task) error {
				inMemory, err := groupAll(task, records, d)
				slices.SortFunc(want, byPosition(inMemory))
				return err
			})
			if err != nil {
				rt.Fatal(err)
			}
		}
		for i := range want {
			want[i].Value = want[i].Value[:min(wanted(i), len(want[i].Value))]
		}
		err := attemptOf(t, &MemorySpill{}, d.share, spilled, func(task *Task) error {
			got, err := groupAll(task, records, d)
			if err == nil && !slices.EqualFunc(got, want, equalGroups) {
				rt.Errorf("%d groups, want %d; or the values or the order differ", len(got), len(want))
			}
			return err
		})
		if err != nil {
			rt.Fatal(err)
		}
	})
}

// both is a key with its values in two inputs.
type both[K any] struct {
	key         K
	left, right []string
}

func coGroupAll[K any](t *Task, left, right []batch.KV[K, string], d drawn) (out []both[K], err error) {
	codec := codecOf[batch.KV[K, string]](nil)
	ls, rs := &recordsSource[batch.KV[K, string]]{arriving(t), codec, left, d.step}, &recordsSource[batch.KV[K, string]]{arriving(t), codec, right, d.step}
	err = CoGroupOf(t, codec, d.ordered, func(k K, vs, ws iter.Seq[string]) {
		n := len(out)
		b := both[K]{key: k}
		if n%2 == 0 {
			b.left, b.right = take(wanted(n), vs), take(wanted(n+1), ws)
		} else {
			b.right, b.left = take(wanted(n+1), ws), take(wanted(n), vs)
		}
		out = append(out, b)
	}, ls, rs)
	return out, err
}

// TestCoGroupSpills compares with the groups of each input.
func TestCoGroupSpills(t *testing.T) {
	spilled := 0
	checkFraction(t, 6, func() bool { return spilled > 0 }, func(rt *rapid.T) {
		d, keyer := draw(rt, 1500<<10), keyerOf[string]()
		left := pairsOf(d.rng, texts, d.records, d.distinct)
		right := pairsOf(d.rng, texts, rapid.SampledFrom([]int{12_000, 0, 300}).Draw(rt, "right"), d.distinct+d.distinct/2)
		want := map[string]*both[string]{}
		for _, g := range grouped(keyer, left) {
			want[g.Key] = &both[string]{g.Key, g.Value, nil}
		}
		for _, g := range grouped(keyer, right) {
			if want[g.Key] == nil {
				want[g.Key] = &both[string]{key: g.Key}
			}
			want[g.Key].right = g.Value
		}
		order := func(k string) string {
			if d.ordered {
				return k
			}
			return string(keyOrder(0, keyer.Rows(), false)(nil, unsafe.Pointer(&k)))
		}
		err := attemptOf(t, &MemorySpill{}, d.share, &spilled, func(task *Task) error {
			got, err := coGroupAll(task, left, right, d)
			if err != nil {
				return err
			}
			for i, g := range got {
				w := want[g.key]
				if w == nil || !slices.Equal(g.left, w.left[:min(wanted(i), len(w.left))]) || !slices.Equal(g.right, w.right[:min(wanted(i+1), len(w.right))]) {
					rt.Fatalf("key %q has the values %q and %q, want %v", g.key, g.left, g.right, w)
				}
				if i > 0 && order(got[i-1].key) >= order(g.key) {
					rt.Fatalf("key %q comes after %q", g.key, got[i-1].key)
				}
			}
			if len(got) != len(want) {
				rt.Fatalf("%d keys, want %d", len(got), len(want))
			}
			return nil
		})
		if err != nil {
			rt.Fatal(err)
		}
	})
	if spilled == 0 {
		t.Error("nothing was ever spilled")
	}
}

// TestValuesEnd ranges over the values of a group twice, and after its function has returned. Both must fail, whether the values
// are in memory or on disk.
func TestValuesEnd(t *testing.T) {
	records := pairsOf(rand.New(rand.NewPCG(1, 2)), texts, 20_000, 2)
	codec := codecOf[batch.KV[string, string]](t)
	for _, share := range []int64{1 << 20, 1 << 40} {
		for want, use := range map[string]func(values, before iter.Seq[string]){
			"ranged over once": func(values, _ iter.Seq[string]) { take(2, values); take(1, values) },
			"after its function has returned": func(_, before iter.Seq[string]) {
				if before != nil {
					take(1, before)
				}
			},
		} {
			var before iter.Seq[string]
			err := attemptOf(t, &MemorySpill{}, share, new(int), func(task *Task) error {
				return GroupOf(task, &recordsSource[batch.KV[string, string]]{arriving(task), codec, records, 500}, codec, true,
					func(_ string, values iter.Seq[string]) {
						use(values, before)
						before = values
					})
			})
			faulttest.Want(t, err, fault.User, want)
		}
	}
}

// TestSkippedValuesAreSteps has a group whose values are not ranged over. Skipping them must count as progress.
func TestSkippedValuesAreSteps(t *testing.T) {
	codec := codecOf[batch.KV[string, string]](t)
	records := pairsOf(rand.New(rand.NewPCG(1, 2)), texts, 5000, 1)
	OnCoroutine(t, func(task *Task) error {
		src := &recordsSource[batch.KV[string, string]]{arriving(task), codec, records, 500}
		err := GroupOf(task, src, codec, true, func(string, iter.Seq[string]) {})
		if task.steps < int64(len(records)) {
			t.Errorf("%d steps for %d skipped values", task.steps, len(records))
		}
		return err
	})
}
