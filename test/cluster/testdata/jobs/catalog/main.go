// Package main copies a table of a catalog to CSV, or to another table.
package main

import (
	"flag"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/iceberg"
	"fletch/format/sink"
	"fletch/local"
)

type order struct {
	ID   int64
	Shop string
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("catalog", flag.ContinueOnError)
	catalog := flags.String("catalog", "", "URL of the catalog")
	table := flags.String("table", "", "name of the table")
	output := flags.String("output", "", "directory for the rows")
	copyTo := flags.String("copy", "", "name of a table for the rows, instead of a directory")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("catalog")
	orders := iceberg.Read[order](job, *table, iceberg.Catalog(*catalog))
	if *copyTo != "" {
		iceberg.Write(orders, *catalog, *copyTo, iceberg.Create(), sink.By("shop"))
	} else {
		csvio.Write(orders, *output)
	}
	return job, nil
}

func main() { local.Main(Job) }
