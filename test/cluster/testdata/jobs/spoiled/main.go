// Package main is a job whose functions fail on some records.
package main

import (
	"errors"
	"flag"
	"iter"
	"slices"
	"strings"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/textio"
	"fletch/local"
)

// Job counts words in a second pass. It fails at lines that begin with "spoiled", after it has emitted some of their words, and at the count of "rotten".
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("spoiled", flag.ContinueOnError)
	input := flags.String("input", "", "text files")
	output := flags.String("output", "", "directory for the counts")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("spoiled")
	lines := textio.Read(job, *input)
	last := engine.TopN(lines, 1, engine.Desc(func(line string) string { return line }))
	again := engine.Broadcast(lines, last, func(line string, _ []string) iter.Seq[string] { return slices.Values([]string{line}) })
	words := engine.Process(again, func(_ *engine.Task, line string, emit func(string)) error {
		for word := range strings.FieldsSeq(line) {
			emit(word)
		}
		if strings.HasPrefix(line, "spoiled") {
			return errors.New("it is spoiled")
		}
		return nil
	})
	csvio.Write(engine.Map(engine.Count(words), func(kv engine.KV[string, int64]) engine.KV[string, int64] {
		if kv.Key == "rotten" {
			panic("it is rotten")
		}
		return kv
	}), *output)
	return job, nil
}

func main() { local.Main(Job) }
