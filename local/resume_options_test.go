package local_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/engine/agg/sketch"
	"fletch/format/csvio"
	"fletch/format/fileio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	sourceopt "fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
)

type point struct{ X, Y float64 }

// variant is one way to write the operators before a checkpoint.
type variant func(*engine.Job) engine.Dataset[string]

func printed[T any](in engine.Dataset[T]) engine.Dataset[string] {
	return engine.Map(in, func(v T) string { return fmt.Sprint(v) })
}

func points(job *engine.Job) engine.Dataset[point] {
	return engine.FromSlice(job, []point{{1, 2}, {2, 3}})
}

func summarized[R any](column func(in *point, result *R) agg.Column) variant {
	return func(job *engine.Job) engine.Dataset[string] {
		return printed(engine.Summarize(points(job), func(in *point, out *struct{ Result R }) agg.Columns { return agg.Columns{column(in, &out.Result)} }))
	}
}

// reading returns a variant without options, and one with each of them.
func reading[T, O any](read func(*engine.Job, string, ...O) engine.Dataset[T], path string, options ...O) []variant {
	all := []variant{func(job *engine.Job) engine.Dataset[string] { return printed(read(job, path)) }}
	for _, o := range options {
		all = append(all, func(job *engine.Job) engine.Dataset[string] { return printed(read(job, path, o)) })
	}
	return all
}

// wantToldApart checks that a checkpoint after any variant is used for that variant, and that the first one differs from all others.
func wantToldApart(t *testing.T, variants ...variant) {
	t.Helper()
	config := local.Config{Checkpoints: t.TempDir(), KeepCheckpoints: true, Resume: true}
	run := func(i int, want string) {
		t.Helper()
		job := engine.NewJob("options")
		textio.Write(engine.Checkpoint(variants[i](job), "c", ""), t.TempDir()+"/out")
		if done, err := local.Run(t.Context(), job, config); err != nil || !strings.Contains(fmt.Sprint(done.Notes), want) {
			t.Errorf("variant %d: %q, want %q: %v", i, done.Notes, want, err)
		}
	}
	run(0, "nothing to resume")
	for i := 1; i < len(variants); i++ {
		run(i, "c is computed: the options or fields of")
		run(i, "c is used")
		run(0, "c is computed: the options or fields of")
	}
}

func TestStaleReaderOptions(t *testing.T) {
	dir, job := t.TempDir(), engine.NewJob("points")
	parquetio.Write(points(job), dir+"/p")
	_, err := local.Run(t.Context(), job, local.Config{})
	err = errors.Join(err, os.WriteFile(dir+"/a.csv", []byte("a\na\nb\n"), 0o600), os.WriteFile(dir+"/a.json", []byte(`{"a":1,"b":2,"c":[{"a":3}]}`), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	wantToldApart(t, reading(csvio.Read[struct{ A string }], dir+"/a.csv", csvio.Comment('b'), csvio.DecimalMark('.'), csvio.Delimiter(';'), csvio.EmptyLines(), sourceopt.Natural(),
		csvio.Encoding(charmap.Windows1252), csvio.NoHeader(), csvio.NoQuotes(), csvio.Null("b"), csvio.Partial(), csvio.SkipLines(1), csvio.TimeLayout("2006"))...)
	wantToldApart(t, reading(csvio.Read[struct{ A string }], dir+"/a.csv")[0], reading(csvio.Read[struct{ A engine.Optional[string] }], dir+"/a.csv")[0])
	wantToldApart(t, reading(fileio.Read, dir+"/a.csv", fileio.Decompress())...)

	type tagged struct {
		A int64 `json:"b"`
	}
	wantToldApart(t, append(reading(jsonio.ReadWith[struct{ A int64 }], dir+"/a.json", jsonio.RecordsAt("c")), reading(jsonio.ReadWith[tagged], dir+"/a.json")...)...)

	x, y := parquetio.Where("x", ">", 1), parquetio.Where("y", ">", 1)
	wantToldApart(t, reading(parquetio.Read[point], dir+"/p", x, parquetio.Partial())...)
	wantToldApart(t, reading(parquetio.Read[point], dir+"/p", parquetio.AnyOf(x, y), parquetio.AllOf(x, y), parquetio.AnyOf(x, parquetio.Where("y", ">", 2)))[1:]...)
}

func TestStaleConditionsAndColumns(t *testing.T) {
	type words struct{ A, B string }
	dir, job := t.TempDir(), engine.NewJob("words")
	parquetio.Write(engine.FromSlice(job, []words{{"a", "b"}}), dir+"/p")
	jsonio.Write(engine.FromSlice(job, []words{{"a", "b"}}), dir+"/j")
	must(local.Run(t.Context(), job, local.Config{}))
	where, short := parquetio.Where, func(s string) bool { return len(s) < 2 }
	wantToldApart(t, reading(parquetio.Read[words], dir+"/p", where("A", "contains", "a"), where("A", "contains", "b"), where("A", "suffix", "a"))[1:]...)
	wantToldApart(t, reading(parquetio.Read[words], dir+"/p", where("A", "if", short), where("B", "if", short))[1:]...)
	wantToldApart(t, reading(parquetio.Read[struct{ A string }], dir+"/p", sourceopt.Column("A", "B"))...)
	wantToldApart(t, reading(jsonio.ReadWith[struct{ A string }], dir+"/j", sourceopt.Column("A", "B"))...)
}

func TestStaleOperatorOptions(t *testing.T) {
	wantToldApart(t,
		summarized(func(p *point, r *float64) agg.Column { return agg.Min(r, &p.X) }),
		summarized(func(p *point, r *float64) agg.Column { return agg.Max(r, &p.X) }),
		summarized(func(p *point, r *float64) agg.Column { return agg.Min(r, &p.Y) }))
	wantToldApart(t,
		summarized(func(p *point, r *[]float64) agg.Column { return agg.Top(r, &p.X, &p.Y, 1) }),
		summarized(func(p *point, r *[]float64) agg.Column { return agg.WithTies(agg.Top(r, &p.X, &p.Y, 1)) }))
	for _, with := range []func(n int) variant{
		func(n int) variant {
			return summarized(func(p *point, r *int64) agg.Column {
				return agg.If([]*float64{&p.X, &p.Y}[n], math.IsNaN, agg.Count(r))
			})
		},
		func(n int) variant {
			return summarized(func(p, r *point) agg.Column {
				keys := agg.Columns{agg.Key(&r.X, &p.X), agg.Key(&r.Y, &p.Y)}
				return agg.GroupingSets(keys, keys[n:n+1])
			})
		},
		func(n int) variant {
			return func(job *engine.Job) engine.Dataset[string] {
				return printed(engine.SemiJoinOn(points(job), points(job), func(l, r *point) engine.Match {
					return engine.Equal(&l.X, &r.X).And(engine.If(&l.X, []*float64{&r.X, &r.Y}[n], cmp.Less))
				}))
			}
		},
		func(n int) variant {
			return summarized(func(p *point, r *float64) agg.Column { return agg.Quantile(r, &p.X, float64(n)) })
		},
		func(n int) variant {
			return summarized(func(p *point, r *float64) agg.Column { return sketch.Quantile(r, &p.X, float64(n)) })
		},
		func(n int) variant {
			return summarized(func(p *point, r *[]float64) agg.Column { return agg.Top(r, &p.X, &p.Y, n+1) })
		},
		func(n int) variant {
			return func(job *engine.Job) engine.Dataset[string] {
				return printed(engine.SemiJoinOn(points(job), points(job), func(l, r *point) engine.Match { return engine.Equal(&l.X, []*float64{&r.X, &r.Y}[n]) }))
			}
		},
		func(n int) variant {
			return func(job *engine.Job) engine.Dataset[string] {
				return engine.Pipe(printed(points(job)), "tr", "2", fmt.Sprint(n))
			}
		},
		func(n int) variant {
			return func(job *engine.Job) engine.Dataset[string] {
				echo := func(_ context.Context, p point) (point, error) { return p, nil }
				answers, _ := engine.Call(points(job), echo, engine.CallOptions[point]{Name: "echo", Version: fmt.Sprint(n)})
				return printed(answers)
			}
		},
	} {
		wantToldApart(t, with(0), with(1))
	}
}
