package local_test

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"fletch/engine"
	"fletch/local"
	"fletch/test/seed"
)

// sample is a value with fields to sort by, and a payload that decides how operators hold it.
type sample[P any] struct {
	ID      int
	Trace   int // depends on the sample's place in each of its groups so far
	Level   int16
	Score   float64
	At      time.Time
	Path    string
	Payload P
}

// sampleOrder is a criterion with its naive form.
type sampleOrder[P any] struct {
	name    string
	order   engine.Order[sample[P]]
	compare func(a, b *sample[P]) int
}

func eitherWay[P, K any](r *rand.Rand, name string, key func(sample[P]) K, compare func(a, b K) int) sampleOrder[P] {
	order, sign := engine.Asc(key), 1
	if r.IntN(2) == 0 {
		name, order, sign = "-"+name, engine.Desc(key), -1
	}
	return sampleOrder[P]{name, order, func(a, b *sample[P]) int { return sign * compare(key(*a), key(*b)) }}
}

// groupPlan is a random chain of operators, with the result of a naive computation in one partition.
type groupPlan[K cmp.Ordered, P any] struct {
	groupShape[K, P]
	rand    *rand.Rand
	job     *engine.Job
	keys    []K // by sample.ID
	in      engine.Dataset[sample[P]]
	want    []*sample[P]
	grouped bool // the order of different keys depends on the partitions
	path    []string
}

// source draws n samples.
func (p *groupPlan[K, P]) source(n int) (engine.Dataset[sample[P]], []*sample[P]) {
	r := p.rand
	spread, arrival, tied := r.IntN(4), r.IntN(4), []int{1, 1, 50}[r.IntN(3)]
	p.path = append(p.path, fmt.Sprintf("%d samples (%s, %s, %d tied)", n,
		[]string{"unique keys", "few keys", "small groups", "a hot key"}[spread],
		[]string{"sorted", "reversed", "two runs", "random"}[arrival], tied))
	samples, pointers := make([]sample[P], n), make([]*sample[P], n)
	for i := range samples {
		id, rank := len(p.keys), []int{i, n - i, 2 * i % n, r.IntN(n)}[arrival]/tied
		p.keys = append(p.keys, p.key([]int{i, r.IntN(5), r.IntN(n/20 + 1), i * (r.IntN(5) / 4)}[spread]))
		samples[i], pointers[i] = sample[P]{
			ID:      id,
			Level:   int16(rank*7/n - 3),
			Score:   float64(rank-20) / 4,
			At:      time.UnixMilli(int64(rank - 1500)).UTC(),
			Path:    "https://example.com/a/long/prefix/" + strconv.Itoa(1e6+rank),
			Payload: p.payload(id),
		}, &samples[i]
	}
	return engine.FromSlice(p.job, slices.Clone(samples)), pointers
}

// sortWanted draws one to three criteria, and sorts the expected samples by them.
func (p *groupPlan[K, P]) sortWanted(operator string) (orders []engine.Order[sample[P]]) {
	r := p.rand
	all := []sampleOrder[P]{
		eitherWay(r, "Level", func(s sample[P]) int16 { return s.Level }, cmp.Compare),
		eitherWay(r, "Score", func(s sample[P]) float64 { return s.Score }, cmp.Compare),
		eitherWay(r, "At", func(s sample[P]) time.Time { return s.At }, time.Time.Compare),
		eitherWay(r, "Path", func(s sample[P]) string { return s.Path }, cmp.Compare),
		eitherWay(r, "ID%11", func(s sample[P]) int16 { return int16(s.ID % 11) }, cmp.Compare),
		eitherWay(r, "Path[ID%40:]", func(s sample[P]) string { return s.Path[s.ID%40:] }, cmp.Compare),
	}
	drawn := r.Perm(len(all))[:1+r.IntN(3)]
	for _, i := range drawn {
		orders, operator = append(orders, all[i].order), operator+" "+all[i].name
	}
	p.path = append(p.path, operator)
	slices.SortStableFunc(p.want, func(a, b *sample[P]) int {
		for _, i := range drawn {
			if c := all[i].compare(a, b); c != 0 {
				return c
			}
		}
		return 0
	})
	return orders
}

func (p *groupPlan[K, P]) keyed(in engine.Dataset[sample[P]]) engine.Dataset[engine.KV[K, sample[P]]] {
	return engine.KeyBy(in, func(s sample[P]) K { return p.keys[s.ID] })
}

// tracer draws the function of a grouping. It marks each sample with its key and place, and may stop early.
func (p *groupPlan[K, P]) tracer() func(K, iter.Seq[sample[P]]) iter.Seq[sample[P]] {
	stopEvery := []int{math.MaxInt, math.MaxInt, 701, 7}[p.rand.IntN(4)]
	return func(key K, values iter.Seq[sample[P]]) iter.Seq[sample[P]] {
		return func(yield func(sample[P]) bool) {
			place := len(fmt.Sprint(key)) // tells -0 from 0
			for s := range values {
				place++
				if s.Trace = s.Trace*31 + place; !yield(s) || (s.ID+1)%stopEvery == 0 {
					return
				}
			}
		}
	}
}

// groupWanted calls f with each key's samples in each input. Unless they are sorted, f gets 0 in place of -0.
func (p *groupPlan[K, P]) groupWanted(
	f func(K, iter.Seq[sample[P]]) iter.Seq[sample[P]], sorted bool, inputs ...[]*sample[P],
) {
	p.want, p.grouped = nil, true
	groups := map[K][2][]sample[P]{}
	for side, input := range inputs {
		for _, s := range input {
			sides := groups[p.keys[s.ID]]
			sides[side] = append(sides[side], *s)
			groups[p.keys[s.ID]] = sides
		}
	}
	var zero K
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		if sorted {
			key = p.keys[groups[key][0][0].ID]
		} else if key == zero {
			key = zero
		}
		for _, side := range groups[key] {
			for s := range f(key, slices.Values(side)) {
				p.want = append(p.want, &s)
			}
		}
	}
}

func (p *groupPlan[K, P]) sortBy() { p.in = engine.SortBy(p.in, p.sortWanted("SortBy")...) }

func (p *groupPlan[K, P]) groupByKey() {
	f := p.tracer()
	p.in, p.path = engine.GroupByKey(p.keyed(p.in), f), append(p.path, "GroupByKey")
	p.groupWanted(f, false, p.want)
}

func (p *groupPlan[K, P]) groupSorted() {
	f := p.tracer()
	p.in = engine.GroupSorted(p.keyed(p.in), f, p.sortWanted("GroupSorted")...)
	p.groupWanted(f, true, p.want)
}

func (p *groupPlan[K, P]) groupSortedTwice() {
	p.groupSorted()
	p.groupSorted()
}

func (p *groupPlan[K, P]) coGroup() {
	p.path = append(p.path, "CoGroup")
	f := p.tracer()
	other, want := p.source(len(p.want) / 2)
	p.in = engine.CoGroup(p.keyed(p.in), p.keyed(other), func(key K, l, r iter.Seq[sample[P]]) iter.Seq[sample[P]] {
		return slices.Values(slices.AppendSeq(slices.Collect(f(key, l)), f(key, r)))
	})
	p.groupWanted(f, false, p.want, want)
}

// sampleDigest is what is compared of a sample.
type sampleDigest struct {
	ID, Trace int
	Intact    bool // the payload
}

// check runs the plan with little memory and one slot, and with much memory and 64 slots.
func (p *groupPlan[K, P]) check(t *testing.T, partitions int) {
	digests := engine.Map(p.in, func(s sample[P]) sampleDigest {
		return sampleDigest{s.ID, s.Trace, p.equal(s.Payload, p.payload(s.ID))}
	})
	collect := func(slots int, memoryBytes int64) []sampleDigest {
		config := local.Config{Partitions: partitions, Parallelism: slots, MemoryBytes: memoryBytes}
		got, err := local.CollectWith(t.Context(), digests, config)
		if err != nil {
			t.Fatalf("%q with %+v: %v", p.path, config, err)
		}
		return got
	}
	got := collect(1, 64<<20)
	if !slices.Equal(got, collect(64, 8<<30)) {
		t.Errorf("%q in %d partitions: the result depends on the memory or the slots", p.path, partitions)
	}
	var want []sampleDigest
	for _, s := range p.want {
		want = append(want, sampleDigest{s.ID, s.Trace, true})
	}
	if p.grouped && partitions != 1 {
		byKey := func(a, b sampleDigest) int { return cmp.Compare(p.keys[a.ID], p.keys[b.ID]) }
		slices.SortStableFunc(got, byKey)
		slices.SortStableFunc(want, byKey)
	}
	if !slices.Equal(got, want) {
		t.Errorf("%q in %d partitions: %d records differ from the %d expected", p.path, partitions, len(got), len(want))
	}
}

// groupShape makes keys and payloads from numbers.
type groupShape[K cmp.Ordered, P any] struct {
	key       func(n int) K
	payload   func(id int) P
	equal     func(a, b P) bool
	spillRows int // more than a job with the least memory can hold
}

// run checks a random plan. A large one spills.
func (s groupShape[K, P]) run(t *testing.T, r *rand.Rand, large bool) {
	rows, operators, partitions := 1+r.IntN(2000), 1+r.IntN(3), []int{0, 1, 5}[r.IntN(3)]
	if large {
		rows, operators, partitions = s.spillRows, 1, 1
	}
	p := &groupPlan[K, P]{groupShape: s, rand: r, job: engine.NewJob("groups")}
	p.in, p.want = p.source(rows)
	choices := []func(){p.sortBy, p.groupByKey, p.groupSorted, p.groupSortedTwice, p.coGroup}
	for range operators {
		choices[r.IntN(len(choices))]()
	}
	p.check(t, partitions)
}

// TestRandomGroups compares random chains of groupings and sorts with a naive computation. Each job is a small plan for
// each shape of records, twice, and a large plan for one of them.
func TestRandomGroups(t *testing.T) {
	first := seed.Get(t)
	for seed := first; seed < first+uint64(*randomJobs); seed++ {
		t.Run(fmt.Sprintf("FLETCH_TEST_SEED=%d", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 2))
			for _, run := range slices.Repeat(groupShapes, 2) {
				run(t, r, false)
			}
			groupShapes[seed%uint64(len(groupShapes))](t, r, true)
		})
	}
}
