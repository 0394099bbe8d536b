// Package main counts words like examples/wordcount, but splits lines in a closure. FlatMap recognizes strings.FieldsSeq itself and
// replaces it with a tuned splitter. The closure prevents that, so this job measures the path that a user's function takes.
package main

import (
	"flag"
	"iter"
	"strings"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/textio"
	"fletch/local"
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("words", flag.ContinueOnError)
	input := flags.String("input", "", "text file to count")
	output := flags.String("output", "", "directory for the counts")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("words")
	//nolint:gocritic // the closure keeps FlatMap from using its tuned splitter
	words := engine.FlatMap(textio.Read(job, *input), func(line string) iter.Seq[string] { return strings.FieldsSeq(line) })
	csvio.Write(engine.Count(words), *output)
	return job, nil
}

func main() { local.Main(Job) }
