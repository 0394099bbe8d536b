// Package main is a job that is slow for a reason that its flags choose.
package main

import (
	"flag"
	"iter"
	"os"
	"strconv"
	"strings"
	"time"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/textio"
	"fletch/local"
)

// Number is how many numbers have a key.
type Number struct {
	Key     string
	Numbers int
}

const (
	each  = 1 << 17         // numbers in a split of a MiB
	delay = 3 * time.Second // makes a task stand out, also if a busy machine delays the whole job
)

// Job groups numbers by keys.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("causes", flag.ContinueOnError)
	output := flags.String("output", "", "directory for the numbers")
	input := flags.String("input", "", "text files whose words are counted in place of the numbers")
	splits := flags.Int64("splits", 32, "how many splits the numbers have")
	half := flags.Bool("half", false, "half of the numbers have the same key")
	pause := flags.Bool("pause", false, "one key takes a second, because shorter jobs get no advice")
	worker := flags.String("worker", "", "a worker on which each split takes longer")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("causes")
	if *input != "" {
		words := engine.KeyBy(engine.FlatMap(textio.Read(job, *input), strings.FieldsSeq), func(word string) string { return word })
		csvio.Write(engine.GroupByKey(words, count[string]), *output)
		return job, nil
	}
	numbers := engine.Process(engine.Range(job, 0, *splits*each), func(t *engine.Task, n int64, emit func(int64)) error {
		emit(n)
		if n%each > 0 || *worker == "" || !strings.Contains(os.Getenv("TMPDIR"), "/"+*worker+"/") { // the directory is that of the worker
			return nil
		}
		return t.Do(func() error { time.Sleep(delay); return nil })
	})
	keys := engine.KeyBy(numbers, func(n int64) string {
		if *half && n%2 == 0 {
			return "the"
		}
		return strconv.FormatInt(n*2654435761%100_003, 36)
	})
	csvio.Write(engine.GroupByKey(keys, func(key string, all iter.Seq[int64]) iter.Seq[Number] {
		if *pause && key == "0" {
			time.Sleep(time.Second)
		}
		return count(key, all)
	}), *output)
	return job, nil
}

func count[V any](key string, all iter.Seq[V]) iter.Seq[Number] {
	n := 0
	for range all {
		n++
	}
	if key == "the" && n > each { // a few numbers are spelled so in any case
		time.Sleep(delay)
	}
	return func(yield func(Number) bool) { yield(Number{key, n}) }
}

func main() { local.Main(Job) }
