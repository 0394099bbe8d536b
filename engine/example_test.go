package engine_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/engine/batch"
	"fletch/engine/plan"
	"fletch/local"
)

// show computes a dataset and prints a record a line.
func show[T any](in engine.Dataset[T]) {
	records, err := local.Collect(context.Background(), in)
	if err != nil {
		fmt.Println("error:", err)
		return
	}
	for _, r := range records {
		fmt.Printf("%v\n", r)
	}
}

var poem = []string{"the rose is red", "the violet is blue", "the rose is a rose"}

func ExampleFromSlice() {
	job := engine.NewJob("example")
	show(engine.FromSlice(job, []string{"b", "a"}))
	// Output:
	// b
	// a
}

func ExampleRange() {
	job := engine.NewJob("example")
	show(engine.Range(job, 3, 6))
	// Output:
	// 3
	// 4
	// 5
}

func ExampleMap() {
	job := engine.NewJob("example")
	show(engine.Map(engine.Range(job, 1, 4), func(n int64) string { return strings.Repeat("*", int(n)) }))
	// Output:
	// *
	// **
	// ***
}

func ExampleFilter() {
	job := engine.NewJob("example")
	show(engine.Filter(engine.Range(job, 0, 6), func(n int64) bool { return n%2 == 1 }))
	// Output:
	// 1
	// 3
	// 5
}

func ExampleFlatMap() {
	job := engine.NewJob("example")
	show(engine.FlatMap(engine.FromSlice(job, poem[:1]), strings.FieldsSeq))
	// Output:
	// the
	// rose
	// is
	// red
}

func ExampleWords() {
	job := engine.NewJob("example")
	show(engine.Words(engine.FromSlice(job, []string{" two\twords "})))
	// Output:
	// two
	// words
}

func ExampleProcess() {
	job := engine.NewJob("example")
	fields := engine.FromSlice(job, []string{"7", "seven", "8"})
	numbers := engine.Process(fields, func(t *engine.Task, field string, emit func(int)) error {
		n, err := strconv.Atoi(field)
		if errors.Is(err, strconv.ErrSyntax) {
			t.Add("fields that are no number", 1)
			return nil
		}
		if err != nil {
			return err
		}
		emit(n)
		return nil
	})
	show(numbers)
	// Output:
	// 7
	// 8
}

func ExampleMapBatches() {
	job := engine.NewJob("example")
	lengths := engine.MapBatches[string, int32](engine.FromSlice(job, poem), func(t *engine.Task, rec arrow.Record) (arrow.Record, error) {
		lines := rec.Column(0).(*array.String)
		b := array.NewInt32Builder(t.Allocator())
		defer b.Release()
		for i := range lines.Len() {
			b.Append(int32(lines.ValueLen(i)))
		}
		column := b.NewArray()
		defer column.Release()
		schema := arrow.NewSchema([]arrow.Field{{Name: "value", Type: arrow.PrimitiveTypes.Int32}}, nil)
		return array.NewRecord(schema, []arrow.Array{column}, int64(lines.Len())), nil
	})
	show(lengths)
	// Output:
	// 15
	// 18
	// 18
}

func ExampleKeyBy() {
	job := engine.NewJob("example")
	show(engine.KeyBy(engine.FromSlice(job, []string{"a", "bb"}), func(s string) int { return len(s) }))
	// Output:
	// {1 a}
	// {2 bb}
}

func ExampleReduce() {
	job := engine.NewJob("example")
	byLength := engine.KeyBy(engine.FlatMap(engine.FromSlice(job, poem), strings.FieldsSeq), func(w string) int { return len(w) })
	show(engine.Reduce(byLength, func(a, b string) string { return a + " " + b }))
	// Output:
	// {1 a}
	// {2 is is is}
	// {3 the red the the}
	// {4 rose blue rose rose}
	// {6 violet}
}

func ExampleCount() {
	job := engine.NewJob("example")
	show(engine.Count(engine.FlatMap(engine.FromSlice(job, poem), strings.FieldsSeq)))
	// Output:
	// {a 1}
	// {blue 1}
	// {is 3}
	// {red 1}
	// {rose 3}
	// {the 3}
	// {violet 1}
}

func ExampleGroupByKey() {
	job := engine.NewJob("example")
	longest := engine.GroupByKey(
		engine.KeyBy(engine.FlatMap(engine.FromSlice(job, poem), strings.FieldsSeq), func(w string) string { return w[:1] }),
		func(letter string, words iter.Seq[string]) iter.Seq[string] {
			distinct := maps.Collect(func(yield func(string, bool) bool) {
				for w := range words {
					if !yield(w, true) {
						return
					}
				}
			})
			return slices.Values([]string{letter + ": " + strings.Join(slices.Sorted(maps.Keys(distinct)), " ")})
		})
	show(longest)
	// Output:
	// a: a
	// b: blue
	// i: is
	// r: red rose
	// t: the
	// v: violet
}

func ExampleDistinct() {
	job := engine.NewJob("example")
	show(engine.Distinct(engine.FromSlice(job, []string{"b", "a", "b"})))
	// Output:
	// a
	// b
}

func ExampleTopN() {
	job := engine.NewJob("example")
	counts := engine.Count(engine.FlatMap(engine.FromSlice(job, poem), strings.FieldsSeq))
	show(engine.TopN(counts, 4,
		engine.Desc(func(kv engine.KV[string, int64]) int64 { return kv.Value }),
		engine.Asc(func(kv engine.KV[string, int64]) string { return kv.Key })))
	// Output:
	// {is 3}
	// {rose 3}
	// {the 3}
	// {a 1}
}

func ExampleUnion() {
	job := engine.NewJob("example")
	show(engine.Union(engine.FromSlice(job, []string{"a"}), engine.FromSlice(job, []string{"b", "c"})))
	// Output:
	// a
	// b
	// c
}

func ExampleRepartition() {
	job := engine.NewJob("example")
	show(engine.Repartition(engine.Range(job, 0, 5), 2))
	// Output:
	// 0
	// 2
	// 4
	// 1
	// 3
}

func ExampleUnordered() {
	job := engine.NewJob("example")
	counts := engine.Count(engine.FromSlice(job, []string{"b", "a", "b"}), engine.Unordered())
	show(engine.Map(counts, func(kv engine.KV[string, int64]) int64 { return kv.Value * kv.Value }))
	// Unordered output:
	// 1
	// 4
}

func ExampleMapReduce() {
	job := engine.NewJob("example")
	index := engine.MapReduce(engine.FromSlice(job, poem),
		func(line string) iter.Seq2[string, int] {
			return func(yield func(string, int) bool) {
				for w := range strings.FieldsSeq(line) {
					if !yield(w, len(line)) {
						return
					}
				}
			}
		},
		func(word string, lengths iter.Seq[int]) iter.Seq[string] {
			return slices.Values([]string{fmt.Sprint(word, " ", slices.Collect(lengths))})
		})
	show(index)
	// Output:
	// a [18]
	// blue [18]
	// is [15 18 18]
	// red [15]
	// rose [15 18 18]
	// the [15 18 18]
	// violet [18]
}

// squares is a source of one's own: the items are made, not read.
type squares struct {
	builder   *batch.Builder[int64]
	next, end int64
}

func (s *squares) Next() (arrow.Record, error) {
	if s.next == s.end {
		return nil, io.EOF
	}
	for ; s.next < s.end; s.next++ {
		if err := s.builder.Append([]int64{s.next * s.next}); err != nil {
			return nil, err
		}
	}
	return s.builder.Record(), nil
}

func (s *squares) Position(row int) string { return fmt.Sprint("square ", row) }
func (s *squares) Close() error            { s.builder.Release(); return nil }

func ExampleFrom() {
	codec, err := batch.CodecOf[int64]()
	if err != nil {
		panic(err)
	}
	job := engine.NewJob("example")
	show(engine.From(job, engine.Source[int64]{
		Op:    "squares",
		Input: plan.Input{Items: 4, ItemBytes: 8},
		Open: func(t *engine.Task, split plan.Split) (engine.Reader, error) {
			return &squares{codec.NewBuilder(t.Allocator()), split.First, split.First + split.Count}, nil
		},
	}))
	// Output:
	// 0
	// 1
	// 4
	// 9
}

// plain is a format of one's own: each record as Go prints it.
type plain struct{ w io.Writer }

func (p plain) Write(rec arrow.Record) error {
	for i := range int(rec.NumRows()) {
		if _, err := fmt.Fprintln(p.w, rec.Column(0).ValueStr(i)); err != nil {
			return err
		}
	}
	return nil
}

func (p plain) Close() error { return nil }

func ExampleTo() {
	job := engine.NewJob("example")
	engine.To(engine.Range(job, 0, 3), engine.Sink[int64]{
		Op:       "plain",
		Location: plan.Location{Path: "numbers", Suffix: ".txt"},
		Open:     func(_ *engine.Task, w io.Writer) (engine.Writer, error) { return plain{w}, nil },
	})
	graph, err := job.Graph()
	fmt.Println(len(graph.Nodes), err)
	// Output: 2 <nil>
}

func ExampleJob_Err() {
	job := engine.NewJob("example")
	engine.Distinct(engine.Map(engine.Range(job, 0, 3), func(n int64) struct{ F func() } { return struct{ F func() }{} }))
	fmt.Println(strings.Split(job.Err().Error(), "\n")[0])
	// Output: Map (engine/example_test.go:336): type struct { F func() }: field F has type func(), which is not supported, because its values mean nothing in another process; leave it out with the tag `fletch:"-"`
}

// Broadcast suits lookups that are not by equal keys. For equal keys, use JoinOn.
func ExampleBroadcast() {
	job := engine.NewJob("example")
	lines, colours := engine.FromSlice(job, poem), engine.FromSlice(job, []string{"red", "blue"})
	show(engine.Broadcast(lines, colours, func(line string, colours []string) iter.Seq[string] {
		return func(yield func(string) bool) {
			for _, colour := range colours {
				if strings.Contains(line, colour) && !yield(colour+": "+line) {
					return
				}
			}
		}
	}))
	// Output:
	// red: the rose is red
	// blue: the violet is blue
}

func ExampleSortBy() {
	job := engine.NewJob("example")
	counts := engine.Count(engine.FlatMap(engine.FromSlice(job, poem), strings.FieldsSeq))
	show(engine.SortBy(counts,
		engine.Desc(func(kv engine.KV[string, int64]) int64 { return kv.Value }),
		engine.Asc(func(kv engine.KV[string, int64]) string { return kv.Key })))
	// Output:
	// {is 3}
	// {rose 3}
	// {the 3}
	// {a 1}
	// {blue 1}
	// {red 1}
	// {violet 1}
}

func ExampleSample() {
	job := engine.NewJob("example")
	show(engine.Sample(engine.Range(job, 0, 1000), 0.005, 1)) // about one in 200
	// Output:
	// 54
	// 193
	// 204
	// 339
	// 616
	// 786
	// 811
	// 813
}

// A job that depends on the time works on the same day in every process. A test sets the day.
func ExampleJob_Submitted() {
	declare := func([]string) (*engine.Job, error) {
		job := engine.NewJob("daily")
		yesterday := job.Submitted().AddDate(0, 0, -1).Format(time.DateOnly)
		fmt.Println("logs/" + yesterday + "/*.gz")
		return job, nil
	}
	if _, err := engine.DeclareAt(declare, nil, time.Date(2026, 3, 1, 8, 0, 0, 0, time.UTC)); err != nil {
		fmt.Println(err)
	}
	// Output:
	// logs/2026-02-28/*.gz
}

func ExampleCoGroup() {
	job := engine.NewJob("example")
	show(engine.CoGroup(orders(job), cities(job), func(name string, orders, cities iter.Seq[string]) iter.Seq[string] {
		return slices.Values([]string{fmt.Sprint(name, " ", slices.Collect(orders), " ", slices.Collect(cities))})
	}))
	// Output:
	// ann [tea jam] [Oslo]
	// bob [rye] []
	// eve [] [Rome]
}

// orders and cities are two sides to join: bob has no city, eve has no order.
func orders(job *engine.Job) engine.Dataset[engine.KV[string, string]] {
	return engine.FromSlice(job, []engine.KV[string, string]{engine.Pair("ann", "tea"), engine.Pair("bob", "rye"), engine.Pair("ann", "jam")})
}

func cities(job *engine.Job) engine.Dataset[engine.KV[string, string]] {
	return engine.FromSlice(job, []engine.KV[string, string]{engine.Pair("ann", "Oslo"), engine.Pair("eve", "Rome")})
}

// The sum of amounts is exact, and has their places. Summed as float64, ann's would be 0.30000000000000004.
func ExampleDecimal() {
	type Money = engine.Decimal[engine.Places2]
	type Rate = engine.Decimal[engine.Places4]
	type payment struct {
		Name   string
		Amount Money
	}
	payments := engine.Map(
		engine.FromSlice(engine.NewJob("example"), []string{"ann 0.10", "ann 0.20", "bob 12.5"}),
		func(line string) payment {
			name, text, _ := strings.Cut(line, " ")
			amount, err := engine.ParseDecimal[Money](text)
			if err != nil {
				panic(err) // the error of the job names the line
			}
			return payment{name, amount}
		})
	show(engine.Summarize(payments, func(p, total *payment) agg.Columns {
		return agg.Columns{agg.Key(&total.Name, &p.Name), agg.Sum(&total.Amount, &p.Amount)}
	}))

	price, rate := engine.DecimalOf[Money](5), engine.DecimalOf[Rate](1).Div(engine.DecimalOf[Rate](8))
	fmt.Println(rate, engine.RoundDecimal[Money](rate), price.Times(3))
	// Output:
	// {ann 0.30}
	// {bob 12.50}
	// 0.1250 0.13 15.00
}

// Products keep all their places, and only the total is rounded. With each product rounded to cents, it would be 3.57.
func ExampleMulExact() {
	type Money = engine.Decimal[engine.Places2]
	type Rate = engine.Decimal[engine.Places4]
	type Amount = engine.Decimal[engine.Places6] // 2 + 4 places
	net, withTax := engine.MustDecimal[Money]("0.99"), engine.MustDecimal[Rate]("1.1975")

	gross := engine.Map(engine.FromSlice(engine.NewJob("example"), []Money{net, net, net}), func(net Money) Amount {
		return engine.MulExact[Amount](net, withTax)
	})
	total := engine.Summarize(gross, func(amount, sum *Amount) agg.Columns { return agg.Columns{agg.Sum(sum, amount)} })
	show(engine.Map(total, func(sum Amount) string { return fmt.Sprint(sum, " ", engine.RoundDecimal[Money](sum)) }))
	// Output: 3.556575 3.56
}

func ExampleDate() {
	ordered := engine.NewDate(2026, time.February, 27)
	shipped := engine.DateOf(time.Date(2026, time.March, 2, 17, 30, 0, 0, time.UTC))
	fmt.Println(shipped, shipped.Weekday(), int(shipped-ordered), ordered+2, shipped < ordered.AddDate(0, 1, 0))
	// Output: 2026-03-02 Monday 3 2026-03-01 true
}

func ExampleKeys() {
	show(engine.Keys(engine.FromSlice(engine.NewJob("example"), []engine.KV[string, int]{engine.Pair("tea", 3)})))
	// Output: tea
}

func ExampleValues() {
	show(engine.Values(engine.FromSlice(engine.NewJob("example"), []engine.KV[string, int]{engine.Pair("tea", 3)})))
	// Output: 3
}

func ExampleMapValues() {
	show(engine.MapValues(engine.FromSlice(engine.NewJob("example"), []engine.KV[int, string]{engine.Pair(1, "tea")}), strings.ToUpper))
	// Output: {1 TEA}
}

func ExampleCheckpoint() {
	counts := engine.Count(engine.FromSlice(engine.NewJob("example"), []string{"tea", "tea"}))
	show(engine.Checkpoint(counts, "counts", "1"))
	// Output: {tea 2}
}

func ExampleIterate() {
	first := engine.FromSlice(engine.NewJob("example"), []int{3, 40})
	last, end := engine.Iterate(first, 100, func(numbers engine.Dataset[int]) (engine.Dataset[int], engine.Dataset[bool]) {
		next := engine.Map(numbers, func(n int) int { return 2 * n })
		return next, engine.Map(next, func(n int) bool { return n > 20 })
	})
	show(last)
	show(end)
	// Output:
	// 24
	// 320
	// {3 true}
}

func ExampleLimit() {
	show(engine.Limit(engine.FromSlice(engine.NewJob("example"), poem), 2))
	// Output:
	// the rose is red
	// the violet is blue
}
