// Package main counts words with a mapper and a reducer in Python, as Hadoop Streaming does.
package main

import (
	"flag"
	"iter"
	"strings"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

// Job pipes the input through the mapper, groups its lines by key, and pipes them through the reducer.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("pipe", flag.ContinueOnError)
	input := flags.String("input", "", "text files (a path, a directory or a glob)")
	output := flags.String("output", "", "directory for the reducer's lines")
	mapper := flags.String("mapper", "mapper.py", "Python script that prints lines of a key, a tab and a value")
	reducer := flags.String("reducer", "reducer.py", "Python script that reads these lines, sorted by key")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("pipe")
	mapped := engine.Pipe(textio.Read(job, *input), "python3", *mapper)
	// Not SortBy, which may divide the lines of one key among partitions, and so among reducers.
	grouped := engine.GroupByKey(engine.KeyBy(mapped, key), func(_ string, lines iter.Seq[string]) iter.Seq[string] { return lines })
	textio.Write(engine.Pipe(grouped, "python3", *reducer), *output)
	return job, nil
}

// key returns the text before the first tab, or the whole line.
func key(line string) string {
	key, _, _ := strings.Cut(line, "\t")
	return key
}

func main() { local.Main(Job) }
