// Package main copies records from files to outputs. It uses only what version 1.9 has, because a test also builds it
// with that.
package main

import (
	"flag"
	"strings"

	"fletch/connector/postgres"
	"fletch/engine"
	"fletch/format/delta"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/local"
	_ "fletch/storage/s3"
)

type record struct {
	ID   int64  `fletch:"id" json:"id"`
	Note string `fletch:"note" json:"note"`
}

// Job declares the job. Its other arguments are the outputs: directories, table:NAME or delta:DIRECTORY.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("upgraded", flag.ContinueOnError)
	name := flags.String("name", "upgraded", "name of the job")
	input := flags.String("input", "", "directory of the files")
	db := flags.String("db", "", "database of the tables")
	compact := flags.Bool("compact", false, "compact a directory in place")
	replace := flags.Bool("replace", false, "replace a directory with the records of all files")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob(*name)
	switch dir := flags.Arg(0); {
	case *compact:
		jsonio.WriteWith(jsonio.Read[record](job, dir), dir, sink.Replace(), sink.CopyOf(dir))
	case *replace:
		jsonio.WriteWith(jsonio.Read[record](job, *input), dir, sink.Replace())
	default:
		appendTo(jsonio.ReadWith[record](job, *input, jsonio.OnlyNewFiles()), *db, flags.Args())
	}
	return job, nil
}

func appendTo(records engine.Dataset[record], db string, outputs []string) {
	for _, output := range outputs {
		switch kind, name, _ := strings.Cut(output, ":"); kind {
		case "table":
			postgres.Write(records, db, name)
		case "delta":
			delta.Write(records, name, delta.Create())
		default:
			jsonio.WriteWith(records, output, sink.Append())
		}
	}
}

func main() { local.Main(Job) }
