// Command duck does the work of a benchmark with DuckDB:
//
//	duck --work wordcount --input FILE --output DIR
//	duck --work join --input FILE --with FILE --output DIR
//	duck --work tpch --query N --input DIR --output FILE
//	duck --work etl|gocode --query N --input DIR --output DIR
//	duck --work sort --input FILE --output FILE
//	duck --work convert --input FILE --output FILE
//	duck --work hits --input FILE --output FILE
//	duck --work summary --floats NAMES --input DIR --output FILE
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"runtime"
	"strings"

	"fletch/bench/analyses"
	"fletch/bench/clickbench"
	"fletch/bench/duck"
	"fletch/bench/etl"
	"fletch/bench/gocode"
	"fletch/bench/joins"
	"fletch/bench/queries"
	"fletch/bench/tpcds"
	"fletch/bench/tpch"
)

// sets are the benchmarks that take --query, by name.
var sets = map[string]queries.Set{
	analyses.Set.Name:   analyses.Set,
	clickbench.Set.Name: clickbench.Set,
	etl.Set.Name:        etl.Set,
	gocode.Set.Name:     gocode.Set,
	joins.Set.Name:      joins.Set,
	tpcds.Set.Name:      tpcds.Set,
	tpch.Set.Name:       tpch.Set,
}

func main() {
	work := flag.String("work", "wordcount", "benchmark to run: wordcount, join, sort or a set of queries, such as tpch")
	input := flag.String("input", "", "file to read")
	with := flag.String("with", "", "file to join the input with")
	number := flag.Int("query", 1, "number of the query in its set")
	floats := flag.String("floats", "", "columns that a summary adds up instead of hashing them, separated by commas")
	c := duck.Config{Timing: os.Stdout}
	flag.StringVar(&c.Output, "output", "", "directory for the result")
	flag.IntVar(&c.Cores, "cores", runtime.GOMAXPROCS(0), "cores to use")
	flag.StringVar(&c.Memory, "memory", "", "memory limit, such as 512MB")
	flag.Parse()
	var query string
	var err error
	write := duck.Copy
	switch *work {
	case "wordcount":
		query = duck.Count(*input)
	case "join":
		query = duck.Join(*input, *with)
	case "sort":
		query, write = duck.Sort(*input), duck.CopyLines
	case "convert":
		query, write = *input, duck.Convert
	case "hits":
		query, write = *input, duck.Hits
	case "summary":
		query = *input
		write = func(ctx context.Context, dir string, c duck.Config) error {
			return duck.Summary(ctx, dir, strings.Split(*floats, ","), c)
		}
	case etl.Set.Name, gocode.Set.Name:
		query = *input
		write = func(ctx context.Context, dir string, c duck.Config) error {
			return duck.Job(ctx, sets[*work], *number, dir, c)
		}
	default:
		set, ok := sets[*work]
		if !ok {
			log.Fatalf("there is no benchmark %q: see --help", *work)
		}
		write = duck.CopyInOrder
		query, err = duck.Query(set, *number, *input)
	}
	if err == nil {
		err = write(context.Background(), query, c)
	}
	if err != nil {
		log.Fatal(err)
	}
}
