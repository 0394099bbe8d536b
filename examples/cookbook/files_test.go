package cookbook

import (
	"context"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/local"
)

func Example_partitionBy() {
	orders, _ := tables()
	dir, remove := tempOutput()
	defer remove()

	parquetio.WriteWith(orders, dir, sink.By("Customer")) // dir/Customer=ann/...
	if _, err := local.Run(context.Background(), orders.Job(), local.Config{Check: true}); err != nil {
		panic(err)
	}

	type row struct{ ID, Total int64 }
	show(parquetio.Read[row](engine.NewJob("read"), dir,
		source.InDirectories("Customer", "=", "ann"), parquetio.Where("Total", ">", 20)))
	// Unordered output:
	// 1  40
	// 4  30
}
