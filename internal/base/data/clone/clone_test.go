package clone_test

import (
	"errors"
	"math/big"
	"net/netip"
	"reflect"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/clone"
	"fletch/internal/base/data/convert"
)

// Package batch tests copies of random records of all types that have columns.

func copyOf[T any](value T) T { return clone.With(clone.Of(reflect.TypeFor[T]()), value) }

func TestFlatTypesNeedNoCopy(t *testing.T) {
	type flat struct {
		Text    string
		Time    time.Time
		Address netip.Addr
		Numbers [3]batch.Optional[int]
	}
	if clone.Of(reflect.TypeFor[flat]()) != nil {
		t.Error("it has a Func")
	}
}

func TestCopiesHaveNoSpareCapacity(t *testing.T) {
	type lists struct {
		Empty, Bytes []byte
		Texts        []string
	}
	got := copyOf(lists{make([]byte, 0, 8), make([]byte, 3, 8), make([]string, 3, 8)})
	if got.Empty == nil || cap(got.Empty) != 0 || cap(got.Bytes) != 3 || cap(got.Texts) != 3 {
		t.Errorf("the capacities are %d, %d and %d", cap(got.Empty), cap(got.Bytes), cap(got.Texts))
	}
}

func TestInterfaceLeavesOtherFieldsCopied(t *testing.T) {
	type outcome struct {
		Items []int
		Err   error
	}
	type record struct {
		Last outcome `fletch:"-"`
	}
	original := record{outcome{[]int{1}, errors.ErrUnsupported}}
	got := copyOf(original)
	got.Last.Items[0]++
	if original.Last.Items[0] != 1 || !errors.Is(got.Last.Err, errors.ErrUnsupported) {
		t.Errorf("the original is %v, and the copy %v", original, got)
	}
}

func TestFieldsWithoutColumnsAreKept(t *testing.T) {
	type tree struct{ Parent *tree }
	type record struct {
		Items   []int
		scratch []int          `fletch:"-"`
		Pattern *regexp.Regexp `fletch:"-"`
		Calls   *atomic.Int64  `fletch:"-"`
		Tree    *tree          `fletch:"-"`
		Err     error          `fletch:"-"`
	}
	original := record{[]int{1}, []int{2}, regexp.MustCompile("a"), new(atomic.Int64), new(tree), errors.ErrUnsupported}
	original.Tree.Parent = original.Tree
	got := copyOf(original)
	if !reflect.DeepEqual(got, original) {
		t.Errorf("%+v has become %+v", original, got)
	}
	if &got.scratch[0] == &original.scratch[0] {
		t.Error("plain data is shared")
	}
	if got.Pattern != original.Pattern || got.Calls != original.Calls || got.Tree != original.Tree {
		t.Error("an opaque value is not shared")
	}
}

func TestAnyKeepsItsTypes(t *testing.T) {
	type point struct{ Path []int }
	original := map[string]any{"points": []point{{[]int{1}}}, "pointer": &point{[]int{2}}, "big": big.NewInt(3)}
	got := copyOf(original)
	if !reflect.DeepEqual(got, original) {
		t.Fatalf("%v has become %v", original, got)
	}
	got["points"].([]point)[0].Path[0], got["pointer"].(*point).Path[0] = 0, 0
	got["big"].(*big.Int).SetInt64(1)
	want := map[string]any{"points": []point{{[]int{1}}}, "pointer": &point{[]int{2}}, "big": big.NewInt(3)}
	if !reflect.DeepEqual(original, want) {
		t.Errorf("changing the copy has made the original %v", original)
	}
}

func TestCycleIsAnError(t *testing.T) {
	type box struct{ Content any }
	cycle := new(box)
	cycle.Content = []any{cycle}
	if err := batch.Catch(func() { copyOf(cycle) }); !errors.Is(err, convert.ErrTooDeep) {
		t.Errorf("the error is %v", err)
	}
}

// currency is interned, so its pointers can be compared.
type currency struct{ code string }

var euro = &currency{"EUR"}

// words has a codec that drops a field.
type words struct {
	list  []string
	cache int
}

// price hides a pointer.
type price struct {
	currency *currency
	cents    []int
}

func register[T, S any](encode func(T) S, decode func(S) T) error {
	return convert.Register(reflect.TypeFor[T](), convert.To(
		func(p unsafe.Pointer) (S, error) { return encode(*(*T)(p)), nil },
		func(stored S, p unsafe.Pointer) error {
			*(*T)(p) = decode(stored)
			return nil
		}))
}

func TestCodecs(t *testing.T) {
	err := errors.Join(
		register(func(c *currency) string { return c.code }, func(string) *currency { return euro }),
		register(func(w words) string { return strings.Join(w.list, " ") }, func(s string) words { return words{list: strings.Fields(s)} }),
		register(func(p price) []int { return p.cents }, func(cents []int) price { return price{euro, cents} }),
	)
	if err != nil {
		t.Fatal(err)
	}
	type record struct {
		Currency *currency
		Words    words
		Price    price
	}
	original := record{euro, words{[]string{"a"}, 7}, price{euro, []int{5}}}
	got := copyOf(original)
	if !reflect.DeepEqual(got, original) || got.Currency != euro || got.Price.currency != euro {
		t.Errorf("%+v has become %+v", original, got)
	}
	if &got.Words.list[0] == &original.Words.list[0] || &got.Price.cents[0] == &original.Price.cents[0] {
		t.Error("a slice is shared")
	}
}
