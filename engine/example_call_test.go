package engine_test

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"fletch/engine"
)

func ExampleCall() {
	job := engine.NewJob("example")
	// A real function would ask a service, and pass ctx to it.
	price := func(_ context.Context, item string) (string, error) {
		if item == "unicorn" {
			return "", engine.Final(errors.New("no such item"))
		}
		return fmt.Sprint(item, " costs ", len(item)), nil
	}
	items := engine.FromSlice(job, []string{"tea", "unicorn", "coffee", "tea"})
	prices, failures := engine.Call(items, price, engine.CallOptions[string]{
		Concurrency: 8,
		Limits:      []engine.RateLimit[string]{{Name: "shop", Rate: 100}},
	})
	show(engine.Union(prices, engine.Map(failures, func(f engine.Failure[string]) string { return f.Request + ": " + f.Error })))
	// Output:
	// tea costs 3
	// coffee costs 6
	// tea costs 3
	// unicorn: no such item
}

func ExampleCallBatch() {
	job := engine.NewJob("example")
	countWords := func(_ context.Context, lines []string) (counts []int, _ error) {
		for _, line := range lines {
			counts = append(counts, len(strings.Fields(line)))
		}
		return counts, nil
	}
	counts, _ := engine.CallBatch(engine.FromSlice(job, poem), 100, countWords, engine.CallOptions[string]{})
	show(counts)
	// Output:
	// 4
	// 4
	// 5
}
