// Package main is a job for tests that break the machines under it. It has three stages with 256 tasks, and moves 64 MiB to the second and
// to the third stage. A record that is lost, doubled or out of order changes its output.
package main

import (
	"flag"
	"fmt"
	"hash/crc32"
	"iter"
	"strconv"
	"strings"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/local"
)

const (
	sources = 200    // tasks of the first stage
	each    = 1024   // records of each task
	groups  = 50_000 // in the second stage
	lines   = 20_000 // in the third
	payload = 300    // bytes of a record
)

// Job declares the job. With 28 partitions, each is large enough for a separate task.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("storm", flag.ContinueOnError)
	output := flags.String("output", "", "directory for the lines")
	moments := flags.String("moments", "", "directory of files STAGE-KEY: at that split, group or line the task waits until the file is gone")
	log := flags.String("log", "", "add two checkpoints and a loop, and append the loop's input to this directory")
	input := flags.String("divided", "", "run the job divided instead, with this input")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if *input != "" {
		return divided(*input, *output, *moments), nil
	}
	job := engine.NewJob("storm")
	var all engine.Dataset[int64]
	if *log == "" {
		all = splits(job)
	} else { // a source with a version, so that single pieces are reused
		all = engine.Repartition(engine.Range(job, 0, sources), 28)
	}
	numbers := engine.FlatMap(waiting(*moments, 0, all, identity), func(split int64) iter.Seq[int64] {
		return func(yield func(int64) bool) {
			for n := split * each; n < (split+1)*each && yield(n); n++ {
			}
		}
	})
	records := engine.Map(numbers, func(n int64) engine.KV[int64, string] { return engine.Pair(n*7919%groups, text(n)) })
	if *log != "" {
		records = engine.Checkpoint(records, "records", "")
	}
	members := engine.GroupByKey(records, func(group int64, texts iter.Seq[string]) iter.Seq[member] {
		return func(yield func(member) bool) {
			place := int64(0)
			for text := range texts {
				if place++; !yield(member{group, place, text}) {
					return
				}
			}
		}
	})
	members = waiting(*moments, 1, members, func(m member) int64 { return m.Group })
	byLine := engine.KeyBy(members, func(m member) int64 { return (m.Group*31 + m.Place) % lines })
	sums := engine.GroupByKey(byLine, func(line int64, members iter.Seq[member]) iter.Seq[engine.KV[int64, string]] {
		return func(yield func(engine.KV[int64, string]) bool) {
			n, sum := 0, crc32.NewIEEE()
			for m := range members {
				n++
				fmt.Fprintln(sum, m)
			}
			yield(engine.Pair(line, fmt.Sprintf("%d records, %08x", n, sum.Sum32())))
		}
	})
	sums = waiting(*moments, 2, sums, func(l line) int64 { return l.Key })
	if *log != "" {
		sums = engine.Checkpoint(sums, "sums", "")
		csvio.WriteWith(sums, *log, sink.Append())
		sums = mix(*moments, sums)
	}
	csvio.Write(sums, *output)
	return job, nil
}

// member is a record in its group.
type member struct {
	Group, Place int64
	Text         string
}

func identity(n int64) int64 { return n }

func text(n int64) string {
	word := strconv.FormatInt(n, 10) + " "
	return strings.Repeat(word, payload/len(word)+1)[:payload]
}

func main() { local.Main(Job) }
