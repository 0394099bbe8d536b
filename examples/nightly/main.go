// Package main labels the tickets of new JSON Lines files, and writes them to PostgreSQL and to Parquet. It is always safe to run it again.
package main

import (
	"context"
	"errors"
	"flag"
	"net/http"
	"strings"
	"time"

	"fletch/connector/postgres"
	"fletch/engine"
	"fletch/engine/httpcall"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/local"
)

// ticket is a line of the input: one version of a support ticket.
type ticket struct {
	ID       int64     `json:"id"`
	Updated  time.Time `json:"updated"`
	Customer int64     `json:"customer"`
	Text     string    `json:"text"`
	File     string    `fletch:"file"` // set by source.FileName
}

// row is a record of the outputs.
type row struct {
	ID       int64                   `fletch:"id"`
	Updated  time.Time               `fletch:"updated"`
	Customer int64                   `fletch:"customer"`
	Text     string                  `fletch:"text"`
	File     string                  `fletch:"file"`
	Plan     engine.Optional[string] `fletch:"plan"`
	Label    string                  `fletch:"label"`
}

type customer struct {
	ID   int64
	Plan string
}

// request has the URL, so a job with another --service does not reuse the saved results.
type request struct {
	URL string
	Row row
}

func label(ctx context.Context, r request) (row, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, r.URL, strings.NewReader(r.Row.Text))
	if err != nil {
		return row{}, engine.Final(err)
	}
	req.Header.Set("Idempotency-Key", engine.IdempotencyKey(ctx))
	body, err := httpcall.Do(req)
	r.Row.Label = strings.TrimSpace(string(body))
	return r.Row, err
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("nightly", flag.ContinueOnError)
	input := flags.String("input", "", "directory in which JSON Lines files with the members id, updated, customer and text arrive")
	db := flags.String("db", "", "the database with the tables customers and tickets, without a password")
	service := flags.String("service", "", "the URL that answers a POST of a text with its label")
	lake := flags.String("lake", "", "directory for the outputs tickets and failed, and for saved results")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	if *input == "" || *db == "" || *service == "" || *lake == "" {
		return nil, errors.New("--input, --db, --service and --lake are required")
	}
	job := engine.NewJob("nightly")
	tickets := jsonio.ReadWith[ticket](job, *input, source.OnlyNewFiles(), source.FileName("file"))
	customers := postgres.Read[customer](job, *db, postgres.Table("customers"))

	// JoinOn would drop the tickets of unknown customers, and no later run would read them again.
	requests := engine.LeftJoinOn(tickets, customers,
		func(t *ticket, c *customer) engine.Match { return engine.Equal(&t.Customer, &c.ID) },
		func(t ticket, c engine.Optional[customer]) request {
			plan := engine.Optional[string]{Value: c.Value.Plan, Valid: c.Valid}
			return request{*service, row{t.ID, t.Updated, t.Customer, t.Text, t.File, plan, ""}}
		})
	labelled, failed := engine.Call(requests, label, engine.CallOptions[request]{
		Name: "label", Version: "1", Saved: *lake + "/saved", MaxAge: 7 * 24 * time.Hour,
	})

	jsonio.WriteWith(failed, *lake+"/failed", sink.Append())
	postgres.Write(labelled, *db, "tickets",
		postgres.Upsert("id"), postgres.KeepNewer("updated"), postgres.RunColumn("run"))
	parquetio.WriteWith(labelled, *lake+"/tickets", sink.Append())
	return job, nil
}

func main() { local.Main(Job) }
