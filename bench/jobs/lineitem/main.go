// Package main copies the table lineitem of TPC-H from Parquet to Parquet, or to a new Delta Lake table.
package main

import (
	"flag"

	"fletch/engine"
	"fletch/format/delta"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/local"
)

type money = engine.Decimal[engine.Places2]

type lineitem struct {
	Order        int64       `fletch:"l_orderkey"`
	Part         int64       `fletch:"l_partkey"`
	Supplier     int64       `fletch:"l_suppkey"`
	Line         int32       `fletch:"l_linenumber"`
	Quantity     money       `fletch:"l_quantity"`
	Price        money       `fletch:"l_extendedprice"`
	Discount     money       `fletch:"l_discount"`
	Tax          money       `fletch:"l_tax"`
	Returned     string      `fletch:"l_returnflag"`
	Status       string      `fletch:"l_linestatus"`
	Shipped      engine.Date `fletch:"l_shipdate"`
	Committed    engine.Date `fletch:"l_commitdate"`
	Received     engine.Date `fletch:"l_receiptdate"`
	Instructions string      `fletch:"l_shipinstruct"`
	Mode         string      `fletch:"l_shipmode"`
	Comment      string      `fletch:"l_comment"`
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("lineitem", flag.ContinueOnError)
	input, output := flags.String("input", "", "Parquet files"), flags.String("output", "", "directory")
	by, table := flags.String("by", "nothing", "partition column"), flags.Bool("delta", false, "write a table")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	var options []sink.Option
	if *by != "nothing" {
		options = append(options, sink.By(*by))
	}
	job := engine.NewJob("lineitem")
	if rows := parquetio.Read[lineitem](job, *input); *table {
		delta.Write(rows, *output, append(options, delta.Create())...)
	} else {
		parquetio.WriteWith(rows, *output, options...)
	}
	return job, nil
}

func main() { local.Main(Job) }
