// Package main is a job whose flags choose its source, its middle and its outputs. All outputs append, so a record that is written twice shows.
package main

import (
	"context"
	"flag"
	"net/http"
	"strconv"
	"strings"

	"fletch/connector/postgres"
	"fletch/engine"
	"fletch/engine/httpcall"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/local"
	_ "fletch/storage/s3"
)

type record struct {
	ID   int64  `fletch:"id" json:"id"`
	Note string `fletch:"note" json:"note"`
}

// Job declares the job. Its other arguments are the outputs: directories, or table:NAME.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("retried", flag.ContinueOnError)
	from := flags.String("source", "", "files, new (only new files) or table")
	middle := flags.String("middle", "", "none, join, call or checkpoint")
	input := flags.String("input", "", "directory of the files")
	db := flags.String("db", "", "database with the tables input and notes")
	service := flags.String("service", "", "URL to call, with {} in place of the ID")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("retried")
	var records engine.Dataset[record]
	switch *from {
	case "files":
		records = jsonio.Read[record](job, *input)
	case "new":
		records = jsonio.ReadWith[record](job, *input, source.OnlyNewFiles())
	default:
		records = postgres.Read[record](job, *db, postgres.Table("input"))
		engine.AllowRereading(records) // the test empties it between the runs
	}
	switch *middle {
	case "join":
		notes := postgres.Read[record](job, *db, postgres.Table("notes"))
		if *from != "new" { // beside an incremental source, a lookup needs no declaration
			engine.AllowRereading(notes)
		}
		records = engine.JoinOn(records, notes,
			func(r, note *record) engine.Match { return engine.Equal(&r.ID, &note.ID) },
			func(_, note record) record { return note })
	case "call":
		records, _ = engine.Call(records, func(ctx context.Context, r record) (record, error) { return ask(ctx, *service, r.ID) }, engine.CallOptions[record]{Name: "ask"})
	case "checkpoint":
		records = engine.Checkpoint(records, "records", "1")
	}
	for _, output := range flags.Args() {
		if table, ok := strings.CutPrefix(output, "table:"); ok {
			postgres.Write(records, *db, table)
		} else {
			jsonio.WriteWith(records, output, sink.Append())
		}
	}
	return job, nil
}

func ask(ctx context.Context, url string, id int64) (record, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.Replace(url, "{}", strconv.FormatInt(id, 10), 1), nil)
	if err != nil {
		return record{}, engine.Final(err)
	}
	body, err := httpcall.Do(request)
	return record{id, string(body)}, err
}

func main() { local.Main(Job) }
