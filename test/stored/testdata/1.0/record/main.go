// This program writes a fixture of version 1.0 into its working directory. record.sh builds it with that release.
package main

import (
	"context"
	"log"
	"os"
	"syscall"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/textio"
	"fletch/local"
)

func main() {
	job := engine.NewJob("orders")
	// Each of the two sources gets a part. The second has only a record for the quarantine.
	all := engine.Union(engine.FromSlice(job, ordersOf(1)), engine.FromSlice(job, []order{{}}))
	orders := engine.Map(all, func(o order) order {
		if os.Args[1] == "formats-killed" {
			panic(syscall.Kill(os.Getpid(), syscall.SIGKILL))
		}
		if o.Number == 0 {
			panic("an order without a number")
		}
		return o
	})
	csvio.Write(orders, "csv")
	jsonio.Write(orders, "json")
	textio.Write(engine.Map(orders, order.String), "text")
	if _, err := local.Run(context.Background(), job, local.Config{MaxFailedRecords: 1}); err != nil {
		log.Fatal(err)
	}
}
