package engine_test

import (
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/test/seed"
)

// again calls a job's function as a client does, then as an executor does, and returns what the latter makes of it.
func again(declare func(args []string) (*engine.Job, error)) (*engine.Job, error) {
	submitted, err := engine.Declare(declare, nil)
	if err != nil {
		return nil, err
	}
	graph, err := submitted.Submission()
	if err != nil {
		return nil, err
	}
	job, err := engine.DeclareAt(declare, nil, time.Unix(0, graph.Submitted))
	if err != nil {
		return nil, err
	}
	return job, job.Match(graph)
}

type everything struct {
	Float  float64
	Time   time.Time
	Maybe  engine.Optional[[]string]
	Bytes  []byte
	Hidden *int `fletch:"-"`
}

// TestMatchRecords makes the records of a slice anew: what is not moved, or the same in another form, is no difference.
func TestMatchRecords(t *testing.T) {
	first, calls := seed.Get(t), 0
	changing := func(change func(all []everything)) func([]string) (*engine.Job, error) {
		return func([]string) (*engine.Job, error) {
			calls++
			random := rand.New(rand.NewPCG(first, 0))
			all := make([]everything, 20_000)
			for i := range all {
				at := time.Unix(random.Int64N(1e9), 5)
				if calls%2 == 0 {
					at = at.In(time.FixedZone("there", 3600))
				}
				all[i] = everything{Float: random.NormFloat64(), Time: at, Bytes: []byte(fmt.Sprint(i)), Hidden: new(int)}
				switch i % 3 {
				case 0:
					all[i].Float = math.NaN()
				case 1:
					all[i].Maybe = engine.Some([]string{"a", fmt.Sprint(i)})
				}
			}
			if calls%2 == 0 {
				change(all)
			}
			job := engine.NewJob("slice")
			writeNowhere(engine.FromSlice(job, all))
			return job, nil
		}
	}
	for _, c := range []struct {
		name   string
		change func(all []everything)
		want   string
	}{
		{"same", func([]everything) {}, ""},
		{"swapped", func(all []everything) { all[7], all[19_999] = all[19_999], all[7] }, "another order"},
		{"reversed", slices.Reverse[[]everything], "another order"},
		{"byte", func(all []everything) { all[300].Bytes[0]++ }, "other records here than"},
		{"nested", func(all []everything) { all[1].Maybe.Value[1] += "0" }, "other records here than"},
		{"doubled", func(all []everything) { all[1] = all[2] }, "other records here than"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := again(changing(c.change))
			if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) || err != nil && fault.ClassOf(err) != fault.Permanent {
				t.Errorf("the error is %v, want %q in it", err, c.want)
			}
		})
	}
}

// TestMatchSmall makes a slice anew that one task reads, and a sample of it another one before: its order may differ, its records
// may not.
func TestMatchSmall(t *testing.T) {
	for _, c := range []struct{ name, first, then, want string }{
		{"another order", "a b c", "c a b", ""},
		{"other records", "a b c", "a b d", "FromSlice (engine/match_test.go:"},
	} {
		t.Run(c.name, func(t *testing.T) {
			words := c.first
			_, err := again(func([]string) (*engine.Job, error) {
				job := engine.NewJob("sorted")
				writeNowhere(engine.SortBy(engine.FromSlice(job, strings.Fields(words)), engine.Asc(func(word string) string { return word })))
				words = c.then
				return job, nil
			})
			if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("the error is %v, want %q in it", err, c.want)
			}
		})
	}
}

// TestMatchNumbers gives operators other numbers at each call: those of the submission count.
func TestMatchNumbers(t *testing.T) {
	var results []engine.Dataset[int64]
	_, err := again(func([]string) (*engine.Job, error) {
		call := len(results) + 1
		job := engine.NewJob("numbers")
		sampled := engine.Sample(engine.Range(job, 0, 100_000), 0.1*float64(call), uint64(call))
		results = append(results, engine.TopN(sampled, 10*call, engine.Asc(func(n int64) int64 { return n })))
		writeNowhere(results[call-1])
		return job, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if submitted, here := collect(t, results[0]), collect(t, results[1]); len(here) != 10 || !slices.Equal(submitted, here) {
		t.Errorf("submitted was %v, here it is %v", submitted, here)
	}
}

// TestSubmitted lets time pass between the calls of a job's function.
func TestSubmitted(t *testing.T) {
	var times []time.Time
	declare := func([]string) (*engine.Job, error) {
		job := engine.NewJob("time")
		times = append(times, job.Submitted())
		writeNowhere(engine.Range(job, 0, 1))
		return job, nil
	}
	before := time.Now()
	if _, err := again(declare); err != nil {
		t.Fatal(err)
	}
	if len(times) != 2 || times[0] != times[1] || times[0].Before(before.Round(0)) || times[0].Location() != time.UTC {
		t.Errorf("the job was submitted at %v, after %v", times, before)
	}
}

// writeNowhere adds a sink that never writes.
func writeNowhere[T any](in engine.Dataset[T]) {
	engine.To(in, engine.Sink[T]{Op: "sink", Location: plan.Location{Path: "mem:sink"}, Open: func(*engine.Task, io.Writer) (engine.Writer, error) {
		return nil, errors.New("nothing is written")
	}})
}
