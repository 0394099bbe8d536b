package local_test

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
)

type parcel struct {
	ID, A, B, Slack int64
	Country         string
	Fragile         bool
	Floor           uint8
	Weight          float64
	Price           engine.Decimal[engine.Places2]
	Sent            time.Time
	Stars           engine.Optional[int64]
	Tags            []string
	Extras          map[string]int64
	Note            *string
	Size            [2]int32
	To              struct{ City string }
}

type parcelSum struct{ Sum int64 }

// parcels returns 100 records. Only a late one has values that no invented placeholder has.
func parcels() engine.Dataset[parcel] {
	all := make([]parcel, 100)
	for i := range all {
		all[i] = parcel{ID: int64(i), A: 5, B: 3, Slack: int64(i % 4), Sent: time.Unix(0, 0)}
	}
	all[90].Country, all[90].Tags, all[90].To.City, all[90].Size[1] = "DE", []string{"x", "gift"}, "Ulm", 404
	return engine.FromSlice(engine.NewJob("parcels"), all)
}

// nextLine returns the site of an operator in the caller's next line.
func nextLine() string {
	_, _, line, _ := runtime.Caller(1)
	return fmt.Sprintf("(local/check_naming_test.go:%d)", line+1)
}

// failsCheck expects an error with some texts, which the quarantine must not hide.
func failsCheck[T any](t *testing.T, d engine.Dataset[T], texts ...string) {
	t.Helper()
	_, err := local.CollectWith(t.Context(), d, local.Config{Check: true, MaxFailedRecords: 1000})
	for _, text := range append(texts, "it gets placeholders") {
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("error %v, want one with %q", err, text)
		}
	}
}

func sumParcels[R any](columns func(*parcel, *R) agg.Columns) engine.Dataset[R] {
	engine.Helper()
	return engine.Summarize(parcels(), columns)
}

func joinParcels(on func(l, r *parcel) engine.Match) engine.Dataset[int64] {
	engine.Helper()
	in := parcels()
	return engine.JoinOn(in, in, on, func(l, _ parcel) int64 { return l.ID })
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

// TestCheckPlaceholders reads each kind of field in each place.
func TestCheckPlaceholders(t *testing.T) {
	for name, read := range map[string]func(*parcel) bool{
		"B":       func(p *parcel) bool { return p.B > 100 },
		"Slack":   func(p *parcel) bool { return p.Slack < -1000 },
		"Country": func(p *parcel) bool { return p.Country == "DE" },
		"Fragile": func(p *parcel) bool { return p.Fragile },
		"Floor":   func(p *parcel) bool { return p.Floor > 200 },
		"Weight":  func(p *parcel) bool { return p.Weight > 0.5 },
		"Price":   func(p *parcel) bool { return p.Price.Float64() > 1e9 },
		"Sent":    func(p *parcel) bool { return p.Sent.Year() > 2030 },
		"Stars":   func(p *parcel) bool { return p.Stars.Valid && p.Stars.Value > 3 },
		"Tags":    func(p *parcel) bool { return slices.Contains(p.Tags, "gift") },
		"Extras":  func(p *parcel) bool { return len(p.Extras) > 0 },
		"Note":    func(p *parcel) bool { return p.Note != nil },
		"Size":    func(p *parcel) bool { return p.Size[1] == 404 },
		"To":      func(p *parcel) bool { return p.To.City == "Ulm" },
	} {
		field := "the value of local_test.parcel." + name + ","
		failsCheck(t, sumParcels(func(p *parcel, r *parcelSum) agg.Columns {
			return agg.Columns{agg.Sum(&r.Sum, pick(read(p), &p.A, &p.B))}
		}), field)
		failsCheck(t, sumParcels(func(p *parcel, r *parcelSum) agg.Columns {
			return agg.Columns{agg.If(&p.A, func(int64) bool { return read(p) }, agg.Count(&r.Sum))}
		}), field)
		failsCheck(t, sumParcels(func(p *parcel, r *struct{ Sum engine.Optional[int64] }) agg.Columns {
			some := sumOf[int64](func(a int64) int64 { return pick(read(p), a, 0) })
			return agg.Columns{agg.Fold(&r.Sum.Value, &p.A, some)}
		}), field)
		failsCheck(t, joinParcels(func(l, r *parcel) engine.Match {
			return engine.Equal(&l.A, pick(read(r), &r.ID, &r.B))
		}), field)
		failsCheck(t, joinParcels(func(l, r *parcel) engine.Match {
			copied := read(l)
			return engine.Equal(&l.ID, &r.ID).And(engine.If(l, r, func(_, _ parcel) bool { return copied }))
		}), field)
	}
}

func TestCheckPlaceholdersOfJoins(t *testing.T) {
	type maybe = engine.Optional[parcel]
	in := parcels()
	on := func(l, r *parcel) engine.Match {
		return engine.Equal(&l.ID, &r.ID).And(engine.If(&l.A, &r.B, func(a, b int64) bool { return a <= b+r.Slack }))
	}
	site := nextLine()
	failsCheck(t, joinParcels(on), "JoinOn "+site, "engine.If(l, r, func(l local_test.parcel, r local_test.parcel)")
	failsCheck(t, engine.LeftJoinOn(in, in, on, func(parcel, maybe) int64 { return 0 }), "LeftJoinOn (")
	failsCheck(t, engine.FullJoinOn(in, in, on, func(_, _ maybe) int64 { return 0 }), "FullJoinOn (")
	failsCheck(t, engine.SemiJoinOn(in, in, on), "SemiJoinOn (")
	failsCheck(t, engine.AntiJoinOn(in, in, on), "AntiJoinOn (")
	failsCheck(t, joinParcels(func(l, r *parcel) engine.Match {
		return engine.Equal(&l.ID, pick(l.Fragile && !r.Fragile, &r.A, &r.ID))
	}), "Fragile")

	advised := joinParcels(func(l, r *parcel) engine.Match {
		return engine.Equal(&l.ID, &r.ID).And(engine.If(l, r, func(l, r parcel) bool { return l.A <= r.B+r.Slack }))
	})
	got := recordsWith(t, advised, local.Config{Check: true})
	if len(got) != 50 || slices.ContainsFunc(got, func(id int64) bool { return id%4 < 2 }) {
		t.Errorf("the advised form gives %v", got)
	}
}

func TestCheckPlaceholdersOfSummarize(t *testing.T) {
	site := nextLine()
	ofResult := sumParcels(func(p *parcel, r *parcelSum) agg.Columns {
		return agg.Columns{agg.CountDistinct(&r.Sum, pick(r.Sum > 0, &p.A, &p.B))}
	})
	failsCheck(t, ofResult, "Summarize "+site, "parcelSum.Sum", "agg.If(in, func(in local_test.parcel) bool")
	failsCheck(t, sumParcels(func(p *parcel, r *struct{ Best []int64 }) agg.Columns {
		return agg.Columns{agg.Top(&r.Best, &p.ID, &p.A, int(p.Floor))}
	}), "Floor")
	failsCheck(t, sumParcels(func(p *parcel, r *struct{ Quantile float64 }) agg.Columns {
		return agg.Columns{agg.Quantile(&r.Quantile, &p.A, pick(p.Fragile, 0.9, 0.5))}
	}), "Fragile")
	failsCheck(t, sumParcels(func(p *parcel, r *struct{ A int64 }) agg.Columns {
		key := agg.Key(&r.A, &p.A)
		return agg.Columns{pick(p.Fragile, key, agg.Rollup(key))}
	}), "Fragile")
	failsCheck(t, sumParcels(func(p *parcel, r *parcelSum) agg.Columns {
		p.A = min(p.A, 4) // this does not change the usual placeholder
		return agg.Columns{agg.Sum(&r.Sum, &p.A)}
	}), "parcel.A")

	advised := sumParcels(func(in *parcel, r *[2]int64) agg.Columns {
		return agg.Columns{
			agg.If(in, func(in parcel) bool { return in.Country == "DE" }, agg.Sum(&r[0], &in.ID)),
			agg.Fold(&r[1], in, sumOf[parcel](func(in parcel) int64 { return in.A * in.Slack })),
		}
	})
	if got := recordsWith(t, advised, local.Config{Check: true}); !slices.Equal(got, [][2]int64{{90, 750}}) {
		t.Errorf("the advised forms give %v", got)
	}
}

// TestCheckAcceptsRightNaming has functions whose answers differ between calls, but not because of their placeholders.
func TestCheckAcceptsRightNaming(t *testing.T) {
	type twoSums = [2]int64
	var collected agg.Columns
	declared := false
	for name, columns := range map[string]func(*parcel, *twoSums) agg.Columns{
		"the order of a map": func(p *parcel, r *twoSums) agg.Columns {
			return slices.Collect(maps.Values(map[int]agg.Column{0: agg.Sum(&r[0], &p.A), 1: agg.Sum(&r[1], &p.B)}))
		},
		"a variable that changes": func(p *parcel, r *twoSums) agg.Columns {
			return agg.Columns{agg.Sum(&r[0], &p.A), agg.Sum(&r[1], pick(declared, &p.ID, &p.B))}
		},
		"a list that grows": func(p *parcel, r *twoSums) agg.Columns {
			collected = append(collected, agg.Sum(&r[0], &p.A), agg.Sum(&r[1], &p.B))
			return collected
		},
		"a test that needs real values": func(p *parcel, r *twoSums) agg.Columns {
			isReal := func(a int64) bool {
				if a != 5 {
					t.Errorf("the test got %d", a)
				}
				return true
			}
			return agg.Columns{agg.If(&p.A, isReal, agg.Sum(&r[0], &p.A), agg.Sum(&r[1], &p.B))}
		},
	} {
		declared = false
		sums := sumParcels(columns)
		declared = true
		if got := recordsWith(t, sums, local.Config{Check: true}); !slices.Equal(got, []twoSums{{500, 300}}) {
			t.Errorf("%s: got %v", name, got)
		}
	}

	for _, period := range []int64{2, 3, 50} {
		var calls atomic.Int64
		sometimes := func(_, _ parcel) bool { return calls.Add(1)%period == 0 }
		recordsWith(t, joinParcels(func(l, r *parcel) engine.Match {
			return engine.Equal(&l.ID, &r.ID).And(engine.If(l, r, sometimes))
		}), local.Config{Check: true})
	}
}

func TestNamingIsCalledOnceWithoutCheck(t *testing.T) {
	calls := 0
	ids := joinParcels(func(l, r *parcel) engine.Match {
		calls++
		return engine.Equal(&l.ID, &r.ID).And(engine.If(l, r, func(_, _ parcel) bool { return true }))
	})
	recordsWith(t, engine.Summarize(ids, func(id *int64, r *parcelSum) agg.Columns {
		calls++
		return agg.Columns{agg.Sum(&r.Sum, id)}
	}), local.Config{})
	if calls != 2 {
		t.Errorf("two functions were called %d times", calls)
	}
}
