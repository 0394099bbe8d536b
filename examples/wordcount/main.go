// Package main counts how often each word occurs.
package main

import (
	"flag"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/textio"
	"fletch/local"
)

// Job declares the work. The engine calls it, with the job's arguments, wherever it needs the graph.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("wordcount", flag.ContinueOnError)
	input := flags.String("input", "", "text files to count (a path, a directory or a glob)")
	output := flags.String("output", "", "directory for the counts")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("wordcount")
	lines := textio.Read(job, *input)
	words := engine.Words(lines) // for a tokenizer of your own, use engine.FlatMap
	csvio.Write(engine.Count(words), *output)
	return job, nil
}

func main() { local.Main(Job) }
