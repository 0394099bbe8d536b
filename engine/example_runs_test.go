package engine_test

import (
	"fmt"

	"fletch/engine"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/format/textio"
)

func ExampleAllowRereading() {
	job := engine.NewJob("prices")
	prices := textio.Read(job, "prices.txt")
	engine.AllowRereading(prices) // each night's run appends the list, whether or not it has changed
	textio.WriteWith(prices, "history", sink.Append())
	fmt.Println(job.Err())
	// Output: <nil>
}

func ExampleAllowEqualFiles() {
	job := engine.NewJob("stock")
	counts := textio.ReadWith(job, "inbox", source.OnlyNewFiles())
	engine.AllowEqualFiles(counts) // on a day without sales, the file equals that of the day before
	textio.WriteWith(counts, "counts", sink.Append())
	fmt.Println(job.Err())
	// Output: <nil>
}

func ExampleJob_IgnoreFlags() {
	job := engine.NewJob("orders")
	job.IgnoreFlags("ticket") // --ticket changes every night, and selects no rows
	textio.WriteWith(textio.ReadWith(job, "inbox", source.OnlyNewFiles()), "orders", sink.Append())
	fmt.Println(job.Err())
	// Output: <nil>
}
