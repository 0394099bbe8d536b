// Package main is a job that uses tables. Its arguments are join OUTPUT ORDERS CUSTOMERS, or append or copy, and OUTPUT ORDERS VERSION.
package main

import (
	"fmt"
	"strconv"

	"fletch/engine"
	"fletch/format/delta"
	"fletch/format/iceberg"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/local"
)

type order struct {
	ID       int64
	Customer string
}

type customer struct{ Name, City string }

type item struct{ Item string }

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	job, output, orders := engine.NewJob("tables"), args[1], args[2]
	if args[0] == "join" {
		textio.Write(engine.JoinOn(delta.Read[order](job, orders), iceberg.Read[customer](job, args[3]),
			func(o *order, c *customer) engine.Match { return engine.Equal(&o.Customer, &c.Name) },
			func(o order, c customer) string { return fmt.Sprintf("%d:%s", o.ID, c.City) }), output)
		return job, nil
	}
	version, err := strconv.ParseInt(args[3], 10, 64)
	job.IgnoreFlags("") // the version stands for the progress of the table
	items := delta.Read[item](job, orders, delta.OnlyNewRows(), delta.Version(version))
	if args[0] == "copy" {
		delta.Write(items, output, delta.Create())
		return job, err
	}
	textio.WriteWith(engine.Map(items, func(i item) string { return i.Item }), output, sink.Append())
	return job, err
}

func main() { local.Main(Job) }
