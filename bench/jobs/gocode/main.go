// Command gocode runs the jobs whose work is Go code, with the functions of package gocode. They are written as the
// manual teaches, and are not to be tuned. They also build with release 1.10, so that the suite can compare with it.
package main

import (
	"flag"
	"fmt"
	"iter"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/local"
)

// jobs are in the order of their numbers.
var jobs = []func(job *engine.Job, input, output string){
	toParquet(trigrams),
	toParquet(termVectors),
	toParquet(rankedIndex),
	toParquet(adjacencyLists),
	toParquet(selfJoin),
	toParquet(kMeans),
	toParquet(naiveBayes),
	toParquet(nestedJSON),
	toParquet(nestedParquet),
	toParquet(messages),
	toParquet(setsByFold),
	toParquet(largeRecords),
	toParquet(standardLibrary),
	toParquet(smallFiles),
	toParquet(gzipFile),
	toParquet(rounds),
	toParquet(setsByReduce),
	toParquet(setsByGroup),
}

func main() { local.Main(Job) }

// Job declares the job that the flag --query names.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("gocode", flag.ContinueOnError)
	number := flags.Int("query", 1, "number of the job")
	input := flags.String("input", "", "directory of the inputs")
	output := flags.String("output", "", "directory for the result")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if *number < 1 || *number > len(jobs) {
		return nil, fmt.Errorf("there is no job %d: choose from 1 to %d", *number, len(jobs))
	}
	job := engine.NewJob("gocode")
	jobs[*number-1](job, *input, *output)
	return job, nil
}

func toParquet[T any](result func(job *engine.Job, dir string) engine.Dataset[T]) func(*engine.Job, string, string) {
	return func(job *engine.Job, input, output string) { parquetio.Write(result(job, input), output) }
}

// one adapts a function that makes a single record of a group.
func one[K, V, U any](f func(K, iter.Seq[V]) U) func(K, iter.Seq[V]) iter.Seq[U] {
	return func(key K, values iter.Seq[V]) iter.Seq[U] {
		return func(yield func(U) bool) { yield(f(key, values)) }
	}
}
