// Package main is a job that writes one table in several formats, or reads it from one of them and sums it up.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"time"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/local"
)

type money = engine.Decimal[engine.Places2]

type sale struct {
	Number  int64
	Country string
	Amount  money
	At      time.Time
	Rebate  engine.Optional[float64]
}

type total struct {
	Amount       money
	First, Last  time.Time
	Rebates, All int64
}

const rows = 300_000

var formats = map[string]struct {
	read  func(job *engine.Job, dir string) engine.Dataset[sale]
	write func(in engine.Dataset[sale], dir string)
}{
	"csv":     {func(job *engine.Job, dir string) engine.Dataset[sale] { return csvio.Read[sale](job, dir) }, csvio.Write[sale]},
	"json":    {func(job *engine.Job, dir string) engine.Dataset[sale] { return jsonio.Read[sale](job, dir) }, jsonio.Write[sale]},
	"arrow":   {func(job *engine.Job, dir string) engine.Dataset[sale] { return arrowio.Read[sale](job, dir) }, arrowio.Write[sale]},
	"parquet": {func(job *engine.Job, dir string) engine.Dataset[sale] { return parquetio.Read[sale](job, dir) }, parquetio.Write[sale]},
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("formats", flag.ContinueOnError)
	input := flags.String("input", "", "directory with the table in all formats; without it, the table is written")
	format := flags.String("format", "csv", "which one to read")
	wait := flags.String("wait", "", "file that the second half of the table waits for")
	pools := flags.Bool("pools", false, "pass the table through two pools of programs instead")
	output := flags.String("output", "", "directory for the sums or the table")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("formats")
	if *pools {
		csvio.Write(throughPools(job), *output)
		return job, nil
	}
	if *input == "" {
		table := engine.Map(engine.Range(job, 0, rows), saleOf)
		for name, f := range ordered() {
			f(table, *output+"/"+name)
		}
		return job, nil
	}
	f, ok := formats[*format]
	if !ok {
		return nil, fmt.Errorf("there is no format %q", *format)
	}
	sales := engine.Process(f.read(job, *input+"/"+*format), func(t *engine.Task, s sale, emit func(sale)) error {
		emit(s)
		if *wait == "" || s.Number < rows/2 {
			return nil
		}
		return t.Do(func() error { return await(*wait) })
	})
	totals := engine.Reduce(engine.Map(sales, func(s sale) engine.KV[string, total] {
		one := total{Amount: s.Amount, First: s.At, Last: s.At, All: 1}
		if s.Rebate.Valid {
			one.Rebates = int64(s.Rebate.Value * 8)
		}
		return engine.Pair(s.Country, one)
	}), func(a, b total) total {
		a.Amount, a.Rebates, a.All = a.Amount.Add(b.Amount), a.Rebates+b.Rebates, a.All+b.All
		if b.First.Before(a.First) {
			a.First = b.First
		}
		if a.Last.Before(b.Last) {
			a.Last = b.Last
		}
		return a
	})
	csvio.Write(totals, *output)
	return job, nil
}

// throughPools has two stages whose programs need the same lock, as they might a GPU. So the first pool has to end before the second starts.
func throughPools(job *engine.Job) engine.Dataset[sale] {
	program := arrowio.Program{Command: []string{"flock", "--nonblock", "gpu", "cat"}, Processes: 1, MemoryBytes: 10 << 20}
	table := engine.Map(engine.Range(job, 0, 1000), saleOf)
	for range 2 {
		table = arrowio.Pipe(engine.Repartition(table, 16), arrowio.NewPool[sale, sale](job, program))
	}
	return table
}

// ordered yields the formats in the same order in every process.
func ordered() func(yield func(string, func(engine.Dataset[sale], string)) bool) {
	return func(yield func(string, func(engine.Dataset[sale], string)) bool) {
		for _, name := range []string{"arrow", "csv", "json", "parquet"} {
			if !yield(name, formats[name].write) {
				return
			}
		}
	}
}

func saleOf(n int64) sale {
	s := sale{Number: n, Country: fmt.Sprint("land ", n*n%97), Amount: engine.DecimalOf[money](n).Div(engine.DecimalOf[money](100)), At: time.Unix(n*1000, n%1000*1000).UTC()}
	if n%3 == 0 {
		s.Rebate = engine.Some(float64(n%16) / 8)
	}
	return s
}

// await waits a little unless the file exists. So the records pass slowly until then.
func await(file string) error {
	_, err := os.Stat(file)
	if errors.Is(err, os.ErrNotExist) {
		time.Sleep(2 * time.Millisecond)
		return nil
	}
	return err
}

func main() { local.Main(Job) }
