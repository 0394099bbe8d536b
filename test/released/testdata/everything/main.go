// Package main uses many operators, options, sources and sinks. Each result is a separate output.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"iter"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/engine/batch"
	"fletch/engine/plan"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
)

type sale struct {
	City   string
	Amount int64 `fletch:"amount"`
	Rate   engine.Optional[float64]
	Note   string `fletch:"-"`
}

type row struct {
	Left, Right string
}

// spread folds numbers to the distance between the smallest and the greatest.
type spread struct{}

type bounds struct {
	Min, Max int64
	Seen     bool
}

func (spread) Add(acc *bounds, v int64) {
	if !acc.Seen {
		*acc = bounds{v, v, true}
	}
	acc.Min, acc.Max = min(acc.Min, v), max(acc.Max, v)
}

func (s spread) Merge(acc *bounds, other bounds) {
	if other.Seen {
		s.Add(acc, other.Min)
		s.Add(acc, other.Max)
	}
}

func (spread) Finish(acc bounds) int64 { return acc.Max - acc.Min }

// squares is a source that makes its records.
type squares struct {
	task        *engine.Task
	first, last int64
}

func (s *squares) Next() (arrow.Record, error) {
	if s.first == s.last {
		return nil, io.EOF
	}
	codec, err := batch.CodecOf[int64]()
	if err != nil {
		return nil, err
	}
	b := codec.NewBuilder(s.task.Allocator())
	defer b.Release()
	for ; s.first < s.last; s.first++ {
		if err := b.Append([]int64{s.first * s.first}); err != nil {
			return nil, err
		}
	}
	return b.Record(), nil
}

func (s *squares) Position(row int) string { return fmt.Sprint("square ", row) }
func (s *squares) BytesRead() int64        { return 0 }
func (s *squares) Close() error            { return nil }

// plain is a sink that writes records as fmt prints them.
type plain struct{ w io.Writer }

func (p plain) Write(rec arrow.Record) error {
	for i := range int(rec.NumRows()) {
		if _, err := fmt.Fprintln(p.w, rec.Column(0).ValueStr(i)); err != nil {
			return err
		}
	}
	return nil
}

func (plain) Close() error { return nil }

func numberOf(v int64) int64 { return v }

func text[T any](in engine.Dataset[T]) engine.Dataset[string] {
	return engine.Map(in, func(v T) string { return fmt.Sprint(v) })
}

// sorted orders what has no order.
func sorted[T any](in engine.Dataset[T]) engine.Dataset[string] {
	return engine.SortBy(text(in), engine.Asc(func(s string) string { return s }))
}

// sameKey is the condition of a join of KVs.
func sameKey[K, V, W any](l *engine.KV[K, V], r *engine.KV[K, W]) engine.Match {
	return engine.Equal(&l.Key, &r.Key)
}

// joined is the text of a join's result.
func joined(key string, left, right any) string { return fmt.Sprintf("{%v {%v %v}}", key, left, right) }

func valueOf[K, V any](kv engine.Optional[engine.KV[K, V]]) engine.Optional[V] {
	return engine.Optional[V]{Value: kv.Value.Value, Valid: kv.Valid}
}

// byKey aggregates the values of each key with one column.
func byKey[K, V, R any](in engine.Dataset[engine.KV[K, V]], column func(*R, *V) agg.Column) engine.Dataset[engine.KV[K, R]] {
	return engine.Summarize(in, func(kv *engine.KV[K, V], r *engine.KV[K, R]) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &kv.Key), column(&r.Value, &kv.Value)}
	})
}

// everything is the job with what its parts share.
type everything struct {
	job           *engine.Job
	input, output string
	lines, words  engine.Dataset[string]
	byLength      engine.Dataset[engine.KV[int, string]]
	sales         engine.Dataset[sale]
	amounts       engine.Dataset[engine.KV[string, int64]]
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("everything", flag.ContinueOnError)
	input := flags.String("input", "", "directory with lines.txt and sales.csv")
	output := flags.String("output", "", "directory for the outputs")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	e := everything{job: engine.NewJob("everything"), input: *input, output: *output}
	e.formats()
	e.aggregates()
	e.groups()
	e.joins()
	e.selections()
	e.functions()
	e.ownFormats()
	if e.job.Name() != "everything" || e.lines.Job() != e.job {
		return nil, errors.New("the job has another name, or a dataset another job")
	}
	return e.job, e.job.Err()
}

func (e *everything) write(name string, in engine.Dataset[string]) {
	textio.Write(in, filepath.Join(e.output, name))
}

func (e *everything) formats() {
	e.lines = textio.Read(e.job, e.input+"/lines.txt")
	e.words = engine.FlatMap(e.lines, strings.FieldsSeq)
	e.byLength = engine.KeyBy(e.words, func(w string) int { return len(w) })
	e.write("lines", text(engine.Map(textio.ReadLines(e.job, e.input+"/lines.txt"), func(l textio.Line) string {
		return fmt.Sprint(filepath.Base(l.File), l.Offset, l.Text)
	})))

	e.sales = csvio.Read[sale](e.job, e.input+"/sales.csv", csvio.Delimiter(';'), source.Also(e.input+"/more.csv"))
	csvio.Write(e.sales, filepath.Join(e.output, "sales"))
	jsonio.Write(e.sales, filepath.Join(e.output, "json"))
	bare := csvio.Read[row](e.job, e.input+"/bare.csv", csvio.NoHeader())
	e.write("bare", engine.Map(bare, func(r row) string { return fmt.Sprintf("%q", r) }))
}

func (e *everything) aggregates() {
	e.amounts = engine.Map(e.sales, func(s sale) engine.KV[string, int64] { return engine.Pair(s.City, s.Amount) })
	rates := engine.Map(engine.Filter(e.sales, func(s sale) bool { return s.Rate.Valid }), func(s sale) engine.KV[string, float64] {
		return engine.Pair(s.City, s.Rate.Value)
	})
	e.write("count", text(engine.Count(e.words)))
	e.write("count-unordered", sorted(engine.Count(e.words, engine.Unordered())))
	e.write("distinct", text(engine.Distinct(e.words)))
	e.write("sum", text(byKey(e.amounts, agg.Sum)))
	e.write("min", text(byKey(e.amounts, agg.Min)))
	e.write("max", text(byKey(e.amounts, agg.Max)))
	e.write("mean", text(byKey(rates, agg.Mean)))
	e.write("reduce", text(engine.Reduce(e.byLength, func(a, b string) string { return a + "," + b })))
	e.write("aggregate", text(byKey(e.amounts, func(into, of *int64) agg.Column { return agg.Fold(into, of, spread{}) })))
}

func (e *everything) groups() {
	e.write("group", engine.GroupByKey(e.byLength, func(n int, ws iter.Seq[string]) iter.Seq[string] {
		return slices.Values([]string{fmt.Sprint(n, slices.Collect(ws))})
	}))
	e.write("mapreduce", engine.MapReduce(e.lines, func(line string) iter.Seq2[string, int] {
		return func(yield func(string, int) bool) {
			for w := range strings.FieldsSeq(line) {
				if !yield(w, len(line)) {
					return
				}
			}
		}
	}, func(w string, lengths iter.Seq[int]) iter.Seq[string] {
		return slices.Values([]string{fmt.Sprint(w, slices.Max(slices.Collect(lengths)))})
	}))
}

func (e *everything) joins() {
	kinds := engine.FromSlice(e.job, []engine.KV[string, string]{
		engine.Pair("Oslo", "north"), engine.Pair("Rome", "south"), engine.Pair("Rome", "old"), engine.Pair("Bern", "small"),
	})
	type amount = engine.KV[string, int64]
	type kind = engine.KV[string, string]
	e.write("join", sorted(engine.JoinOn(e.amounts, kinds, sameKey, func(a amount, k kind) string {
		return joined(a.Key, a.Value, k.Value)
	})))
	e.write("left", sorted(engine.LeftJoinOn(e.amounts, kinds, sameKey, func(a amount, k engine.Optional[kind]) string {
		return joined(a.Key, a.Value, valueOf(k))
	})))
	e.write("right", sorted(engine.LeftJoinOn(kinds, e.amounts, sameKey, func(k kind, a engine.Optional[amount]) string {
		return joined(k.Key, valueOf(a), k.Value)
	})))
	e.write("full", sorted(engine.FullJoinOn(e.amounts, kinds, sameKey, func(a engine.Optional[amount], k engine.Optional[kind]) string {
		return joined(cmp.Or(a.Value.Key, k.Value.Key), valueOf(a), valueOf(k))
	})))
	e.write("semi", sorted(engine.SemiJoinOn(e.amounts, kinds, sameKey)))
	e.write("anti", sorted(engine.AntiJoinOn(e.amounts, kinds, sameKey)))
	e.write("cogroup", engine.CoGroup(e.amounts, kinds, func(city string, a iter.Seq[int64], k iter.Seq[string]) iter.Seq[string] {
		return slices.Values([]string{fmt.Sprint(city, slices.Collect(a), slices.Collect(k))})
	}))
	e.write("broadcast", engine.Broadcast(e.amounts, kinds, func(a engine.KV[string, int64], ks []engine.KV[string, string]) iter.Seq[string] {
		return slices.Values([]string{fmt.Sprint(a, len(ks), slices.IndexFunc(ks, func(k engine.KV[string, string]) bool { return k.Key == a.Key }))})
	}))
}

func (e *everything) selections() {
	numbers := engine.Range(e.job, 0, 1000)
	e.write("sort", text(engine.SortBy(e.sales, engine.Desc(func(s sale) int64 { return s.Amount }), engine.Asc(func(s sale) string { return s.City }))))
	e.write("top", text(engine.TopN(numbers, 3, engine.Desc(numberOf))))
	e.write("sample", text(engine.Sample(numbers, 0.01, 7)))
	e.write("repartition", text(engine.Repartition(engine.Filter(numbers, func(n int64) bool { return n%100 == 0 }), 3)))
	e.write("union", text(engine.Union(e.lines, e.lines, engine.FromSlice(e.job, []string{"last"}))))
	e.write("times", text(engine.SortBy(engine.FromSlice(e.job, []time.Time{time.Unix(2, 0).UTC(), time.Unix(1, 5).UTC()}),
		engine.Asc(func(t time.Time) time.Time { return t }))))
	e.write("optional", text(engine.FromSlice(e.job, []engine.Optional[int]{engine.Some(cmp.Compare(2, 1)), {}})))
}

func (e *everything) functions() {
	e.write("batches", text(engine.MapBatches[int64, int64](engine.Range(e.job, 0, 5), func(_ *engine.Task, rec arrow.Record) (arrow.Record, error) {
		rec.Retain()
		return rec, nil
	})))
	e.write("process", engine.Process(e.words, func(t *engine.Task, w string, emit func(string)) error {
		if t.Context().Err() != nil || t.MaxLine() == 0 || t.Sampled() || t.Coroutine() == nil {
			return errors.New("the task lacks what every task has")
		}
		t.Add("words", 1)
		t.Logger().Debug("seen", "word", w)
		var upper string
		err := t.Do(func() error { upper = strings.ToUpper(w); return nil })
		emit(upper)
		return err
	}))
}

// ownFormats reads and writes in ways that the job itself implements.
func (e *everything) ownFormats() {
	made := engine.From(e.job, engine.Source[int64]{
		Op: "squares.Read", Input: plan.Input{Items: 10, ItemBytes: 8},
		Open: func(t *engine.Task, split plan.Split) (engine.Reader, error) {
			return &squares{task: t, first: split.First, last: split.First + split.Count}, nil
		},
	})
	engine.To(made, engine.Sink[int64]{
		Op: "plain.Write", Location: plan.Location{Path: filepath.Join(e.output, "made"), Suffix: ".plain"},
		Open: func(_ *engine.Task, w io.Writer) (engine.Writer, error) { return plain{w}, nil },
	})
}

func main() { local.Main(Job) }
