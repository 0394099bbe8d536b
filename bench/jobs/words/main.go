// Package main counts words like examples/wordcount, but with a tokenizer that is not Fletch's: that of the standard library.
package main

import (
	"flag"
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
	words := engine.FlatMap(textio.Read(job, *input), strings.FieldsSeq)
	csvio.Write(engine.Count(words), *output)
	return job, nil
}

func main() { local.Main(Job) }
