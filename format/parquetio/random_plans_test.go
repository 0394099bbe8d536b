package parquetio

import (
	"cmp"
	"flag"
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/source"
	"fletch/local"
	"fletch/test/seed"
)

var randomPlans = flag.Int("plans", 12, "how many random plans of each kind to run")

// TestRandomPlans compares jobs with plain Go. Their operators let the reader skip rows, and keep views of its pages and dictionaries.
func TestRandomPlans(t *testing.T) {
	random, dir, padded := seed.Rand(t), t.TempDir(), t.TempDir()
	all := drawHits(random, 14_000)
	for to, padding := range map[string]int{dir: 0, padded: 3 * blockBytes} {
		writeHits(t, to+"/0", all[:300], 300, 100)
		writePaddedHits(t, to+"/1", all[300:10_000], 9000, 9000, padding)
		writeHits(t, to+"/2", all[10_000:12_500], 150, 100)
		writeHits(t, to+"/3", all[12_500:], 1500, 700)
	}
	for name, check := range map[string]func(*trial){
		"scan": (*trial).scan, "join": (*trial).join, "top": (*trial).top, "summary": (*trial).summary, "totals": (*trial).totals, "top groups": (*trial).topGroups,
	} {
		for i := range seed.Cases(*randomPlans) {
			t.Run(fmt.Sprint(name, " ", i), func(t *testing.T) {
				r := rand.New(rand.NewPCG(seed.Get(t), uint64(crc32.ChecksumIEEE([]byte(t.Name())))))
				config := local.Config{
					Parallelism: oneOf(r, 1, 2, 7, 64), MemoryBytes: oneOf[int64](r, 64<<20, 256<<20, 4<<30),
					SplitBytes: oneOf[int64](r, 0, 200<<10, 1<<30),
					Partitions: oneOf(r, 0, 1, 5), MaxFailedRecords: oneOf(r, 0, 0, 0, 0, 1), TempDir: t.TempDir(),
				}
				t.Logf("%+v", config)
				p := &trial{T: t, r: r, number: i, config: config, job: engine.NewJob("random"), dir: dir, all: all}
				// topGroups compares the orders of two jobs, which have the same partitions only for a small input.
				if i%3 == 0 && name != "top groups" {
					p.dir = padded
				}
				check(p)
			})
		}
	}
	for name, c := range map[string]struct {
		check  func(*trial)
		number int
	}{"join": {(*trial).join, len(hitKeys)}, "top": {(*trial).top, random.IntN(len(hitOrders))}, "summary": {(*trial).summary, 1}} {
		t.Run(name+" that spills", func(t *testing.T) {
			config := local.Config{Parallelism: 2, MemoryBytes: 64 << 20, Partitions: 1, TempDir: t.TempDir()}
			c.check(&trial{T: t, r: seed.Rand(t), number: c.number, config: config, job: engine.NewJob("spill"), dir: dir, all: all, spills: true})
		})
	}
}

// trial draws and checks one plan.
type trial struct {
	*testing.T
	r      *rand.Rand
	number int
	config local.Config
	job    *engine.Job
	dir    string
	all    []hit
	spills bool // the inputs are padded so that an operator of each job spills
}

// hits is a dataset with the records that it should have.
type hits struct {
	in   engine.Dataset[hit]
	want []hit
}

func resultOf[T any](p *trial, in engine.Dataset[T]) []T {
	p.Helper()
	if p.spills {
		in = spilled(p, in)
	}
	got, err := local.CollectWith(p.Context(), in, p.config)
	if err != nil {
		p.Fatal(err)
	}
	return got
}

// spilled computes a dataset, checks that an operator has spilled for it, and returns a copy.
func spilled[T any](p *trial, in engine.Dataset[T]) engine.Dataset[T] {
	p.Helper()
	path := p.TempDir() + "/out"
	done, err := local.Run(p.Context(), engine.Only(in, engine.Sink[T](newSink(reflect.TypeFor[T](), path, nil))), p.config)
	if err != nil {
		p.Fatal(err)
	}
	for _, s := range done.Stages {
		if s.Metrics.SpilledBytes > s.Metrics.ShuffleBytes+1<<20 { // blocks that go to disk count too, with their headers
			return Read[T](engine.NewJob("copy"), path)
		}
	}
	p.Fatal("no operator has spilled")
	return in
}

func wantSame[T any](p *trial, got, want []T) {
	p.Helper()
	for i := range min(len(got), len(want)) {
		if !reflect.DeepEqual(got[i], want[i]) {
			p.Fatalf("record %d of %d is\n%.500s, want of %d\n%.500s", i, len(got), fmt.Sprint(got[i]), len(want), fmt.Sprint(want[i]))
		}
	}
	if len(got) != len(want) {
		p.Fatalf("%d records, want %d", len(got), len(want))
	}
}

func digests(all []hit) (out [][2]uint64) {
	for _, h := range all {
		out = append(out, [2]uint64{uint64(h.ID), h.digest()})
	}
	return out
}

func those(all []hit, keep func(hit) bool) []hit {
	return slices.DeleteFunc(slices.Clone(all), func(h hit) bool { return !keep(h) })
}

type hitCondition struct {
	option  Option
	matches func(hit) bool
}

func whereIf[V any](column string, of func(hit) engine.Optional[V], test func(V) bool) hitCondition {
	return hitCondition{Where(column, "if", test), func(h hit) bool { return of(h).Valid && test(of(h).Value) }}
}

func (p *trial) condition() hitCondition {
	if p.r.IntN(5) == 0 {
		a, b := p.condition(), p.condition()
		return hitCondition{AnyOf(a.option, b.option), func(h hit) bool { return a.matches(h) || b.matches(h) }}
	}
	x, column := oneOf(p.r, p.all...), oneOf(p.r, "Word", "URL", "Text", "Text")
	text := map[string]func(hit) engine.Optional[string]{
		"Word": func(h hit) engine.Optional[string] { return h.Word }, "Text": func(h hit) engine.Optional[string] { return h.Text },
		"URL": func(h hit) engine.Optional[string] { return engine.Some(h.URL) },
	}[column]
	compares := func(is, with string, test func(a, b string) bool) hitCondition {
		return hitCondition{Where(column, is, with), func(h hit) bool { return text(h).Valid && test(text(h).Value, with) }}
	}
	s := text(x).Value
	n := p.r.IntN(min(len(s), 16) + 1)
	all := []hitCondition{
		compares("contains", s[n/2:n], strings.Contains), compares("contains", s[:n], strings.Contains), compares("suffix", s[len(s)-n:], strings.HasSuffix),
		compares("prefix", s[:n], strings.HasPrefix), compares("=", s, func(a, b string) bool { return a == b }),
		compares("!=", "", func(a, b string) bool { return a != b }), compares("<", s, cmp.Less),
		whereIf(column, text, func(s string) bool { return len(s)%(n+2) > 0 }),
		whereIf("Small", func(h hit) engine.Optional[int8] { return engine.Some(h.Small) }, func(v int8) bool { return v < x.Small }),
		whereIf("Price", func(h hit) engine.Optional[cents] { return h.Price }, func(v cents) bool { return v.Float64() < x.Price.Value.Float64() }),
		whereIf("Single", func(h hit) engine.Optional[float32] { return h.Single }, func(v float32) bool { return v > x.Single.Value }),
		whereIf("Flag", func(h hit) engine.Optional[bool] { return engine.Some(h.Flag) }, func(v bool) bool { return !v }),
		whereIf("At", func(h hit) engine.Optional[time.Time] { return engine.Some(h.At) }, x.At.After),
		{Where("ID", ">=", x.ID), func(h hit) bool { return h.ID >= x.ID }},
		{Where("Day", "between", x.Day-9, x.Day), func(h hit) bool { return h.Day >= x.Day-9 && h.Day <= x.Day }},
		{Where(column, "=", nil, s), func(h hit) bool { return !text(h).Valid || text(h).Value == s }},
	}
	i := p.r.IntN(len(all))
	p.Log("condition", i, column, x.ID, n)
	return all[i]
}

func (p *trial) conditions(all []hit) (options []Option, want []hit) {
	for range p.r.IntN(3) {
		c := p.condition()
		options, all = append(options, c.option), those(all, c.matches)
	}
	return options, all
}

func (p *trial) read(path string, all []hit) hits {
	if p.spills {
		return hits{Read[hit](p.job, path), all}.every(7).padded()
	}
	options, want := p.conditions(all)
	s := hits{Read[hit](p.job, path, options...), want}
	if p.r.IntN(3) == 0 {
		return s.every(oneOf[int64](p.r, 2, 97))
	}
	return s
}

func (s hits) every(n int64) hits {
	keep := func(h hit) bool { return h.ID%n == 0 }
	return hits{engine.Filter(s.in, keep), those(s.want, keep)}
}

// padded makes the texts of all records more than an operator may hold in 64 MiB. The other strings remain views.
func (s hits) padded() hits {
	padding := strings.Repeat(".", 24<<20/len(s.want))
	pad := func(h hit) hit {
		h.Text = engine.Some(h.Text.Value + padding)
		return h
	}
	out := hits{in: engine.Map(s.in, pad)}
	for _, h := range s.want {
		out.want = append(out.want, pad(h))
	}
	return out
}

func (p *trial) scan() {
	s := p.read(p.dir, p.all)
	wantSame(p, digests(resultOf(p, s.in)), digests(s.want))
}

// hitKeys are the keys of joins. A record without one matches nothing.
var hitKeys = []struct {
	on func(l, r *hit) engine.Match
	of func(hit) (key any, ok bool)
}{
	{func(l, r *hit) engine.Match { return engine.Equal(&l.Key.Value, &r.Key.Value) }, func(h hit) (any, bool) { return h.Key, h.Key.Valid }},
	{func(l, r *hit) engine.Match { return engine.Equal(&l.Key, &r.Key) }, func(h hit) (any, bool) { return h.Key, true }},
	{func(l, r *hit) engine.Match { return engine.Equal(&l.URL, &r.URL) }, func(h hit) (any, bool) { return h.URL, true }},
	{func(l, r *hit) engine.Match { return engine.Equal(&l.Text.Value, &r.Text.Value) }, func(h hit) (any, bool) { return h.Text, h.Text.Valid }},
	{func(l, r *hit) engine.Match { return engine.Equal(&l.Text, &r.Text).And(engine.Equal(&l.URL, &r.URL)) }, func(h hit) (any, bool) { return [2]any{h.Text, h.URL}, true }},
	{func(l, r *hit) engine.Match {
		return engine.Equal(&l.Word, &r.Word).And(engine.Equal(&l.Small, &r.Small))
	}, func(h hit) (any, bool) { return [2]any{h.Word, h.Small}, true }},
}

// join checks each kind of join. A missing side is the zero value.
func (p *trial) join() {
	l, r := p.read(p.dir, p.all), p.read(p.dir+"/0", p.all[:300])
	if p.spills {
		r = l
	} else if p.r.IntN(2) == 0 {
		r = p.read(p.dir, p.all).every(31)
	}
	if p.r.IntN(3) == 0 {
		l, r = r, l
	}
	key := hitKeys[p.number%len(hitKeys)]
	on, residual := key.on, func(_, _ hit) bool { return true }
	if test := func(a float32, b int8) bool { return a < float32(b) }; p.number/len(hitKeys)%2 == 1 {
		on = func(l, r *hit) engine.Match { return key.on(l, r).And(engine.If(&r.Single.Value, &l.Small, test)) }
		residual = func(l, r hit) bool { return r.Single.Valid && test(r.Single.Value, l.Small) }
	}
	both := func(l, r hit) uint64 { return 3*l.digest() + r.digest() }
	alone := func(l hit) uint64 { return both(l, hit{}) }
	byKey, matched := map[any][]hit{}, map[int64]bool{}
	for _, h := range r.want {
		if k, ok := key.of(h); ok {
			byKey[k] = append(byKey[k], h)
		}
	}
	var inner, semi, anti, right []uint64
	for _, h := range l.want {
		k, _ := key.of(h)
		found := those(byKey[k], func(o hit) bool { return residual(h, o) })
		for _, o := range found {
			inner, matched[o.ID] = append(inner, both(h, o)), true
		}
		if len(found) > 0 {
			semi = append(semi, alone(h))
		} else {
			anti = append(anti, alone(h))
		}
	}
	for _, h := range those(r.want, func(h hit) bool { return !matched[h.ID] }) {
		right = append(right, both(hit{}, h))
	}
	check := func(in engine.Dataset[uint64], want ...[]uint64) {
		p.Helper()
		wantSame(p, slices.Sorted(slices.Values(resultOf(p, in))), slices.Sorted(slices.Values(slices.Concat(want...))))
	}
	check(engine.JoinOn(l.in, r.in, on, both), inner)
	check(engine.Map(engine.SemiJoinOn(l.in, r.in, on), alone), semi)
	check(engine.Map(engine.AntiJoinOn(l.in, r.in, on), alone), anti)
	check(engine.LeftJoinOn(l.in, r.in, on, func(l hit, r engine.Optional[hit]) uint64 { return both(l, r.Value) }), inner, anti)
	check(engine.FullJoinOn(l.in, r.in, on, func(l, r engine.Optional[hit]) uint64 { return both(l.Value, r.Value) }), inner, anti, right)
}

type hitOrder struct {
	order   engine.Order[hit]
	compare func(a, b *hit) int
}

func bothWays[K any](key func(hit) K, compare func(a, b K) int) [2]hitOrder {
	return [2]hitOrder{
		{engine.Asc(key), func(a, b *hit) int { return compare(key(*a), key(*b)) }}, {engine.Desc(key), func(a, b *hit) int { return compare(key(*b), key(*a)) }},
	}
}

func nullsFirst[V any](compare func(a, b V) int) func(a, b engine.Optional[V]) int {
	return func(a, b engine.Optional[V]) int { return cmp.Or(one(a.Valid)-one(b.Valid), compare(a.Value, b.Value)) }
}

var hitOrders = [][2]hitOrder{
	bothWays(func(h hit) engine.Optional[int64] { return h.Key }, nullsFirst(cmp.Compare[int64])),
	bothWays(func(h hit) int64 { return h.Key.Value }, cmp.Compare),
	bothWays(func(h hit) int8 { return h.Small }, cmp.Compare),
	bothWays(func(h hit) uint64 { return h.Size }, cmp.Compare),
	bothWays(func(h hit) float64 { return h.Ratio }, func(a, b float64) int { return cmp.Or(one(math.IsNaN(a))-one(math.IsNaN(b)), cmp.Compare(a, b)) }),
	bothWays(func(h hit) engine.Optional[float32] { return h.Single }, nullsFirst(cmp.Compare[float32])),
	bothWays(func(h hit) engine.Optional[cents] { return h.Price }, nullsFirst(cents.Cmp)),
	bothWays(func(h hit) engine.Date { return h.Day }, cmp.Compare),
	bothWays(func(h hit) time.Time { return h.At }, time.Time.Compare),
	bothWays(func(h hit) string { return h.URL }, cmp.Compare),
	bothWays(func(h hit) engine.Optional[string] { return h.Text }, nullsFirst(strings.Compare)),
	bothWays(func(h hit) int64 { return h.ID % 7000 }, cmp.Compare),
}

func (p *trial) top() {
	for _, first := range hitOrders[p.number%len(hitOrders)] {
		s, n, skip := p.read(p.dir, p.all), oneOf(p.r, 1, 10, 10, 150, 1500), oneOf(p.r, 0, 0, 7, 300)
		if p.spills {
			n, skip = 10, len(s.want)-100
		}
		second := oneOf(p.r, first, oneOf(p.r, hitOrders...)[0])
		order := ascending(make([]uint32, len(s.want)))
		slices.SortFunc(order, func(i, k uint32) int {
			return cmp.Or(first.compare(&s.want[i], &s.want[k]), second.compare(&s.want[i], &s.want[k]), cmp.Compare(i, k))
		})
		var want []hit
		for _, i := range order[min(skip, len(order)):min(skip+n, len(order))] {
			want = append(want, s.want[i])
		}
		wantSame(p, digests(resultOf(p, engine.Skip(engine.TopN(s.in, skip+n, first.order, second.order), skip))), digests(want))
	}
}

// subtotal has aggregates that are folded from those of a finer grouping set. Those of breakdown are not.
type (
	subtotal struct {
		Word                 engine.Optional[string]
		URL                  engine.Optional[string]
		Level, Hits, Flagged int64
		Sum                  engine.Optional[int64]
		Last                 string
	}
	breakdown struct {
		Total subtotal
		Texts int64
		Best  []int64
	}
)

func (p *trial) summary() {
	s, kind, n := p.read(p.dir, p.all), p.number%3, 1+p.r.IntN(4)
	flagged := func(h hit) bool { return h.Flag }
	columns := func(h *hit, r *subtotal) agg.Columns {
		word, url := agg.Key(&r.Word, &h.Word), agg.Key(&r.URL.Value, &h.URL)
		return append([]agg.Columns{{agg.Rollup(word, url)}, {agg.Rollup(word), agg.Rollup(url)}, {agg.GroupingSets(agg.Columns{word}, agg.Columns{url})}}[kind],
			agg.Grouping(&r.Level), agg.Count(&r.Hits), agg.Max(&r.Last, &h.Text.Value),
			agg.If(h, flagged, agg.Count(&r.Flagged), agg.If(&h.Single.Value, func(v float32) bool { return v < 50 }, agg.Sum(&r.Sum.Value, &h.Key.Value))))
	}
	groups := map[subtotal][]*hit{}
	if kind < 2 {
		groups[subtotal{Level: 3}] = nil
	}
	for _, level := range [][]int64{{0, 1, 3}, {0, 1, 2, 3}, {1, 2}}[kind] {
		for i, h := range s.want {
			k := [...]subtotal{{Word: h.Word, URL: engine.Some(h.URL)}, {Word: h.Word, Level: 1}, {URL: engine.Some(h.URL), Level: 2}, {Level: 3}}[level]
			groups[k] = append(groups[k], &s.want[i])
		}
	}
	var totals []subtotal
	var all []breakdown
	for k, group := range groups {
		b := breakdownOf(k, group, n)
		totals, all = append(totals, b.Total), append(all, b)
	}
	if p.number%2 == 0 {
		wantSame(p, sortedTexts(resultOf(p, engine.Summarize(s.in, columns))), sortedTexts(totals))
		return
	}
	wantSame(p, sortedTexts(resultOf(p, engine.Summarize(s.in, func(h *hit, r *breakdown) agg.Columns {
		return append(columns(h, &r.Total), agg.If(h, flagged, agg.CountDistinct(&r.Texts, &h.Text.Value)), agg.WithTies(agg.Top(&r.Best, &h.ID, &h.Small, n)))
	}))), sortedTexts(all))
}

func breakdownOf(r subtotal, group []*hit, n int) breakdown {
	var best []int64
	texts := map[string]bool{}
	slices.SortFunc(group, func(a, b *hit) int { return cmp.Or(cmp.Compare(b.Small, a.Small), cmp.Compare(a.ID, b.ID)) })
	for i, h := range group {
		r.Hits, r.Flagged, r.Last = r.Hits+1, r.Flagged+int64(one(h.Flag)), max(r.Last, h.Text.Value)
		if h.Flag && h.Single.Valid && h.Single.Value < 50 && h.Key.Valid {
			r.Sum = engine.Some(r.Sum.Value + h.Key.Value)
		}
		if h.Flag && h.Text.Valid {
			texts[h.Text.Value] = true
		}
		if i < n || h.Small == group[n-1].Small {
			best = append(best, h.ID)
		}
	}
	return breakdown{r, int64(len(texts)), best}
}

func sortedTexts[T any](all []T) (texts []string) {
	for _, v := range all {
		texts = append(texts, fmt.Sprint(v))
	}
	slices.Sort(texts)
	return texts
}

// totals has the aggregates that statistics can answer.
func (p *trial) totals() {
	type total struct {
		Hits int64
		Key  engine.Optional[int64]
		Size uint64
		At   time.Time
	}
	options, all := p.conditions(p.all)
	want := total{Hits: int64(len(all))}
	for _, h := range all {
		if want.Size = max(want.Size, h.Size); h.At.After(want.At) {
			want.At = h.At
		}
		if h.Key.Valid && (!want.Key.Valid || h.Key.Value < want.Key.Value) {
			want.Key = h.Key
		}
	}
	wantSame(p, resultOf(p, engine.Summarize(Read[total](p.job, p.dir, append(options, source.Column("Hits", "ID"))...), func(h, r *total) agg.Columns {
		return agg.Columns{agg.Count(&r.Hits), agg.Min(&r.Key.Value, &h.Key.Value), agg.Max(&r.Size, &h.Size), agg.Max(&r.At, &h.At)}
	})), []total{want})
	wantSame(p, resultOf(p, countOf(Read[struct{}](p.job, p.dir, options...))), []int64{want.Hits})
}

func countOf[T any](in engine.Dataset[T]) engine.Dataset[int64] {
	return engine.Summarize(in, func(_ *T, n *int64) agg.Columns { return agg.Columns{agg.Count(n)} })
}

// topGroups has a TopN after an aggregation. Of tied groups it must take those that come first without it.
func (p *trial) topGroups() {
	type counted = engine.KV[string, int64]
	s, n, want := p.read(p.dir, p.all), oneOf(p.r, 1, 10, 40), map[string]int64{}
	key := oneOf(p.r, func(h hit) string { return h.URL }, func(h hit) string { return h.URL[:len(h.URL)/int(1+h.ID%2)] }, func(h hit) string { return h.Text.Value })
	counts := engine.Summarize(engine.Map(s.in, key), func(s *string, r *counted) agg.Columns { return agg.Columns{agg.Key(&r.Key, s), agg.Count(&r.Value)} },
		[]engine.Option{engine.Unordered()}[:p.number%2]...)
	for _, h := range s.want {
		want[key(h)]++
	}
	all, got := resultOf(p, counts), map[string]int64{}
	for _, c := range all {
		got[c.Key] = c.Value
	}
	if len(all) != len(want) || !maps.Equal(got, want) {
		p.Fatalf("the %d groups differ from the %d wanted ones", len(all), len(want))
	}
	n = min(n, len(all))
	slices.SortStableFunc(all, func(a, b counted) int { return cmp.Compare(a.Value, b.Value) })
	wantSame(p, resultOf(p, engine.TopN(counts, n, engine.Asc(func(c counted) int64 { return c.Value }))), all[:n])
	slices.SortFunc(all, func(a, b counted) int { return cmp.Compare(b.Key, a.Key) })
	wantSame(p, resultOf(p, engine.TopN(counts, n, engine.Desc(func(c counted) string { return c.Key }))), all[:n])
}
