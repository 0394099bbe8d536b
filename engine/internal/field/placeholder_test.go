package field_test

import (
	"context"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/parquetio"
	"fletch/local"
)

type address struct {
	Floor int64
	City  string
}

type parcel struct {
	Fragile         bool // a nil check loads this byte too
	ID, A, B, Slack int64
	Country         string
	Price           engine.Decimal[engine.Places2]
	Sent            time.Time
	Stars           engine.Optional[int64]
	Tags            []string
	Extras          map[string]int64
	Note            *string
	Size            [2]int64
	To              address
}

type (
	total struct{ Sum int64 }
	pair  struct{ L, R parcel }
)

func parcels() engine.Dataset[parcel] {
	all := make([]parcel, 100)
	for i := range all {
		all[i] = parcel{ID: int64(i), A: 5, B: 3, Slack: int64(i % 4), Size: [2]int64{1, 2}, To: address{Floor: int64(i)}}
	}
	all[90].Country = "DE"
	return engine.FromSlice(engine.NewJob("parcels"), all)
}

// at returns the site of a line, counted from that of its caller.
func at(lines int) string {
	_, _, line, _ := runtime.Caller(1)
	return fmt.Sprintf("field/placeholder_test.go:%d ", line+lines)
}

const (
	whenDeclared = "reads or writes a placeholder"
	whenRun      = "uses a pointer of the enclosing function"
)

// fails expects an error with some texts, which the quarantine must not hide.
func fails[T any](t *testing.T, d engine.Dataset[T], texts ...string) {
	t.Helper()
	for _, most := range []int{0, 1000} {
		_, err := local.CollectWith(t.Context(), d, local.Config{MaxFailedRecords: most})
		for _, text := range texts {
			if err == nil || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), "max-failed") {
				t.Errorf("error %v, want one with %q", err, text)
			}
		}
	}
}

func collect[T any](t *testing.T, d engine.Dataset[T]) []T {
	t.Helper()
	got, err := local.Collect(t.Context(), d)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

func joinOn(on func(l, r *parcel) engine.Match) engine.Dataset[int64] {
	in := parcels()
	return engine.JoinOn(in, in, on, func(l, _ parcel) int64 { return l.ID })
}

func joinAll(on func(*pair) engine.Match) engine.Dataset[pair] {
	return engine.JoinAll(func(p *pair) []engine.Input {
		in := parcels()
		return []engine.Input{engine.In(&p.L, in), engine.In(&p.R, in, on(p))}
	})
}

// sumOf adds up a function of the values.
type sumOf[V any] func(V) int64

func (f sumOf[V]) Add(acc *int64, v V)         { *acc += f(v) }
func (sumOf[V]) Merge(acc *int64, other int64) { *acc += other }
func (sumOf[V]) Finish(acc int64) int64        { return acc }

func pick[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}

func panicOf(f func()) (text string) {
	defer func() { text = fmt.Sprint(recover()) }()
	f()
	return ""
}

// TestUseOfPlaceholders uses each kind of field in each place. The error must name the line of the use.
func TestUseOfPlaceholders(t *testing.T) {
	for site, use := range map[string]func(*parcel) bool{
		at(0): func(p *parcel) bool { return p.Fragile },
		at(0): func(p *parcel) bool { return p.B > 50 },
		at(0): func(p *parcel) bool { return p.Slack == 12345 },
		at(0): func(p *parcel) bool { return p.Country == "DE" },
		at(0): func(p *parcel) bool { return strings.HasPrefix(p.To.City, "U") },
		at(0): func(p *parcel) bool { return p.Price.Sign() > 0 },
		at(0): func(p *parcel) bool { return p.Sent.IsZero() },
		at(0): func(p *parcel) bool { return p.Stars.Valid },
		at(0): func(p *parcel) bool { return len(p.Tags) > 3 },
		at(0): func(p *parcel) bool { return p.Extras["x"] > 0 },
		at(0): func(p *parcel) bool { return p.Note != nil },
		at(0): func(p *parcel) bool { return slices.Contains(p.Size[:], 404) },
		at(0): func(p *parcel) bool { return fmt.Sprint(&p.To) == "" },
		at(0): func(p *parcel) bool { return reflect.DeepEqual(*p, parcel{}) },
		at(0): func(p *parcel) bool { p.Country = "x"; return true },
		at(0): func(p *parcel) bool { *p = parcel{}; return true },
	} {
		fails(t, engine.Summarize(parcels(), func(p *parcel, r *total) agg.Columns {
			return agg.Columns{agg.Sum(&r.Sum, pick(use(p), &p.A, &p.B))}
		}), site+whenDeclared)
		fails(t, engine.Summarize(parcels(), func(p *parcel, r *total) agg.Columns {
			return agg.Columns{agg.If(&p.A, func(int64) bool { return use(p) }, agg.Count(&r.Sum))}
		}), site+whenRun)
		fails(t, engine.Summarize(parcels(), func(p *parcel, r *total) agg.Columns {
			return agg.Columns{agg.Fold(&r.Sum, &p.A, sumOf[int64](func(a int64) int64 { return pick(use(p), a, 0) }))}
		}), site+whenRun)
		fails(t, joinOn(func(l, r *parcel) engine.Match {
			copied := use(l)
			return engine.Equal(&l.ID, &r.ID).And(engine.If(l, r, func(_, _ parcel) bool { return copied }))
		}), site+whenDeclared)
		fails(t, joinOn(func(l, r *parcel) engine.Match {
			return engine.Equal(&l.ID, &r.ID).And(engine.If(l, r, func(_, _ parcel) bool { return use(r) }))
		}), site+whenRun)
		fails(t, joinAll(func(p *pair) engine.Match {
			r := &p.R
			return engine.Equal(&p.L.ID, &r.ID).And(engine.If(&p.L, r, func(_, _ parcel) bool { return use(r) }))
		}), site+whenRun)
		text := panicOf(func() { // without its inputs, JoinAll has no job that could report the error
			joinAll(func(p *pair) engine.Match { return engine.Equal(&p.L.ID, pick(use(&p.R), &p.R.A, &p.R.B)) })
		})
		if !strings.Contains(text, site+whenDeclared) || !strings.Contains(text, "engine.If(&r.A, &r.B, func") {
			t.Errorf("%s: JoinAll has panicked with %s", site, text)
		}
	}
}

func TestPlaceholdersOfSummarize(t *testing.T) {
	fails(t, engine.Summarize(parcels(), func(p *parcel, r *total) agg.Columns {
		a := p.A
		return agg.Columns{agg.Sum(&r.Sum, &a)}
	}), at(-2)+whenDeclared, "agg.If(in, func(in field_test.parcel) bool", "agg.Fold(&result.Field, in, aggregator)")
	fails(t, engine.Summarize(parcels(), func(p *parcel, r *engine.KV[string, int64]) agg.Columns {
		r.Key = "all"
		return agg.Columns{agg.Count(&r.Value)}
	}), at(-2)+whenDeclared, "Map before or after Summarize")
	fails(t, engine.Summarize(parcels(), func(p *parcel, r *[]int64) agg.Columns {
		return agg.Columns{agg.Top(r, &p.ID, &p.A, int(p.B))}
	}), at(-1)+whenDeclared)
	fails(t, engine.Summarize(parcels(), func(p *parcel, r *engine.KV[int64, int64]) agg.Columns {
		isEarly := func(int64) bool { return r.Value < 10 }
		return agg.Columns{agg.Rollup(agg.Key(&r.Key, &p.Slack)), agg.If(&p.A, isEarly, agg.Count(&r.Value))}
	}), at(-2)+whenRun, "agg.If(in, func(in T) bool", "agg.Fold(&result.Field, in, aggregator)")
	fails(t, engine.Summarize(parcels(), func(p *parcel, r *total) agg.Columns {
		return agg.Columns{agg.Fold(&r.Sum, &p.A, scaled{by: &p.B})}
	}), scaledSite+whenRun)

	advised := engine.Summarize(parcels(), func(in *parcel, r *[2]int64) agg.Columns {
		return agg.Columns{
			agg.If(in, func(in parcel) bool { return in.Country == "DE" }, agg.Sum(&r[0], &in.ID)),
			agg.Fold(&r[1], in, sumOf[parcel](func(in parcel) int64 { return in.A * in.Slack })),
		}
	})
	if got := collect(t, advised); !slices.Equal(got, [][2]int64{{90, 750}}) {
		t.Errorf("the advised forms give %v", got)
	}
}

// scaled is an aggregator that reads a pointer only after the shuffle.
type scaled struct{ by *int64 }

func (scaled) Add(acc *int64, v int64)       { *acc += v }
func (scaled) Merge(acc *int64, other int64) { *acc += other }
func (s scaled) Finish(acc int64) int64      { return acc * *s.by }

var scaledSite = at(-2)

func TestPlaceholdersOfJoins(t *testing.T) {
	type maybe = engine.Optional[parcel]
	on := func(l, r *parcel) engine.Match {
		return engine.Equal(&l.ID, &r.ID).And(engine.If(&l.A, &r.B, func(a, b int64) bool { return a <= b+r.Slack }))
	}
	site := at(-2) + whenRun
	fails(t, joinOn(on), site, "engine.If(l, r, func(l L, r R) bool")
	in := parcels()
	fails(t, engine.LeftJoinOn(in, in, on, func(parcel, maybe) int64 { return 0 }), site)
	in = parcels()
	fails(t, engine.FullJoinOn(in, in, on, func(_, _ maybe) int64 { return 0 }), site)
	in = parcels()
	fails(t, engine.SemiJoinOn(in, in, on), site)
	in = parcels()
	fails(t, engine.AntiJoinOn(in, in, on), site)
	fails(t, joinOn(func(l, r *parcel) engine.Match {
		return engine.Equal(&l.ID, pick(l.Fragile, &r.A, &r.ID))
	}), at(-1)+whenDeclared, "engine.If(l, r, func(l field_test.parcel, r field_test.parcel) bool")

	fits := func(l, r parcel) bool { return l.A <= r.B+r.Slack }
	ids := collect(t, joinOn(func(l, r *parcel) engine.Match {
		return engine.Equal(&l.ID, &r.ID).And(engine.If(l, r, fits))
	}))
	if len(ids) != 50 || slices.ContainsFunc(ids, func(id int64) bool { return id%4 < 2 }) {
		t.Errorf("the advised form gives %v", ids)
	}
	pairs := collect(t, joinAll(func(p *pair) engine.Match {
		return engine.Equal(&p.L.ID, &p.R.ID).And(engine.If(&p.L, &p.R, fits))
	}))
	if len(pairs) != 50 {
		t.Errorf("the advised form of JoinAll gives %d pairs", len(pairs))
	}
}

// The function of JoinAll may declare its inputs, so the functions of any operator can capture its placeholder.
func TestPlaceholderInInputOfJoinAll(t *testing.T) {
	dir := t.TempDir() + "/totals"
	written := engine.FromSlice(engine.NewJob("write"), []total{{1}, {2}})
	parquetio.Write(written, dir)
	if _, err := local.Run(t.Context(), written.Job(), local.Config{}); err != nil {
		t.Fatal(err)
	}
	type totals = engine.Dataset[total]
	for site, input := range map[string]func(job *engine.Job, outer *total) totals{
		at(1): func(job *engine.Job, outer *total) totals {
			return engine.Filter(parquetio.Read[total](job, dir), func(total) bool { return outer.Sum > 1 })
		},
		at(1): func(job *engine.Job, outer *total) totals {
			return parquetio.Read[total](job, dir, parquetio.Where("Sum", "if", func(int64) bool { return outer.Sum > 1 }))
		},
		at(1): func(job *engine.Job, outer *total) totals {
			ask := func(context.Context, total) (total, error) { return *outer, nil }
			answers, _ := engine.Call(parquetio.Read[total](job, dir), ask, engine.CallOptions[total]{})
			return answers
		},
	} {
		fails(t, engine.JoinAll(func(r *[2]total) []engine.Input {
			in := input(engine.NewJob("test"), &r[0])
			return []engine.Input{engine.In(&r[0], in), engine.In(&r[1], in, engine.Equal(&r[0].Sum, &r[1].Sum))}
		}), site+whenRun)
	}
}

func TestPlaceholderOfAnotherCall(t *testing.T) {
	var earlier *parcel
	in := parcels()
	engine.Summarize(in, func(p *parcel, r *total) agg.Columns {
		earlier = p
		return agg.Columns{agg.Count(&r.Sum)}
	})
	fails(t, engine.Summarize(in, func(_ *parcel, r *total) agg.Columns {
		return agg.Columns{agg.Sum(&r.Sum, &earlier.A)}
	}), "is not a field of")
}

func TestOtherFaultsAreNotQuarantined(t *testing.T) {
	page, err := unix.Mmap(-1, 0, 1, unix.PROT_NONE, unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Munmap(page)
	fails(t, engine.Filter(parcels(), func(p parcel) bool { return p.ID != 7 || page[0] == 0 }), "invalid memory address")
}

//go:noinline
func floorOf(a *address) *int64 { return &a.Floor }

// TestWaysToTakeAddresses has functions that only name fields. Each must be accepted, and be called once.
func TestWaysToTakeAddresses(t *testing.T) {
	type sums = [2]int64
	for name, fields := range map[string]func(*parcel) [2]*int64{
		"a helper": func(p *parcel) [2]*int64 { return [2]*int64{&p.Size[0], floorOf(&p.To)} },
		"a loop": func(p *parcel) (found [2]*int64) {
			for i := range p.Size {
				found[i] = &p.Size[:][i]
			}
			return [2]*int64{found[0], &p.ID}
		},
		"reflection": func(p *parcel) [2]*int64 {
			v := reflect.ValueOf(p).Elem()
			first := v.FieldByName("Size").Index(0).Addr().Interface().(*int64)
			return [2]*int64{first, v.FieldByName("ID").Addr().Interface().(*int64)}
		},
		"an offset": func(p *parcel) [2]*int64 {
			return [2]*int64{&p.Size[0], (*int64)(unsafe.Add(unsafe.Pointer(p), unsafe.Offsetof(p.ID)))}
		},
		"another goroutine": func(p *parcel) [2]*int64 {
			found := make(chan *int64)
			go func() { found <- floorOf(&p.To) }()
			runtime.GC()
			return [2]*int64{&p.Size[0], <-found}
		},
	} {
		calls := 0
		summary := engine.Summarize(parcels(), func(p *parcel, r *sums) agg.Columns {
			calls++
			of := fields(p)
			return agg.Columns{agg.Sum(&r[0], of[0]), agg.Sum(&r[1], of[1])}
		})
		got, err := local.CollectWith(t.Context(), summary, local.Config{Check: true})
		if err != nil || calls != 1 || !slices.Equal(got, []sums{{100, 4950}}) {
			t.Errorf("%s: %v after %d calls, error %v", name, got, calls, err)
		}
	}
}
