// Package main copies a table of PostgreSQL to CSV files, or a CSV file into a table.
package main

import (
	"flag"

	"fletch/connector/postgres"
	"fletch/engine"
	"fletch/format/csvio"
	"fletch/local"
)

type narrow struct {
	ID   int64
	Name string
}

type wide struct {
	ID       int64
	Name     string
	Quantity int32
	Price    engine.Decimal[engine.Places2]
	Day      engine.Date
	Note     string
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("postgres", flag.ContinueOnError)
	url := flags.String("url", "", "the database")
	table := flags.String("table", "", "the table to read or to write")
	isWide := flags.Bool("wide", false, "the table has six columns instead of two")
	input := flags.String("input", "", "CSV file to write into the table")
	output := flags.String("output", "", "directory for the table's rows, if there is no input")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("postgres")
	if *isWide {
		transfer[wide](job, *url, *table, *input, *output)
	} else {
		transfer[narrow](job, *url, *table, *input, *output)
	}
	return job, nil
}

func transfer[T any](job *engine.Job, url, table, input, output string) {
	if input != "" {
		postgres.Write(csvio.Read[T](job, input), url, table)
	} else {
		csvio.Write(postgres.Read[T](job, url, postgres.Table(table)), output)
	}
}

func main() { local.Main(Job) }
