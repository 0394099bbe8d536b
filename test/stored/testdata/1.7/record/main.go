// This program writes a fixture of version 1.7 into its working directory. record.sh builds it with that release.
package main

import (
	"context"
	"log"
	"net/url"
	"os"
	"os/exec"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/internal/failpoint"
	"fletch/local"
	"fletch/storage/object"
)

type orders = engine.Dataset[order]

var formats = map[string]func(in orders, dir string){
	"csv":  func(in orders, dir string) { csvio.WriteWith(in, dir, sink.Append()) },
	"json": func(in orders, dir string) { jsonio.WriteWith(in, dir, sink.Append()) },
	"text": func(in orders, dir string) { textio.WriteWith(engine.Map(in, order.String), dir, sink.Append()) },

	"arrow":   func(in orders, dir string) { arrowio.WriteWith(in, dir, sink.Append()) },
	"parquet": func(in orders, dir string) { parquetio.WriteWith(in, dir, sink.Append()) },

	"json-gzip":      func(in orders, dir string) { jsonio.WriteWith(in, dir, sink.Append(), sink.Gzip()) },
	"parquet-by-day": func(in orders, dir string) { parquetio.WriteWith(in, dir, sink.Append(), sink.By("day")) },
}

func main() {
	object.Register("store", func(context.Context, string, url.Values) (object.Client, error) { return &bucket{}, nil })
	if os.Args[1] == "die" {
		appendAndDie(os.Args[2], os.Args[3])
	}
	for format := range formats {
		for _, dir := range []string{format, "store://bucket/" + format} {
			appendDay(format, dir, 1)
			if os.Args[1] == "formats" {
				appendDay(format, dir, 2)
			} else if err := exec.Command("/proc/self/exe", "die", format, dir).Run(); err.Error() != "signal: killed" {
				log.Fatal(err)
			}
		}
	}
}

// appendDay appends the orders of a day, and quarantines one more.
func appendDay(format, dir string, day int64) {
	job := engine.NewJob("orders")
	all := engine.FromSlice(job, append(ordersOf(day), order{}))
	valid := engine.Map(all, func(o order) order {
		if o.Number == 0 {
			panic("an order without a number")
		}
		return o
	})
	formats[format](valid, dir)
	_, err := local.Run(context.Background(), job, local.Config{MaxFailedRecords: 1})
	check(err)
}

// appendAndDie is killed when the parts of the second day are in place, just before its commit.
func appendAndDie(format, dir string) {
	points, err := os.MkdirTemp("", "")
	check(err)
	check(failpoint.Arm(points, failpoint.OutputLinked, failpoint.Order{Action: failpoint.Kill, Passage: 1}))
	check(os.Setenv(failpoint.Variable, points))
	_, err = failpoint.Open()
	check(err)
	appendDay(format, dir, 2)
	log.Fatal("the job was not killed")
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
