package exec

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/batch"
)

type integer interface {
	~int8 | ~int16 | ~int32 | ~int64 | ~uint8 | ~uint16 | ~uint32 | ~uint64
}

// TestLookupIntegers looks up integers of all kinds: neighbours that include the least and the greatest one, and some that are far apart.
func TestLookupIntegers(t *testing.T) {
	lookupIntegers[int8](t, math.MinInt8, math.MaxInt8)
	lookupIntegers[int16](t, math.MinInt16, math.MaxInt16)
	lookupIntegers[int32](t, math.MinInt32, math.MaxInt32)
	lookupIntegers[int64](t, math.MinInt64, math.MaxInt64)
	lookupIntegers[uint8](t, 0, math.MaxUint8)
	lookupIntegers[uint16](t, 0, math.MaxUint16)
	lookupIntegers[uint32](t, 0, math.MaxUint32)
	lookupIntegers[uint64](t, 0, math.MaxUint64)
}

func lookupIntegers[K integer](t *testing.T, least, greatest K) {
	codec, err := batch.CodecOf[batch.KV[K, string]]()
	if err != nil {
		t.Fatal(err)
	}
	keyer, err := batch.KeyerOf[K]()
	if err != nil {
		t.Fatal(err)
	}
	probed := []K{least, least + 1, least + 2, least + 5, 0, 1, 5, greatest - 5, greatest - 2, greatest - 1, greatest}
	for _, keys := range [][]K{
		{}, {least}, {least + 2, least}, {greatest, greatest - 2}, {1, 0, 5}, {greatest, least, 1}, {5, 1, 5, 1, 5}, {greatest, least, least},
	} {
		var build []batch.KV[K, string]
		var got, want []string
		for i, k := range keys {
			build = append(build, batch.KV[K, string]{Key: k, Value: fmt.Sprint("value ", i)})
		}
		for _, p := range probed {
			for _, kv := range build {
				if kv.Key == p {
					want = append(want, fmt.Sprint(p, kv.Value))
				}
			}
		}
		OnCoroutine(t, func(task *Task) error {
			task.SideInput = func(_, _, _ int) (Source, error) {
				return &recordsSource[batch.KV[K, string]]{memory.NewGoAllocator(), codec, build, 2}, nil
			}
			j := Join[K, string, string]{Left: codec, Right: codec, Keyer: keyer.Clone, Pair: func(k *K, _, w *string) bool {
				got = append(got, fmt.Sprint(*k, *w))
				return true
			}}
			s := j.ProbeRight(task, 7)
			for _, p := range probed {
				s.Consume.(func(batch.KV[K, string]) bool)(batch.KV[K, string]{Key: p})
			}
			return s.Finish()
		})
		if slices.Sort(got); !slices.Equal(got, sorted(want)) {
			t.Errorf("%T: %v give %q, want %q", least, keys, got, want)
		}
	}
}

func sorted(list []string) []string {
	slices.Sort(list)
	return list
}

// TestDirectIndexIsSmall expects an index only for keys that are close to each other.
func TestDirectIndexIsSmall(t *testing.T) {
	kind := integerKindOf(reflect.TypeFor[int64]())
	numbers := make([]int64, 1000)
	groups := make([]uint32, len(numbers))
	for i, k := range rand.New(rand.NewPCG(1, 1)).Perm(len(numbers)) {
		numbers[i], groups[i] = int64(k)-500, uint32(i)
	}
	keys := func() []uint64 { return kind.appendTo(nil, unsafe.Pointer(&numbers[0]), 8, len(numbers)) }
	if x := newDirectIndex(kind, keys(), groups); x == nil || len(x.groups) != len(numbers) {
		t.Errorf("neighbours have the index %+v", x)
	}
	numbers[7] = int64(directPlaces * len(numbers))
	if x := newDirectIndex(kind, keys(), groups); x != nil {
		t.Errorf("an index of %d places for %d keys", len(x.groups), len(numbers))
	}
}
