// Package main copies the columns id and name from one table of PostgreSQL to another, exactly once.
package main

import (
	"errors"
	"flag"

	"fletch/connector/postgres"
	"fletch/engine"
	"fletch/local"
)

type row struct {
	ID   int64
	Name engine.Optional[string]
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("postgres", flag.ContinueOnError)
	url := flags.String("url", "", "the database, without a password, such as postgres://user@host/database")
	from := flags.String("from", "", "the table to read, which has the columns id bigint and name text")
	to := flags.String("to", "", "an existing table, to which the rows are appended")
	visible := flags.Bool("visible-rows", false, "copy only the rows that row-level security shows to the user")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	if *url == "" || *from == "" || *to == "" {
		return nil, errors.New("--url, --from and --to are required")
	}
	job := engine.NewJob("postgres")
	var options []postgres.ReadOption
	if *visible {
		options = append(options, postgres.VisibleRows())
	}
	rows := postgres.Read[row](job, *url, postgres.Table(*from), options...)
	postgres.Write(rows, *url, *to)
	return job, nil
}

func main() { local.Main(Job) }
