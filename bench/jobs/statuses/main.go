// Package main counts orders by their status, from JSON Lines to CSV.
package main

import (
	"flag"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/local"
	_ "fletch/storage/s3"
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("statuses", flag.ContinueOnError)
	input := flags.String("input", "", "JSON Lines files of the orders")
	output := flags.String("output", "", "directory for the counts")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	type order struct {
		Status string `json:"status"`
	}
	job := engine.NewJob("statuses")
	csvio.Write(engine.Count(engine.Map(jsonio.Read[order](job, *input), func(o order) string { return o.Status })), *output)
	return job, nil
}

func main() { local.Main(Job) }
