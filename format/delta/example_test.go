package delta_test

import (
	"context"
	"fmt"

	"fletch/engine"
	"fletch/format/delta"
	"fletch/local"
)

// A job reads two columns of the rows that match a condition. Order 2 was deleted.
func ExampleRead() {
	type order struct {
		ID       int64  `fletch:"id"`
		Customer string `fletch:"customer"`
	}
	orders := delta.Read[order](engine.NewJob("orders"), "testdata/orders", delta.Where("id", ">=", 2))
	fmt.Println(local.Collect(context.Background(), orders))
	// Output: [{3 Bob}] <nil>
}
