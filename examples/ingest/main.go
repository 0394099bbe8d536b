// Package main appends the events of new JSON Lines files to Parquet files, with a directory for each day.
package main

import (
	"flag"
	"time"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/local"
)

// event is a line of the input.
type event struct {
	ID      int64     `json:"id"`
	Time    time.Time `json:"time"`
	Message string    `json:"message"`
}

// row is a record of the output.
type row struct {
	ID      int64       `fletch:"id"`
	Time    time.Time   `fletch:"time"`
	Message string      `fletch:"message"`
	Day     engine.Date `fletch:"day"` // in UTC
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("ingest", flag.ContinueOnError)
	input := flags.String("input", "", "directory in which JSON Lines files with the members id, time and message arrive")
	output := flags.String("output", "", "directory to which their events are appended")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("ingest")
	events := jsonio.ReadWith[event](job, *input, source.OnlyNewFiles())
	rows := engine.Map(events, func(e event) row { return row{e.ID, e.Time, e.Message, engine.DateOf(e.Time.UTC())} })
	parquetio.WriteWith(rows, *output, sink.Append(), sink.By("day"))
	return job, nil
}

func main() { local.Main(Job) }
