// Command duck does the work of a benchmark with DuckDB:
//
//	duck --work wordcount --input FILE --output DIR
//	duck --work groupby --question N --input FILE --output DIR
//	duck --work join --question N --input FILE --with FILE --output DIR
//	duck --work tpch --query N --input DIR --output FILE
//	duck --work etl --query N --input DIR --output DIR
//	duck --work sort --input FILE --output FILE
//	duck --work sums --rows N --keys N --output DIR
//	duck --work columns --input FILE --output DIR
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
	"fletch/bench/joins"
	"fletch/bench/queries"
	"fletch/bench/tpcds"
	"fletch/bench/tpch"
)

// sets are the benchmarks that take --query, by name.
var sets = map[string]queries.Set{
	analyses.Set.Name:   analyses.Set,
	clickbench.Set.Name: clickbench.Set,
	joins.Set.Name:      joins.Set,
	tpcds.Set.Name:      tpcds.Set,
	tpch.Set.Name:       tpch.Set,
}

func main() {
	work := flag.String("work", "wordcount", "benchmark to run: wordcount, groupby, join, sort, sums, columns, etl or a set of queries, such as tpch; or convert, hits or summary")
	input := flag.String("input", "", "file to read")
	with := flag.String("with", "", "file to join the input with")
	question := flag.Int("question", 1, "number of the group-by or join question")
	number := flag.Int("query", 1, "number of the query in its set")
	rows := flag.Int64("rows", 1e8, "number of rows to sum up")
	keys := flag.Int64("keys", 2e7, "number of distinct keys")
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
	case "groupby":
		query, err = duck.GroupBy(*question, *input)
	case "join":
		query, err = duck.Join(*question, *input, *with)
	case "sort":
		query, write = duck.Sort(*input), duck.CopyLines
	case "sums":
		query = duck.Sums(*rows, *keys)
	case "columns":
		query, write = *input, duck.Columns
	case "convert":
		query, write = *input, duck.Convert
	case "hits":
		query, write = *input, duck.Hits
	case "summary":
		query = *input
		write = func(ctx context.Context, dir string, c duck.Config) error {
			return duck.Summary(ctx, dir, strings.Split(*floats, ","), c)
		}
	case "etl":
		query = *input
		write = func(ctx context.Context, dir string, c duck.Config) error { return duck.ETL(ctx, *number, dir, c) }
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
