package agg_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
	"fletch/test/seed"
)

// visit has a key with a zone, and a field that no fold reads.
type visit struct {
	Day     time.Time
	Unread  string
	Visitor string
	Pages   engine.Optional[[]int32]
}

// visitsOf returns visits on many days. A tenth is on the first day.
func visitsOf(random *rand.Rand, n, days int) []visit {
	zone := time.FixedZone("east", 3600)
	visits := make([]visit, n)
	for i := range visits {
		day := random.IntN(days) * min(i%10, 1)
		visits[i] = visit{Day: time.Date(2000, 1, day, 0, 0, 0, 0, zone), Visitor: fmt.Sprint("visitor ", i)}
		if i%3 > 0 {
			visits[i].Pages = engine.Some([]int32{int32(i)})
		}
	}
	return visits
}

// numbered is a list in a map, so its result shows the order of its values.
type numbered struct {
	Values map[int]string
	Merged bool
}

func (s *numbered) add(value string) {
	if s.Values == nil {
		s.Values = map[int]string{}
	}
	s.Values[len(s.Values)] = value
}

func (s *numbered) merge(other numbered) {
	for _, value := range other.list() {
		s.add(value)
	}
	s.Merged = true
}

func (s *numbered) list() (values []string) {
	for i := range len(s.Values) {
		values = append(values, s.Values[i])
	}
	return values
}

// numberer relies on Add never following Merge, and on Finish always following it.
type numberer[V any] struct{ merges *atomic.Int64 }

func (numberer[V]) Add(s *numbered, value V) {
	if s.Merged {
		panic("Add has followed Merge")
	}
	s.add(fmt.Sprint(value))
}

func (q numberer[V]) Merge(s *numbered, other numbered) {
	q.merges.Add(1)
	s.merge(other)
}

func (numberer[V]) Finish(s numbered) []string {
	if !s.Merged {
		panic("Finish has not followed Merge")
	}
	return s.list()
}

// TestDeferredValues has maps that grow with their values, so most values are added after the shuffle.
func TestDeferredValues(t *testing.T) {
	type report struct {
		Day             time.Time
		Visitors, Pages []string
		Least           string
	}
	const days = 20_000
	visits := visitsOf(seed.Rand(t), 200_000, days)
	reports := map[int64]report{}
	for _, v := range visits {
		r, known := reports[v.Day.Unix()]
		if !known {
			r = report{Day: v.Day, Least: v.Visitor}
		}
		r.Visitors = append(r.Visitors, v.Visitor)
		r.Least = min(r.Least, v.Visitor)
		if v.Pages.Valid {
			r.Pages = append(r.Pages, fmt.Sprint(v.Pages.Value))
		}
		reports[v.Day.Unix()] = r
	}
	for _, memory := range []int64{1 << 30, 64 << 20} {
		var merges, ignored atomic.Int64
		in := engine.FromSlice(engine.NewJob("test"), visits)
		got := collect(t, engine.Summarize(in, func(v *visit, r *report) agg.Columns {
			return agg.Columns{
				agg.Key(&r.Day, &v.Day), agg.Min(&r.Least, &v.Visitor),
				agg.Fold(&r.Visitors, &v.Visitor, numberer[string]{&merges}),
				agg.Fold(&r.Pages, &v.Pages.Value, numberer[[]int32]{&ignored}),
			}
		}), local.Config{MemoryBytes: memory, Partitions: 1})
		if len(got) != len(reports) {
			t.Fatalf("%d days, want %d", len(got), len(reports))
		}
		for _, r := range got {
			if want := reports[r.Day.Unix()]; fmt.Sprint(r) != fmt.Sprint(want) {
				t.Fatalf("with %d MiB: got %.200v, want %.200v", memory>>20, fmt.Sprint(r), fmt.Sprint(want))
			}
		}
		if n := merges.Load(); memory == 1<<30 && n > 4*days { // without deferring, there are about 7 for each day
			t.Errorf("%d accumulators were merged for %d days", n, days)
		}
	}
}

// TestSkippedFieldsAreNotDeferred has values of which a shuffle would lose a part.
func TestSkippedFieldsAreNotDeferred(t *testing.T) {
	type value struct {
		Key    int
		Hidden int `fletch:"-"`
	}
	type result = engine.KV[int, []string]
	values := engine.Map(engine.Range(engine.NewJob("test"), 0, 100_000), func(n int64) value {
		return value{Key: int(n % 20_000), Hidden: 7}
	})
	got := collect(t, engine.Summarize(values, func(v *value, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &v.Key), agg.Fold(&r.Value, v, numberer[value]{new(atomic.Int64)})}
	}), local.Config{})
	for _, r := range got {
		if want := slices.Repeat([]string{fmt.Sprint(value{r.Key, 7})}, 5); !slices.Equal(r.Value, want) {
			t.Fatalf("got %v, want %v", r.Value, want)
		}
	}
}

// TestDeferredReduce has a function that returns the same map for all records.
func TestDeferredReduce(t *testing.T) {
	visits := visitsOf(seed.Rand(t), 100_000, 6000)
	want := map[int64][]string{}
	for _, v := range visits {
		want[v.Day.Unix()] = append(want[v.Day.Unix()], v.Visitor)
	}
	reused := map[int]string{}
	singles := engine.Map(engine.FromSlice(engine.NewJob("test"), visits), func(v visit) engine.KV[time.Time, numbered] {
		reused[0] = v.Visitor
		return engine.Pair(v.Day, numbered{Values: reused})
	})
	joined := engine.Reduce(singles, func(a, b numbered) numbered {
		a.merge(b)
		return a
	})
	got := map[int64][]string{}
	for _, r := range collect(t, joined, local.Config{Parallelism: 1}) {
		if name, _ := r.Key.Zone(); name != "east" {
			t.Fatalf("the key %v has lost its zone", r.Key)
		}
		got[r.Key.Unix()] = r.Value.list()
	}
	if !maps.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the %d lists differ from the %d expected ones", len(got), len(want))
	}
}
