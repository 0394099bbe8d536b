// Package main is the sort of examples/terasort with a checkpoint before it.
package main

import (
	"flag"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("checkpoint", flag.ContinueOnError)
	input := flags.String("input", "", "text file to sort")
	output := flags.String("output", "", "directory for the sorted lines")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("checkpoint")
	lines := engine.Checkpoint(textio.Read(job, *input), "lines", "")
	textio.Write(engine.SortBy(lines, engine.Asc(func(line string) string { return line[:min(len(line), 10)] })), *output)
	return job, nil
}

func main() { local.Main(Job) }
