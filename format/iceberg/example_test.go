package iceberg_test

import (
	"context"
	"fmt"

	"fletch/engine"
	"fletch/format/iceberg"
	"fletch/local"
)

func ExampleRead() {
	type order struct {
		Customer string      `fletch:"customer"`
		Day      engine.Date `fletch:"day"`
	}
	job := engine.NewJob("orders")
	orders := iceberg.Read[order](job, "testdata/orders", iceberg.Where("customer", "=", "Ann", "Eve"))
	fmt.Println(local.Collect(context.Background(), orders))
	// Output: [{Ann 1969-12-31} {Eve 2026-04-01}] <nil>
}

// A tag has the schema of its time, when the column customer was still called name.
func ExampleRef() {
	type order struct{ Name string }
	orders := iceberg.Read[order](engine.NewJob("orders"), "testdata/orders", iceberg.Ref("first"))
	fmt.Println(local.Collect(context.Background(), orders))
	// Output: [{Ann} {Bob}] <nil>
}
