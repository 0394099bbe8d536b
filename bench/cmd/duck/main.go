// Command duck does the work of a benchmark with DuckDB:
//
//	duck --work wordcount --input FILE --output DIR
//	duck --work groupby --question N --input FILE --output DIR
//	duck --work join --question N --input FILE --with FILE --output DIR
//	duck --work tpch --query N --input DIR --output FILE
//	duck --work sort --input FILE --output FILE
//	duck --work sums --rows N --keys N --output DIR
//	duck --work columns --input FILE --output DIR
//	duck --work convert --input FILE --output FILE
//	duck --work summary --input PATH --output FILE
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"runtime"

	"fletch/bench/duck"
)

func main() {
	work := flag.String("work", "wordcount", "benchmark to run: wordcount, groupby, join, tpch, sort, sums or columns; or convert or summary")
	input := flag.String("input", "", "file to read")
	with := flag.String("with", "", "file to join the input with")
	question := flag.Int("question", 1, "number of the group-by or join question")
	number := flag.Int("query", 1, "number of the query of TPC-H")
	rows := flag.Int64("rows", 1e8, "number of rows to sum up")
	keys := flag.Int64("keys", 2e7, "number of distinct keys")
	var c duck.Config
	flag.StringVar(&c.Output, "output", "", "directory for the result")
	flag.IntVar(&c.Cores, "cores", runtime.GOMAXPROCS(0), "cores to use")
	flag.StringVar(&c.Memory, "memory", "", "memory limit, such as 512MB")
	flag.Parse()
	query, write, err := "", duck.Copy, error(nil)
	switch *work {
	case "wordcount":
		query = duck.Count(*input)
	case "groupby":
		query, err = duck.GroupBy(*question, *input)
	case "join":
		query, err = duck.Join(*question, *input, *with)
	case "tpch":
		write = duck.CopyInOrder
		query, err = duck.TPCH(*number, *input)
	case "sort":
		query, write = duck.Sort(*input), duck.CopyLines
	case "sums":
		query = duck.Sums(*rows, *keys)
	case "columns":
		query, write = *input, duck.Columns
	case "convert":
		query, write = *input, duck.Convert
	case "summary":
		query, write = *input, duck.Summary
	default:
		err = fmt.Errorf("there is no benchmark %q: choose wordcount, groupby, join, tpch, sort, sums or columns", *work)
	}
	if err == nil {
		err = write(context.Background(), query, c)
	}
	if err != nil {
		log.Fatal(err)
	}
}
