// Package main is a job with two outputs that append, so that its runs keep a record and take turns.
package main

import (
	"fletch/engine"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
)

// Job appends the lines of the new files in the directory in to results/a and results/b.
func Job([]string) (*engine.Job, error) {
	job := engine.NewJob("appends")
	lines := textio.ReadWith(job, "in", source.OnlyNewFiles())
	textio.WriteWith(lines, "results/a", sink.Append())
	textio.WriteWith(lines, "results/b", sink.Append())
	return job, nil
}

func main() { local.Main(Job) }
