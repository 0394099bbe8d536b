package layout

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"unsafe"
)

// mixed has each kind of pointer, between fields that are none.
type mixed struct {
	Flag    bool
	Text    string
	Number  uintptr
	Pointer *int
	Slice   []int
	Any     any
	Error   error
	Map     map[int]int
	Pairs   [2]pair
	Nothing [0]*int
	Func    func()
	Chan    chan int
	Unsafe  unsafe.Pointer
	Last    int8
}

type pair struct {
	N     int32
	Texts [2]string
}

func newMixed(i int) mixed {
	text := func() string { return fmt.Sprint("text number ", i) }
	return mixed{
		Flag: true, Text: text(), Number: uintptr(i), Pointer: new(i), Slice: []int{i, -i}, Any: pair{N: int32(i)}, Error: fmt.Errorf("error %d", i),
		Map: map[int]int{i: i}, Pairs: [2]pair{{1, [2]string{text(), text()}}, {2, [2]string{text(), text()}}}, Last: int8(i),
	}
}

func TestPointers(t *testing.T) {
	var m mixed
	pairs, texts := unsafe.Offsetof(m.Pairs), unsafe.Offsetof(pair{}.Texts)
	const pairBytes, textBytes = unsafe.Sizeof(pair{}), unsafe.Sizeof("")
	want := []uintptr{
		unsafe.Offsetof(m.Text), unsafe.Offsetof(m.Pointer), unsafe.Offsetof(m.Slice), unsafe.Offsetof(m.Any) + word, unsafe.Offsetof(m.Error) + word,
		unsafe.Offsetof(m.Map), pairs + texts, pairs + texts + textBytes, pairs + pairBytes + texts, pairs + pairBytes + texts + textBytes,
		unsafe.Offsetof(m.Func), unsafe.Offsetof(m.Chan), unsafe.Offsetof(m.Unsafe),
	}
	if got := Of(reflect.TypeOf(m)).pointers; !slices.Equal(got, want) {
		t.Errorf("pointers at %v, want %v", got, want)
	}
}

func TestMethods(t *testing.T) {
	methods(t, func(i int) int8 { return int8(i) })
	methods(t, func(i int) float32 { return float32(i) / 3 })
	methods(t, func(i int) int64 { return -int64(i) << 30 })
	methods(t, func(i int) [3]byte { return [3]byte{byte(i), 1, byte(i)} })
	methods(t, func(i int) [3]int64 { return [3]int64{int64(i), 1, int64(-i)} })
	methods(t, func(int) struct{} { return struct{}{} })
	methods(t, func(i int) *int { return new(i) })
	methods(t, func(i int) string { return fmt.Sprint(i) })
	methods(t, func(i int) any { return []any{i, "text", nil}[i%3] })
	methods(t, newMixed)
}

// TestCopyOfEachSize covers the sizes at which Copy changes its method.
func TestCopyOfEachSize(t *testing.T) {
	var src [48]byte
	for i := range src {
		src[i] = byte(i + 1)
	}
	for size := range 42 {
		var got, want [len(src)]byte
		Of(reflect.ArrayOf(size, reflect.TypeFor[byte]())).Copy(unsafe.Pointer(&got[1]), unsafe.Pointer(&src[2]))
		if copy(want[1:], src[2:2+size]); got != want {
			t.Errorf("%d bytes: got %v", size, got)
		}
	}
}

// methods compares each method with an assignment. The values around those that it gets must stay as they are.
func methods[T any](t *testing.T, value func(i int) T) {
	t.Helper()
	const n = 6
	type field struct {
		Before int8
		Value  T
		After  int8
	}
	l := Of(reflect.TypeFor[T]())
	src, fields := make([]T, n), make([]field, n)
	for i := range src {
		src[i], fields[i] = value(i+1), field{-1, value(i + 20), -1}
	}
	from, scattered := Values{unsafe.Pointer(&src[0]), l.Size}, Values{unsafe.Pointer(&fields[0]), unsafe.Sizeof(fields[0])}.Field(unsafe.Offsetof(fields[0].Value))
	check := func(name string, method func(dst Values), assign func(dst []T)) {
		t.Helper()
		dst, want := l.Make(n), make([]T, n)
		got := unsafe.Slice((*T)(dst.First), n)
		if !reflect.DeepEqual(got, want) {
			t.Errorf("Make of %v: got %v", l.Type, got)
		}
		for i := range want {
			got[i], want[i] = value(i+10), value(i+10)
		}
		method(dst)
		if assign(want); !reflect.DeepEqual(got, want) {
			t.Errorf("%s of %v: got %v, want %v", name, l.Type, got, want)
		}
	}
	check("Copy", func(dst Values) { l.Copy(dst.At(1), from.At(n-1)) }, func(dst []T) { dst[1] = src[n-1] })
	for _, some := range []int{0, 1, 4} {
		check("CopyAll", func(dst Values) { l.CopyAll(dst.At(1), from.At(2), some) }, func(dst []T) { copy(dst[1:], src[2:2+some]) })
		check("Clear", func(dst Values) { l.Clear(dst.At(1), some) }, func(dst []T) { clear(dst[1 : 1+some]) })
	}
	check("Gather", func(dst Values) { l.Gather(dst.At(1), scattered, []int32{5, 0, 5}) }, func(dst []T) {
		dst[1], dst[2], dst[3] = fields[5].Value, fields[0].Value, fields[5].Value
	})
	if l.Size%word == 0 {
		check("Swap", func(dst Values) { l.Swap(dst.At(1), dst.At(4)); l.Swap(dst.At(2), dst.At(2)) }, func(dst []T) { dst[1], dst[4] = dst[4], dst[1] })
	}
	if got := l.Interface(from.At(2)); !reflect.DeepEqual(got, any(src[2])) {
		t.Errorf("Interface of %v: got %v, want %v", l.Type, got, src[2])
	}
}

// node is a link of a chain, which the collector can follow only one link at a time.
type node struct {
	next   *node
	values Values
}

// TestCollectorSeesPointers moves the only pointers to some values while the garbage collector runs. Their first place is at the end of a long
// chain, so they have left it when the collector arrives. A pointer that it misses is freed, which the runtime reports, or which shows once
// the memory is used again.
func TestCollectorSeesPointers(t *testing.T) {
	const n, links, collections = 16, 200_000, 4
	l, numbers := Of(reflect.TypeFor[mixed]()), make([]int32, n)
	for i := range numbers {
		numbers[i] = int32(i)
	}
	for name, move := range map[string]func(to, from Values){
		"CopyAll": func(to, from Values) { l.CopyAll(to.First, from.First, n) },
		"Gather":  func(to, from Values) { l.Gather(to.First, from, numbers) },
		"Swap": func(to, from Values) {
			for i := range n {
				l.Swap(to.At(i), from.At(i))
			}
		},
	} {
		chain := &node{values: l.Make(n)}
		for i := range n {
			*(*mixed)(chain.values.At(i)) = newMixed(i)
		}
		for range links {
			chain = &node{next: chain}
		}
		var done atomic.Bool
		var collector sync.WaitGroup
		collector.Go(func() {
			for range collections {
				runtime.GC()
			}
			done.Store(true)
		})
		for !done.Load() {
			last, to := chain.last(), l.Make(n) // during a collection, new memory counts as scanned
			move(to, last.values)
			l.Clear(last.values.First, n)
			last.values = to
		}
		collector.Wait()
		for i := range n {
			if got, want := *(*mixed)(chain.last().values.At(i)), newMixed(i); !reflect.DeepEqual(got, want) {
				t.Fatalf("%s: got %v, want %v", name, got, want)
			}
		}
	}
}

func (n *node) last() *node {
	for n.next != nil {
		n = n.next
	}
	return n
}
