// Package main appends the new rows of a Delta Lake table to another table.
package main

import (
	"flag"

	"fletch/engine"
	"fletch/format/delta"
	"fletch/format/sink"
	"fletch/local"
)

// order is a row of both tables.
type order struct {
	ID    int64                          `fletch:"id"`
	Day   engine.Date                    `fletch:"day"`
	Item  string                         `fletch:"item"`
	Price engine.Decimal[engine.Places2] `fletch:"price"`
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("lakehouse", flag.ContinueOnError)
	input := flags.String("input", "", "directory of a Delta Lake table with the columns id, day, item and price")
	output := flags.String("output", "", "directory of the table to which its new rows are appended")
	upTo := flags.Int64("up-to", -1, "last `version` of the table to read; -1 is the latest")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	options := []delta.Option{delta.OnlyNewRows()}
	if *upTo != -1 {
		options = append(options, delta.Version(*upTo))
	}
	job := engine.NewJob("lakehouse")
	orders := delta.Read[order](job, *input, options...)
	delta.Write(orders, *output, delta.Create(), sink.By("day"))
	return job, nil
}

func main() { local.Main(Job) }
