// Package main runs one operator that holds data on generated rows of a chosen shape. It writes only a checksum of the
// result, so that little but the operator is measured.
package main

import (
	"flag"
	"fmt"

	"fletch/engine"
	"fletch/local"
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("sweep", flag.ContinueOnError)
	name := flags.String("operator", "Distinct", "the operator to run")
	output := flags.String("output", "", "directory for the checksums")
	var s shape
	flags.Int64Var(&s.rows, "rows", 6e6, "number of rows")
	flags.Int64Var(&s.keys, "keys", 6e6, "number of possible keys")
	flags.StringVar(&s.order, "order", "random", "order of the keys: random, increasing or decreasing")
	flags.StringVar(&s.skew, "skew", "none", "frequencies of the keys: none, zipf, or hot for one key in every other row")
	flags.IntVar(&s.width, "width", 12, "bytes of a key, at least 8; all but the last 8 are the same in all keys")
	flags.IntVar(&s.record, "record", 0, "bytes of the record of which a key is the beginning, if that is longer than the key")
	flags.Int64Var(&s.keep, "keep", 1, "a filter keeps one of so many rows")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	operator, ok := operators[*name]
	if !ok {
		return nil, fmt.Errorf("there is no operator %q", *name)
	}
	if err := s.check(); err != nil {
		return nil, err
	}
	job := engine.NewJob("sweep")
	operator(job, s, *output)
	return job, nil
}

func main() { local.Main(Job) }
