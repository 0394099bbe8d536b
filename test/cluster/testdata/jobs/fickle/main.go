// Package main is a job whose functions may give other records each time. Its last stage stops before its end, until a
// file exists.
package main

import (
	"errors"
	"flag"
	"iter"
	"maps"
	"math/rand/v2"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

const records, tasks = 4800, 12

// Job writes the same numbers twice: to OUTPUT/before, and after a shuffle to OUTPUT/after.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("fickle", flag.ContinueOnError)
	shape := flags.String("shape", "", "how the numbers are made: map-order, random or count")
	output := flags.String("output", "", "directory for the two outputs")
	wait := flags.String("wait", "", "file that the last tasks wait for")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("fickle")
	before := engine.Range(job, 0, records)
	var after engine.Dataset[int64]
	switch *shape {
	case "map-order":
		after = engine.FlatMap(engine.Range(job, 0, records/10), func(i int64) iter.Seq[int64] {
			set := map[int64]bool{}
			for k := range int64(10) {
				set[10*i+k] = true
			}
			return maps.Keys(set)
		})
	case "random":
		before = engine.Map(before, func(int64) int64 { return rand.Int64() })
		after = before
	default:
		counts := engine.Count(engine.Map(engine.Range(job, 0, 100*records), func(i int64) int64 { return i % records }))
		after = engine.Map(counts, func(c engine.KV[int64, int64]) int64 { return c.Key })
	}
	var seen atomic.Int64
	after = engine.Process(engine.Repartition(after, tasks), func(t *engine.Task, n int64, emit func(int64)) error {
		emit(n)
		if seen.Add(1) <= records*10/tasks {
			return nil
		}
		return t.Do(func() error { return await(*wait) })
	})
	text := func(n int64) string { return strconv.FormatInt(n, 10) }
	textio.Write(engine.Map(before, text), *output+"/before")
	textio.Write(engine.Map(after, text), *output+"/after")
	return job, nil
}

func await(file string) error {
	for {
		if _, err := os.Stat(file); !errors.Is(err, os.ErrNotExist) {
			return err
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func main() { local.Main(Job) }
