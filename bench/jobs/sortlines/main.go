// Package main sorts a text by whole lines, as the peers do. examples/terasort compares only the first ten bytes of each line.
package main

import (
	"flag"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("sortlines", flag.ContinueOnError)
	input := flags.String("input", "", "text file to sort")
	output := flags.String("output", "", "directory for the sorted lines")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("sortlines")
	textio.Write(engine.SortBy(textio.Read(job, *input), engine.Asc(func(line string) string { return line })), *output)
	return job, nil
}

func main() { local.Main(Job) }
