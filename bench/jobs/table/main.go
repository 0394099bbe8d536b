// Package main copies the ids of an Iceberg or Delta Lake table. The benchmarks only plan it.
package main

import (
	"flag"
	"fmt"

	"fletch/engine"
	"fletch/format/delta"
	"fletch/format/iceberg"
	"fletch/format/parquetio"
	"fletch/local"
)

type row struct {
	Day engine.Date `fletch:"day"`
	ID  int64       `fletch:"id"`
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("table", flag.ContinueOnError)
	format := flags.String("format", "", "iceberg or delta")
	input := flags.String("input", "", "directory of the table")
	output := flags.String("output", "", "directory for the ids")
	below := flags.Int64("below", 0, "read only smaller ids (default: all)")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("table")
	switch *format {
	case "iceberg":
		parquetio.Write(iceberg.Read[row](job, *input, idsBelow(*below, iceberg.Where)...), *output)
	case "delta":
		parquetio.Write(delta.Read[row](job, *input, idsBelow(*below, delta.Where)...), *output)
	default:
		return nil, fmt.Errorf("there is no format %q: choose iceberg or delta", *format)
	}
	return job, nil
}

func idsBelow[Option any](limit int64, where func(column, comparison string, values ...any) Option) []Option {
	if limit == 0 {
		return nil
	}
	return []Option{where("id", "<", limit)}
}

func main() { local.Main(Job) }
