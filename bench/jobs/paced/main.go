// Command paced sorts numbers, and keeps a core busy for a while with each one before and after that.
package main

import (
	"flag"
	"fmt"
	"time"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

// Job writes the numbers below --records, in order.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("paced", flag.ContinueOnError)
	records := flags.Int64("records", 0, "how many numbers there are: a power of two")
	tasks := flags.Int("tasks", 1, "how many tasks there are before the sort")
	before := flags.Duration("before", 0, "how long each of these takes")
	after := flags.Duration("after", 0, "the same for as many tasks after the sort")
	output := flags.String("output", "", "directory for the numbers")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	// One record in 1021 takes the time for all. That is prime, so each task gets its share of them.
	work := func(n int64, task time.Duration) {
		const every = 1021
		if n%every == 0 {
			for until := time.Now().Add(task * every * time.Duration(*tasks) / time.Duration(*records)); time.Now().Before(until); {
			}
		}
	}
	job := engine.NewJob("paced")
	mixed := engine.Map(engine.Repartition(engine.Range(job, 0, *records), *tasks), func(n int64) int64 {
		work(n, *before)
		return n * 2654435761 % *records // an odd factor permutes them
	})
	textio.Write(engine.Map(engine.SortBy(mixed, engine.Asc(func(n int64) int64 { return n })), func(n int64) string {
		work(n, *after)
		return fmt.Sprint(n)
	}), *output)
	return job, nil
}

func main() { local.Main(Job) }
