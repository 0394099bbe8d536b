package local_test

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
)

// basket is a record with each kind of memory that a function can change.
type basket struct {
	ID    int64
	Items []int64
	Tags  map[string]int64
	Note  *string
}

type baskets = engine.Dataset[basket]

const basketCount = 600 // more than two vectors

// fill makes b the basket with a number, and uses its memory again.
func (b *basket) fill(id int64) {
	if b.Note == nil {
		b.Tags, b.Note = map[string]int64{}, new(string)
	}
	clear(b.Tags)
	b.ID, b.Items = id, append(b.Items[:0], id, id%7, 3)
	b.Tags[fmt.Sprint("tag", id%5)] = id
	*b.Note = fmt.Sprint("note", id)
}

func newBasket(id int64) (b basket) {
	b.fill(id)
	return b
}

func (b basket) String() string { return fmt.Sprint(b.ID, b.Items, b.Tags, *b.Note) }

func (b basket) copy() basket {
	return basket{b.ID, slices.Clone(b.Items), maps.Clone(b.Tags), new(*b.Note)}
}

// A basketReader describes the baskets that it gets. Each of its functions passes its argument to see.
type basketReader func(in baskets, see func(basket) string) engine.Dataset[string]

// seeAndSpoil describes a basket, and then changes all that it points to.
func seeAndSpoil(b basket) string {
	seen := b.String()
	b.Items[0]--
	b.Tags["spoiled"]++
	*b.Note += "!"
	return seen
}

func idOf(b basket) string { return fmt.Sprint(b.ID) }

func seeCopy(b basket) string { return seeAndSpoil(b.copy()) }

// seeing is an aggregator that sees its values.
type seeing struct{ see func(basket) string }

func (s seeing) Add(acc *[]string, b basket)     { *acc = append(*acc, s.see(b)) }
func (seeing) Merge(acc *[]string, all []string) { *acc = append(*acc, all...) }
func (seeing) Finish(acc []string) string        { return strings.Join(acc, ";") }

// keeping is an aggregator that keeps its values.
type keeping struct{ see func(basket) string }

func (keeping) Add(acc *[]basket, b basket)       { *acc = append(*acc, b) }
func (keeping) Merge(acc *[]basket, all []basket) { *acc = append(*acc, all...) }
func (k keeping) Finish(acc []basket) (seen string) {
	for _, b := range acc {
		seen += k.see(b)
	}
	return seen
}

func byLastDigit(in baskets) engine.Dataset[engine.KV[int64, basket]] {
	return engine.KeyBy(in, func(b basket) int64 { return b.ID % 10 })
}

// threeOfEach has each basket's ID three times, and is so much smaller than the baskets that joins hold it.
func threeOfEach(job *engine.Job) engine.Dataset[int64] {
	return engine.FlatMap(engine.Range(job, 0, 3), func(int64) iter.Seq[int64] {
		return func(yield func(int64) bool) {
			for id := int64(0); id < basketCount && yield(id); id++ {
			}
		}
	})
}

func sameID(b *basket, id *int64) engine.Match { return engine.Equal(&b.ID, id) }

var basketReaders = map[string]basketReader{
	"Map": engine.Map[basket, string],
	"Filter": func(in baskets, see func(basket) string) engine.Dataset[string] {
		return engine.Map(engine.Filter(in, func(b basket) bool { return see(b) != "" }), idOf)
	},
	"KeyBy": func(in baskets, see func(basket) string) engine.Dataset[string] {
		return engine.Keys(engine.KeyBy(in, see))
	},
	"FlatMap of one record twice": func(in baskets, see func(basket) string) engine.Dataset[string] {
		return engine.Map(engine.FlatMap(in, func(b basket) iter.Seq[basket] { return slices.Values([]basket{b, b}) }), see)
	},
	"Process2 of one record to both": func(in baskets, see func(basket) string) engine.Dataset[string] {
		a, b := engine.Process2(in, func(_ *engine.Task, b basket, first, second func(basket)) error {
			first(b)
			second(b)
			return nil
		})
		return engine.Union(engine.Map(a, see), engine.Map(b, see))
	},
	"Union with itself": func(in baskets, see func(basket) string) engine.Dataset[string] {
		return engine.Map(engine.Union(in, in), see)
	},
	"MapBatches": func(in baskets, see func(basket) string) engine.Dataset[string] {
		return engine.Map(engine.MapBatches[basket, basket](in, func(_ *engine.Task, rec arrow.Record) (arrow.Record, error) {
			rec.Retain()
			return rec, nil
		}), see)
	},
	"Repartition": func(in baskets, see func(basket) string) engine.Dataset[string] {
		return engine.Map(engine.Repartition(in, 3), see)
	},
	"SortBy": func(in baskets, see func(basket) string) engine.Dataset[string] {
		return engine.Map(engine.SortBy(in, engine.Desc(see)), see)
	},
	"TopN": func(in baskets, see func(basket) string) engine.Dataset[string] {
		return engine.Map(engine.TopN(in, 50, engine.Asc(see)), see)
	},
	"GroupSorted": func(in baskets, see func(basket) string) engine.Dataset[string] {
		twice := func(_ int64, all iter.Seq[basket]) iter.Seq[basket] {
			return slices.Values(slices.Repeat(slices.Collect(all), 2))
		}
		return engine.Map(engine.GroupSorted(byLastDigit(in), twice, engine.Asc(see)), see)
	},
	"Distinct": func(in baskets, see func(basket) string) engine.Dataset[string] {
		return engine.Map(engine.Distinct(in), see)
	},
	"DistinctBy": func(in baskets, see func(basket) string) engine.Dataset[string] {
		return engine.Map(engine.DistinctBy(in, func(b basket) int64 { return b.ID / 2 }), see)
	},
	"Reduce": func(in baskets, see func(basket) string) engine.Dataset[string] {
		first := func(a, b basket) basket {
			see(b)
			return a
		}
		return engine.Map(engine.Values(engine.Reduce(byLastDigit(in), first)), see)
	},
	"Summarize": func(in baskets, see func(basket) string) engine.Dataset[string] {
		type summary struct {
			Items          []int64
			Seen, Kept, If string
			First          basket
		}
		all := engine.Summarize(in, func(b *basket, s *summary) agg.Columns {
			return agg.Columns{
				agg.Key(&s.Items, &b.Items), agg.MinBy(&s.First, b, &b.ID),
				agg.Fold(&s.Kept, b, keeping{see}), agg.Fold(&s.Seen, b, seeing{see}),
				agg.If(b, func(b basket) bool { return see(b) != "" }, agg.Fold(&s.If, b, seeing{see})),
			}
		})
		return engine.Map(all, func(s summary) string { return fmt.Sprint(s.Items, s.Seen, s.Kept, s.If, see(s.First)) })
	},
	"pairs of JoinOn": func(in baskets, see func(basket) string) engine.Dataset[string] {
		return engine.JoinOn(in, threeOfEach(in.Job()), sameID, func(b basket, _ int64) string { return see(b) })
	},
	"If of JoinOn": func(in baskets, see func(basket) string) engine.Dataset[string] {
		on := func(b *basket, id *int64) engine.Match {
			return sameID(b, id).And(engine.If(b, id, func(b basket, _ int64) bool { return see(b) != "" }))
		}
		return engine.JoinOn(in, threeOfEach(in.Job()), on, func(b basket, _ int64) string { return see(b) })
	},
	"pairs of JoinAll": func(in baskets, see func(basket) string) engine.Dataset[string] {
		type pair struct {
			Basket basket
			ID     int64
		}
		pairs := engine.JoinAll(func(p *pair) []engine.Input {
			return []engine.Input{engine.In(&p.Basket, in), engine.In(&p.ID, threeOfEach(in.Job()), sameID(&p.Basket, &p.ID))}
		})
		return engine.Map(pairs, func(p pair) string { return see(p.Basket) })
	},
	"results that point into a side input": func(in baskets, see func(basket) string) engine.Dataset[string] {
		one := engine.FromSlice(in.Job(), []basket{newBasket(1)})
		kept := engine.FilterWith(in, one, func(b, _ basket) bool { return see(b) != "" })
		return engine.Union(engine.Map(kept, idOf), engine.Map(engine.MapWith(in, one, func(_, one basket) basket { return one }), see))
	},
	"Call": func(in baskets, see func(basket) string) engine.Dataset[string] {
		refuse := func(_ context.Context, b basket) (int64, error) { return 0, engine.Final(fmt.Errorf("%s", see(b))) }
		_, failed := engine.Call(in, refuse, engine.CallOptions[basket]{MaxFailed: 1})
		return engine.Map(failed, func(f engine.Failure[basket]) string { return f.Error + see(f.Request) })
	},
}

// basketSources make the same baskets, in memory that is shared in different ways.
var basketSources = map[string]func(job *engine.Job) baskets{
	"decoded": func(job *engine.Job) baskets {
		all := make([]basket, basketCount)
		for i := range all {
			all[i] = newBasket(int64(i))
		}
		in := engine.FromSlice(job, all)
		for i := range all {
			all[i].fill(-1)
		}
		return in
	},
	"emitted from one buffer": func(job *engine.Job) baskets {
		return engine.Process(engine.Range(job, 0, basketCount/10), func(_ *engine.Task, ten int64, emit func(basket)) error {
			var b basket
			for id := range int64(10) {
				b.fill(10*ten + id)
				emit(b)
			}
			b.fill(-1)
			return nil
		})
	},
	"returned from one buffer": func(job *engine.Job) baskets {
		var b basket // one task reads so few records
		return engine.Map(engine.Range(job, 0, basketCount), func(id int64) basket {
			b.fill(id)
			return b
		})
	},
}

// TestFunctionsOwnTheirRecords compares functions that reuse and change memory with functions that share none.
func TestFunctionsOwnTheirRecords(t *testing.T) {
	collect := func(t *testing.T, in baskets, read basketReader, see func(basket) string, partitions int) []string {
		t.Helper()
		before, seen, after := engine.Map(in, see), read(in, see), engine.Map(in, see)
		var got []string
		for _, d := range []engine.Dataset[string]{seen, engine.Union(before, seen, after)} {
			all, err := local.CollectWith(t.Context(), d, local.Config{Partitions: partitions, Parallelism: 1})
			if err != nil || len(all) == 0 {
				t.Fatalf("%d records: %v", len(all), err)
			}
			got = append(got, slices.Sorted(slices.Values(all))...)
		}
		return got
	}
	for name, read := range basketReaders {
		t.Run(name, func(t *testing.T) {
			fresh := engine.Map(engine.Range(engine.NewJob("fresh"), 0, basketCount), newBasket)
			want := collect(t, fresh, read, seeCopy, 0)
			for source, open := range basketSources {
				for _, partitions := range []int{0, 2} { // with a number of partitions, joins shuffle both inputs
					if got := collect(t, open(engine.NewJob("shared")), read, seeAndSpoil, partitions); !slices.Equal(got, want) {
						t.Errorf("%s, %d partitions: %s", source, partitions, firstDifference(got, want))
					}
				}
			}
		})
	}
}

func firstDifference(got, want []string) string {
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			return fmt.Sprintf("record %d is %q, want %q", i, got[i], want[i])
		}
	}
	return fmt.Sprintf("%d records, want %d", len(got), len(want))
}

func TestKeysHaveNoSpareCapacity(t *testing.T) {
	type key struct {
		Numbers []int64
		Bytes   []byte
		Any     any
	}
	pair := engine.Pair(key{[]int64{1, 2, 3}, []byte("abc"), []any{"a", "b", "c"}}, 0)
	in := engine.FromSlice(engine.NewJob("keys"), []engine.KV[key, int]{pair})
	got, err := local.Collect(t.Context(), engine.GroupByKey(in, func(k key, _ iter.Seq[int]) iter.Seq[int] {
		return slices.Values([]int{cap(k.Numbers), cap(k.Bytes), cap(k.Any.([]any))})
	}))
	if err != nil || !slices.Equal(got, []int{3, 3, 3}) {
		t.Errorf("the capacities are %v: %v", got, err)
	}
}

// TestQuarantineOfChangedRecord has a function that fails after it has changed the record, by which that is identified.
func TestQuarantineOfChangedRecord(t *testing.T) {
	in := engine.Map(basketSources["decoded"](engine.NewJob("spoiled")), func(b basket) int64 {
		seeAndSpoil(b)
		unless(b.ID == 7, 0)
		return b.ID
	})
	got, err := local.CollectWith(t.Context(), in, local.Config{MaxFailedRecords: 1})
	if err != nil || len(got) != basketCount-1 || slices.Contains(got, 7) {
		t.Errorf("%d records: %v", len(got), err)
	}
}

// letters has another encoding each time.
type letters map[byte]bool

func (l letters) MarshalBinary() ([]byte, error) { return slices.Collect(maps.Keys(l)), nil }

func (l *letters) UnmarshalBinary(data []byte) error {
	*l = letters{}
	for _, c := range data {
		(*l)[c] = true
	}
	return nil
}

// TestSideInputsBeyondTheirEncoding has changes that no encoding shows, and an encoding that changes by itself.
func TestSideInputsBeyondTheirEncoding(t *testing.T) {
	type rule struct {
		At      time.Time
		Letters letters
		Seen    bool `fletch:"-"`
	}
	for name, change := range map[string]func(*rule){
		"nothing": func(*rule) {},
		"zone":    func(r *rule) { r.At = r.At.In(time.FixedZone("east", 3600)) },
		"skipped": func(r *rule) { r.Seen = true },
	} {
		job := engine.NewJob("side")
		set := letters{1: true, 2: true, 3: true, 4: true, 5: true, 6: true, 7: true, 8: true}
		small := engine.FromSlice(job, []rule{{At: time.Unix(1, 0).UTC(), Letters: set}})
		_, err := local.Collect(t.Context(), engine.Broadcast(engine.Range(job, 0, 1000), small,
			func(n int64, small []rule) iter.Seq[int64] {
				change(&small[0])
				return slices.Values([]int64{n})
			}))
		if failed := strings.Contains(fmt.Sprint(err), "change a copy"); failed != (name != "nothing") {
			t.Errorf("a change of %s: %v", name, err)
		}
	}
}

func TestChangedSideInputFailsTheJob(t *testing.T) {
	type changer func(n int64, small []basket)
	for name, change := range map[string]changer{
		"once, late": func(n int64, small []basket) {
			if n == 900 {
				small[3].Tags["late"] = 1
			}
		},
		"an even number of times": func(_ int64, small []basket) { slices.Reverse(small) },
	} {
		run := func(change changer) error {
			job := engine.NewJob("side")
			small := engine.Map(engine.Range(job, 0, 5), newBasket)
			_, err := local.CollectWith(t.Context(), engine.Broadcast(engine.Range(job, 0, 1000), small,
				func(n int64, small []basket) iter.Seq[int64] {
					change(n, small)
					return slices.Values([]int64{small[0].ID})
				}), local.Config{MaxFailedRecords: 1000})
			return err
		}
		err := run(change)
		if text := fmt.Sprint(err); !strings.HasPrefix(text, "Broadcast (local/ownership_test.go:") || !strings.Contains(text, "change a copy") {
			t.Errorf("%s: the error is %v", name, err)
		}
		advised := func(n int64, small []basket) {
			copies := slices.Clone(small)
			copies[3].Tags = maps.Clone(copies[3].Tags)
			change(n, copies)
		}
		if err := run(advised); err != nil {
			t.Errorf("%s, as advised: %v", name, err)
		}
	}
}
