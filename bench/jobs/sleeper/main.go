// Command sleeper stands in for a job whose function keeps a core busy. It sleeps instead, so that a small machine can show what 64 cores would gain.
package main

import (
	"flag"
	"fmt"
	"iter"
	"strconv"
	"time"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/parquetio"
	"fletch/format/textio"
	"fletch/local"
)

// row is a line that begins with its number, in eight digits.
type row struct{ Line string }

func numberOf(line string) int {
	n, err := strconv.Atoi(line[:8])
	if err != nil {
		panic(err)
	}
	return n
}

// Job reads numbered lines, and sleeps for some of them before or after a shuffle. Or it joins them with themselves, after it has given half of them
// the same key.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("sleeper", flag.ContinueOnError)
	input := flags.String("input", "", "files of numbered lines")
	parquet := flags.Bool("parquet", false, "they are Parquet files")
	output := flags.String("output", "", "directory for the result")
	work := flags.String("work", "", "before, after or join")
	every := flags.Int("every", 1, "sleep for one line in so many")
	pause := flags.Duration("sleep", 0, "how long")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("sleeper")
	read := func() engine.Dataset[string] {
		if *parquet {
			return engine.Map(parquetio.Read[row](job, *input), func(r row) string { return r.Line })
		}
		return textio.Read(job, *input)
	}
	sleep := func(n int) int {
		if n%*every == 0 {
			time.Sleep(*pause)
		}
		return n
	}
	switch *work {
	case "before":
		csvio.Write(engine.Count(engine.Map(read(), func(line string) int { return sleep(numberOf(line)) % 10 })), *output)
	case "after":
		csvio.Write(engine.GroupByKey(engine.KeyBy(read(), numberOf), func(n int, _ iter.Seq[string]) iter.Seq[engine.KV[int, int]] {
			return func(yield func(engine.KV[int, int]) bool) { yield(engine.Pair(sleep(n), 1)) }
		}), *output)
	case "join":
		skewed := engine.KeyBy(read(), func(line string) int { n := numberOf(line); return n % 2 * n })
		type line = engine.KV[int, string]
		digits := engine.JoinOn(skewed, engine.KeyBy(read(), numberOf),
			func(l, r *line) engine.Match { return engine.Equal(&l.Key, &r.Key) },
			func(l, _ line) int { return l.Key % 10 })
		csvio.Write(engine.Count(digits), *output)
	default:
		return nil, fmt.Errorf("--work is %q: use before, after or join", *work)
	}
	return job, nil
}

func main() { local.Main(Job) }
