// Package main sums numbers by so many keys that they don't fit into a small memory. It generates its input, so that
// only the shuffle and the aggregation are measured.
package main

import (
	"flag"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/local"
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("sums", flag.ContinueOnError)
	rows := flags.Int64("rows", 1e8, "number of rows to sum up")
	keys := flags.Int64("keys", 2e7, "number of distinct keys")
	output := flags.String("output", "", "directory for the sums")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("sums")
	numbers := engine.Range(job, 0, *rows)
	keyed := engine.KeyBy(numbers, func(i int64) int64 { return key(i % *keys) })
	sums := engine.Summarize(keyed, func(n, sum *engine.KV[int64, int64]) agg.Columns {
		return agg.Columns{agg.Key(&sum.Key, &n.Key), agg.Sum(&sum.Value, &n.Value)}
	})
	csvio.Write(sums, *output)
	return job, nil
}

// key scatters the numbers below a prime of 32 bits. Different numbers get different keys.
func key(i int64) int64 { return i * 2654435761 % 4294967291 }

func main() { local.Main(Job) }
