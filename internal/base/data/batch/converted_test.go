package batch_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/big"
	"net/netip"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/clone"
)

// positive has no structure, and refuses to encode its zero value.
type positive struct{ n int }

func (p positive) MarshalText() ([]byte, error) {
	if p.n < 1 {
		return nil, errors.New("not positive")
	}
	return strconv.AppendInt(nil, int64(p.n), 10), nil
}

func (p *positive) UnmarshalText(text []byte) (err error) {
	p.n, err = strconv.Atoi(string(text))
	return err
}

type (
	embedded struct{ Hidden *bool }
	indirect struct {
		embedded
		Text    *string
		Twice   **int16
		List    *[]string
		Inner   *pointee
		Inners  []*pointee
		Empty   *struct{}
		Maybe   batch.Optional[pointee]
		Counts  map[string]int
		Lists   map[string][]int8
		Deep    map[[2]int8]map[positive]*string
		Set     map[float64]struct{}
		Dynamic any
		Addr    netip.Addr
		Big     *big.Int
	}
	pointee struct {
		N    [2]positive
		When time.Time
		Note batch.Optional[string]
	}
)

// mapOf draws nil and empty maps too.
func mapOf[K comparable, V any](key *rapid.Generator[K], value *rapid.Generator[V]) *rapid.Generator[map[K]V] {
	return rapid.OneOf(rapid.Just(map[K]V(nil)), rapid.MapOfN(key, value, 0, 10))
}

var (
	positives = rapid.Map(rapid.IntRange(1, 200), func(n int) positive { return positive{n} })
	bigInts   = rapid.Map(rapid.StringMatching(`-?[1-9][0-9]{0,30}`), func(s string) *big.Int {
		n, _ := new(big.Int).SetString(s, 10)
		return n
	})
	addresses = rapid.Map(rapid.OneOf(rapid.SliceOfN(rapid.Byte(), 4, 4), rapid.SliceOfN(rapid.Byte(), 16, 16), rapid.Just([]byte{})), func(b []byte) netip.Addr {
		addr, _ := netip.AddrFromSlice(b)
		return addr
	})
	numbers = rapid.StringMatching(`-?(0|[1-9][0-9]{0,2})(\.[0-9]{1,3})?(e-?[0-9]{1,3})?`)
)

func dynamics(depth int) *rapid.Generator[any] {
	all := []*rapid.Generator[any]{
		rapid.SampledFrom([]any{nil, []any(nil), map[string]any(nil)}), rapid.Bool().AsAny(), rapid.StringOf(rapid.SampledFrom([]rune{0, 1, 'a', 'ÿ'})).AsAny(),
		rapid.Int().AsAny(), rapid.Uint8().AsAny(), rapid.Float32().AsAny(), rapid.Float64().AsAny(),
		rapid.Map(numbers, func(s string) any { return json.Number(s) }),
	}
	if depth > 0 {
		inner := dynamics(depth - 1)
		all = append(all, rapid.SliceOfN(inner, 0, 3).AsAny(), rapid.MapOfN(rapid.String(), inner, 0, 3).AsAny())
	}
	return rapid.OneOf(all...)
}

func drawIndirect(t *rapid.T) indirect {
	pointees := rapid.Custom(func(t *rapid.T) pointee {
		return pointee{N: [2]positive{positives.Draw(t, "n"), {1}}, When: time.Unix(rapid.Int64Range(0, 1<<33).Draw(t, "when"), 0).UTC()}
	})
	texts := rapid.Ptr(rapid.String(), true)
	r := indirect{
		embedded: embedded{rapid.Ptr(rapid.Bool(), true).Draw(t, "hidden")},
		Text:     texts.Draw(t, "text"),
		Twice:    rapid.Ptr(rapid.Ptr(rapid.Int16(), true), true).Draw(t, "twice"),
		List:     rapid.Ptr(rapid.SampledFrom([][]string{nil, {}, {"a"}}), true).Draw(t, "list"),
		Inner:    rapid.Ptr(pointees, true).Draw(t, "inner"),
		Inners:   rapid.SliceOfN(rapid.Ptr(pointees, true), 0, 4).Draw(t, "inners"),
		Empty:    rapid.Ptr(rapid.Just(struct{}{}), true).Draw(t, "empty"),
		Counts:   mapOf(rapid.String(), rapid.Int()).Draw(t, "counts"),
		Lists:    mapOf(rapid.String(), rapid.SliceOfN(rapid.Int8(), 0, 2)).Draw(t, "lists"),
		Deep:     mapOf(rapid.Map(rapid.Int8(), func(n int8) [2]int8 { return [2]int8{n, 1} }), mapOf(positives, texts)).Draw(t, "deep"),
		Set:      mapOf(rapid.Float64Range(1, 9), rapid.Just(struct{}{})).Draw(t, "set"),
		Dynamic:  dynamics(2).Draw(t, "dynamic"),
		Addr:     addresses.Draw(t, "addr"),
		Big:      rapid.OneOf(rapid.Just[*big.Int](nil), bigInts).Draw(t, "big"),
	}
	if rapid.Bool().Draw(t, "maybe") {
		r.Maybe = batch.Some(pointees.Draw(t, "pointee"))
	}
	return r
}

// through returns records after encoding and decoding. It decodes them into memory that has other records.
func through[T any](rows []T) ([]T, error) {
	codec, err := batch.CodecOf[T]()
	if err != nil {
		return nil, err
	}
	b, d := codec.NewBuilder(memory.DefaultAllocator), codec.NewDecoder()
	if err := cmp.Or(b.Append(rows), b.Append(rows)); err != nil {
		return nil, err
	}
	got := slices.Clone(rows)
	slices.Reverse(got)
	if err := d.Reset(b.Record().NewSlice(int64(len(rows)), 2*int64(len(rows)))); err != nil {
		return nil, err
	}
	return got, batch.Catch(func() { d.Read(got, 0) })
}

func TestIndirectRoundTrip(t *testing.T) {
	deep, k := clone.Of(reflect.TypeFor[indirect]()), keyer[indirect](t)
	rapid.Check(t, func(t *rapid.T) {
		some := rapid.SliceOfN(rapid.Custom(drawIndirect), 1, 5).Draw(t, "rows")
		rows := slices.Repeat(some, rapid.SampledFrom([]int{1, 30}).Draw(t, "times"))
		got, err := through(rows)
		if err != nil || !reflect.DeepEqual(got, rows) {
			t.Fatalf("got %+v, %v\nwant %+v", got, err, rows)
		}
		key := k.Append(nil, &rows[0])
		if back := k.Decode(string(key)); string(k.Append(nil, &back)) != string(key) || string(k.Append(nil, &got[0])) != string(key) {
			t.Fatalf("%+v has another key after decoding", rows[0])
		}
		copied := clone.With(deep, rows[0])
		apart := batch.RowsApart(reflect.TypeOf(copied), unsafe.Pointer(&copied), unsafe.Pointer(&rows[0]), 0)
		if !reflect.DeepEqual(copied, rows[0]) || apart {
			t.Fatalf("the copy %+v differs from %+v", copied, rows[0])
		}
		scribble(reflect.ValueOf(&copied).Elem())
		if !reflect.DeepEqual(got[0], rows[0]) {
			t.Fatalf("changing the copy made the original %+v", rows[0])
		}
	})
}

// scribble clears all that a value points to.
func scribble(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if n, ok := reflect.TypeAssert[*big.Int](v); ok && n != nil {
			clear(n.Bits())
		} else if !v.IsNil() {
			scribble(v.Elem())
		}
	case reflect.Map, reflect.Slice:
		for _, element := range v.Seq2() {
			scribble(element)
		}
		v.Clear()
	case reflect.Struct:
		for f, field := range v.Fields() {
			if f.IsExported() || f.Anonymous {
				scribble(field)
			}
		}
	}
	if v.CanSet() {
		v.SetZero()
	}
}

func TestOrderOfConvertedKeys(t *testing.T) {
	t.Run("big.Int", func(t *testing.T) { checkOrder(t, rapid.OneOf(bigInts, rapid.Just(new(big.Int))), (*big.Int).Cmp) })
	t.Run("big.Float", func(t *testing.T) {
		checkOrder(t, rapid.Custom(func(t *rapid.T) *big.Float {
			f := new(big.Float).SetPrec(rapid.SampledFrom([]uint{53, 200}).Draw(t, "precision"))
			return f.Quo(big.NewFloat(float64(rapid.IntRange(-9, 9).Draw(t, "n"))), big.NewFloat(6))
		}), (*big.Float).Cmp)
	})
	t.Run("big.Rat", func(t *testing.T) {
		checkOrder(t, rapid.Custom(func(t *rapid.T) *big.Rat {
			return big.NewRat(rapid.Int64Range(-20, 20).Draw(t, "a"), rapid.Int64Range(1, 12).Draw(t, "b"))
		}), (*big.Rat).Cmp)
	})
	t.Run("netip.Addr", func(t *testing.T) { checkOrder(t, addresses, netip.Addr.Compare) })
	t.Run("numbers in any", func(t *testing.T) {
		checkOrder(t, rapid.Map(numbers, func(s string) any { return json.Number(s) }), func(a, b any) int {
			x, _ := new(big.Rat).SetString(string(a.(json.Number)))
			y, _ := new(big.Rat).SetString(string(b.(json.Number)))
			return cmp.Or(x.Cmp(y), cmp.Compare(a.(json.Number), b.(json.Number)))
		})
	})
	t.Run("pointer", func(t *testing.T) {
		checkOrder(t, rapid.Ptr(rapid.Int8(), true), func(a, b *int8) int {
			value := func(p *int8) int {
				if p == nil {
					return math.MinInt
				}
				return int(*p)
			}
			return cmp.Compare(value(a), value(b))
		})
	})
	t.Run("set", func(t *testing.T) {
		checkOrder(t, mapOf(rapid.IntRange(-3, 3), rapid.Just(struct{}{})), func(a, b map[int]struct{}) int {
			return slices.Compare(slices.Sorted(maps.Keys(a)), slices.Sorted(maps.Keys(b)))
		})
	})
}

func TestOtherTypesInAnyBecomeTheirJSON(t *testing.T) {
	got, err := through([]any{[]string{"<"}, map[string]any{"n": positive{2}}})
	if want := []any{json.RawMessage(`["<"]`), map[string]any{"n": json.RawMessage(`"2"`)}}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %s, %v, want %s", got, err, want)
	}
}

func TestValuesThatCannotBeStored(t *testing.T) {
	cycle := map[string]any{}
	cycle["self"] = cycle
	for want, r := range map[string]indirect{
		"field Inner.N.[] (batch_test.positive): not positive": {Inner: &pointee{}},
		"two keys of the map are stored as the same key":       {Set: map[float64]struct{}{math.NaN(): {}, -math.NaN(): {}}},
		"contains itself":                     {Dynamic: cycle},
		"field Dynamic (interface {}): json:": {Dynamic: func() {}},
	} {
		if _, err := through([]indirect{r}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want one with %q", err, want)
		}
	}
}

// A method that a struct gets from an embedded field would lose its other fields.
func TestPromotedMethodsAreNotUsed(t *testing.T) {
	type endpoint struct {
		netip.Addr
		port int
	}
	if _, err := through([]endpoint{{port: 1}}); err == nil || !strings.Contains(err.Error(), "field port is not exported") {
		t.Errorf("error %v, want one about the field", err)
	}
}

// The estimate decides when operators spill, so it has to be near what the values take on the heap.
func TestPointedIsNearTheHeap(t *testing.T) {
	for _, entries := range []int{1, 8, 50} {
		heap := func() int64 {
			var m runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&m)
			return int64(m.HeapAlloc)
		}
		rows, size, estimate := make([]indirect, 1000), batch.Pointed[indirect](), int64(0)
		before := heap()
		for i := range rows {
			r := &rows[i]
			r.Counts, r.Inner, r.Big = map[string]int{}, &pointee{}, new(big.Int).Lsh(big.NewInt(1), 500)
			object := map[string]any{}
			for n := range entries {
				r.Counts[fmt.Sprint("the key ", n)], object[fmt.Sprint("the name ", n)] = n, fmt.Sprint("the value ", n)
			}
			r.Dynamic = object
			estimate += size(r)
		}
		if used := heap() - before; estimate < used*2/3 || estimate > used*3/2 {
			t.Errorf("with %d entries, the estimate is %d bytes for %d", entries, estimate, used)
		}
		runtime.KeepAlive(rows)
	}
}
