// Package main is a job that groups the structs of a service from JSON to Parquet, or sorts them from Parquet to JSON.
package main

import (
	"encoding/json"
	"flag"
	"iter"
	"log/slog"
	"net/netip"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/local"
)

type audit struct {
	Number int         `json:"number"`
	Day    engine.Date `json:"day"`
}

type event struct {
	audit
	Level   slog.Level      `json:"level"`
	Client  netip.Addr      `json:"client"`
	Note    *string         `json:"note,omitempty"`
	Labels  map[string]any  `json:"labels"`
	Payload json.RawMessage `json:"payload"`
	Cause   *cause          `json:"cause"`
}

type cause struct {
	Before *cause `json:"before"`
}

func init() {
	engine.RegisterCodec(func(c cause) (json.RawMessage, error) { return json.Marshal(c) }, func(text json.RawMessage) (c cause, err error) {
		err = json.Unmarshal(text, &c)
		return c, err
	})
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("service", flag.ContinueOnError)
	input := flags.String("input", "", "the events")
	back := flags.Bool("back", false, "read Parquet and write JSON")
	output := flags.String("output", "", "directory for the events")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("service")
	if *back {
		jsonio.Write(engine.SortBy(parquetio.Read[event](job, *input), engine.Asc(func(e event) int { return e.Number })), *output)
		return job, nil
	}
	byClient := engine.KeyBy(jsonio.Read[event](job, *input), func(e event) netip.Addr { return e.Client })
	parquetio.Write(engine.GroupByKey(byClient, func(_ netip.Addr, all iter.Seq[event]) iter.Seq[event] { return all }), *output)
	return job, nil
}

func main() { local.Main(Job) }
