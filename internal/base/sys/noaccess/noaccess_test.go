package noaccess

import (
	"runtime"
	"runtime/debug"
	"sync"
	"testing"
	"unsafe"

	"fletch/internal/base/sys/platform"
)

type inner struct {
	Flag bool
	N    int64
}

type record struct {
	First int8
	Inner inner
	Text  string
	Large [1 << 17]int64
	Last  inner
}

func newRecord(t *testing.T) *record {
	t.Helper()
	r := (*record)(Reserve(unsafe.Sizeof(record{})))
	if r == nil {
		t.Fatal("there are no addresses")
	}
	return r
}

// panicOf returns the value with which a function panics within Run.
func panicOf(f func()) (value any) {
	defer func() { value = recover() }()
	Run(f)
	return nil
}

func isReserved(value any) bool {
	fault, ok := value.(interface{ Addr() uintptr })
	return ok && Has(fault.Addr())
}

//go:noinline
func numberOf(in *inner) *int64 { return &in.N }

// numbersOf has so many pointers at once that its nil checks use all registers.
//
//go:noinline
func numbersOf(in *[16]*inner, out *[16]*int64) {
	a, b, c, d, e, f, g, h := in[0], in[1], in[2], in[3], in[4], in[5], in[6], in[7]
	i, j, k, l, m, n, o, p := in[8], in[9], in[10], in[11], in[12], in[13], in[14], in[15]
	*out = [16]*int64{&a.N, &b.N, &c.N, &d.N, &e.N, &f.N, &g.N, &h.N, &i.N, &j.N, &k.N, &l.N, &m.N, &n.N, &o.N, &p.N}
}

func TestAddressesMayBeTaken(t *testing.T) {
	r := newRecord(t)
	var in [16]*inner
	var out [16]*int64
	var last *int64
	value := panicOf(func() {
		for i := range in {
			in[i] = &r.Last
		}
		numbersOf(&in, &out)
		runtime.GC()
		last = numberOf(&r.Last)
	})
	if value != nil {
		t.Fatal(value)
	}
	want := unsafe.Offsetof(r.Last) + unsafe.Offsetof(r.Last.N)
	for _, p := range append(out[:], last) {
		if got := uintptr(unsafe.Pointer(p)) - uintptr(unsafe.Pointer(r)); got != want {
			t.Errorf("offset %d, want %d", got, want)
		}
	}
}

var sink any

func TestEveryAccessPanics(t *testing.T) {
	r := newRecord(t)
	for name, access := range map[string]func(){
		"the first byte": func() { sink = r.First < 0 },
		"a bit":          func() { sink = r.First&1 != 0 },
		"a bool":         func() { sink = r.Inner.Flag },
		"a string":       func() { sink = r.Text == "DE" },
		"the last field": func() { sink = *numberOf(&r.Last) },
		"a copy":         func() { sink = *r },
		"an assignment":  func() { r.Text = "" },
	} {
		if value := panicOf(access); !isReserved(value) {
			t.Errorf("%s: panic %v", name, value)
		}
	}
}

func TestNilStillPanics(t *testing.T) {
	value := panicOf(func() { numberOf(nil) })
	if _, ok := value.(runtime.Error); !ok || isReserved(value) {
		t.Errorf("panic %v", value)
	}
}

func TestHandlerIsThereWhileAnyCallRuns(t *testing.T) {
	r := newRecord(t)
	var before, after platform.SignalAction
	platform.SwapFaultAction(nil, &before)
	var calls sync.WaitGroup
	for range 8 {
		calls.Go(func() {
			for range 200 {
				value := panicOf(func() {
					panicOf(func() { r.First++ })
					numberOf(&r.Inner)
				})
				if value != nil {
					t.Error(value)
				}
			}
		})
	}
	calls.Wait()
	if platform.SwapFaultAction(nil, &after); after.Handler != before.Handler || after.Handler == handlerAddress() {
		t.Error("the handler was not removed")
	}

	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if value := recover(); !isReserved(value) {
			t.Errorf("a read after Run: panic %v", value)
		}
	}()
	sink = r.Text
}

func TestAddressesNeverRunOut(t *testing.T) {
	const bytes = regionBytes / 7
	var previous uintptr
	for range 100 {
		p := uintptr(Reserve(bytes))
		if !Has(p) || !Has(p+bytes) || p%alignment != 0 || max(p, previous)-min(p, previous) < bytes {
			t.Fatalf("%#x after %#x", p, previous)
		}
		previous = p
	}
	if Reserve(regionBytes) != nil {
		t.Error("it has reserved more than it has")
	}
}
