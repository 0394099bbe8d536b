// Package main sorts orders by their ID, from JSON Lines to JSON Lines.
package main

import (
	"flag"

	"github.com/google/uuid"

	"fletch/bench/orders"
	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/local"
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("orders", flag.ContinueOnError)
	input := flags.String("input", "", "JSON Lines file of the orders")
	output := flags.String("output", "", "directory for the sorted orders")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("orders")
	byID := engine.Asc(func(o orders.Order) uuid.UUID { return o.ID })
	jsonio.Write(engine.SortBy(jsonio.Read[orders.Order](job, *input), byID), *output)
	return job, nil
}

func main() { local.Main(Job) }
