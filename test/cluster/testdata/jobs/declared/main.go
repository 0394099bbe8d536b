// Declared appends the column name of some CSV files to an output. Its flag --declare stands for a change of its code.
package main

import (
	"flag"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
)

type row struct {
	Name string `fletch:"name"`
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("declared", flag.ContinueOnError)
	input := flags.String("input", "", "the files to read")
	output := flags.String("output", "", "the directory to append to")
	all := flags.Bool("all", false, "read all files, not only the new ones")
	declare := flags.String("declare", "", "IgnoreFlags, AllowEqualFiles or AllowRereading")
	flags.String("tag", "", "has no effect")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("declared")
	job.IgnoreFlags("declare")
	var options []csvio.Option
	if !*all {
		options = append(options, source.OnlyNewFiles())
	}
	rows := csvio.Read[row](job, *input, options...)
	switch *declare {
	case "IgnoreFlags":
		job.IgnoreFlags("tag")
	case "AllowEqualFiles":
		engine.AllowEqualFiles(rows)
	case "AllowRereading":
		engine.AllowRereading(rows)
	}
	textio.WriteWith(engine.Map(rows, func(r row) string { return r.Name }), *output, sink.Append())
	return job, nil
}

func main() { local.Main(Job) }
