// Package main calls a service, and then does all that makes the engine run ordinary functions again.
package main

import (
	"context"
	"flag"
	"iter"
	"net/http"
	"slices"
	"strings"
	"time"

	"fletch/engine"
	"fletch/engine/httpcall"
	"fletch/format/textio"
	"fletch/local"
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("calls", flag.ContinueOnError)
	input := flags.String("input", "", "the IDs")
	url := flags.String("url", "", "with {} for the ID")
	output := flags.String("output", "", "directory for the sorted items")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("calls")
	items, _ := engine.Call(textio.Read(job, *input), func(ctx context.Context, id string) (string, error) {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.Replace(*url, "{}", id, 1), nil)
		if err != nil {
			return "", err
		}
		body, err := httpcall.Do(req)
		return string(body), err
	}, engine.CallOptions[string]{Concurrency: 32, Timeout: time.Hour})
	checked := engine.Broadcast(items, items, func(item string, _ []string) iter.Seq[string] {
		if item == "item 7" {
			panic("a bad item")
		}
		return slices.Values([]string{item})
	})
	textio.Write(engine.SortBy(checked, engine.Asc(func(item string) string { return item })), *output)
	return job, nil
}

func main() { local.Main(Job) }
