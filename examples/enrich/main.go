// Package main makes one GET request for each line of its input, and writes the lines with the responses.
package main

import (
	"context"
	"errors"
	"flag"
	"net/http"
	"net/url"
	"strings"
	"time"

	"fletch/engine"
	"fletch/engine/httpcall"
	"fletch/format/jsonio"
	"fletch/format/textio"
	"fletch/local"
)

// request has the whole URL, so a job with another --url does not reuse the saved results.
type request struct{ Line, URL string }

type response struct {
	Line string `json:"line"`
	Body string `json:"body"`
}

func get(ctx context.Context, r request) (response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, r.URL, nil)
	if err != nil {
		return response{}, engine.Final(err)
	}
	req.Header.Set("Idempotency-Key", engine.IdempotencyKey(ctx))
	body, err := httpcall.Do(req)
	return response{r.Line, string(body)}, err
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("enrich", flag.ContinueOnError)
	input := flags.String("input", "", "text files with one item on each line")
	template := flags.String("url", "", "the URL to get, with {} in place of the line")
	concurrency := flags.Int("concurrency", 16, "the most requests at a time")
	rate := flags.Float64("rate", 0, "the most requests a second, for all jobs that call this host (default: no limit)")
	timeout := flags.Duration("timeout", time.Minute, "how long a request may take before it is made again")
	saved := flags.String("saved", "", "directory in which responses are saved for later runs")
	output := flags.String("output", "", "directory for the lines with their responses")
	failed := flags.String("failed", "", "directory for the requests that fail (default: the first one fails the job)")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	service, err := url.Parse(strings.ReplaceAll(*template, "{}", "x"))
	if err != nil || service.Host == "" || !strings.Contains(*template, "{}") {
		return nil, errors.New("--url takes a URL with {} in place of the line, such as 'http://localhost:8080/item?id={}'")
	}
	job := engine.NewJob("enrich")
	requests := engine.Map(textio.Read(job, *input), func(line string) request {
		return request{line, strings.ReplaceAll(*template, "{}", strings.ReplaceAll(url.QueryEscape(line), "+", "%20"))}
	})
	responses, failures := engine.Call(requests, get, engine.CallOptions[request]{
		Name: "enrich", Concurrency: *concurrency, Timeout: *timeout, Saved: *saved,
		Limits: []engine.RateLimit[request]{{Name: service.Host, Rate: *rate}},
	})
	jsonio.Write(responses, *output)
	if *failed != "" {
		jsonio.Write(failures, *failed)
	}
	return job, nil
}

func main() { local.Main(Job) }
