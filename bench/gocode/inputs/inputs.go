// Package inputs makes the data of package gocode. The same scale gives the same records on every machine.
package inputs

import (
	"path/filepath"
	"runtime"

	"golang.org/x/sync/errgroup"

	"fletch/bench/zipf"
)

// Write fills a directory with the inputs. At scale 1 they have 1.7 GB. The numbers of records and keys grow with the
// scale, and the vocabulary does not.
func Write(dir string, scale float64) error {
	n := func(atScaleOne int) int { return max(1, int(scale*float64(atScaleOne))) }
	words := zipf.NewWords(100_000)
	// The JSON file and the messages have the same orders.
	const ordersPerFile = 5_000
	messageFiles := n(110)
	orders := order(n(55_000))
	inputs := map[string]func(path string) error{
		"text.txt":        text("", n(1_000_000), sentence(words)),
		"pages.jsonl":     text("", n(65_000), asJSON(page(words, n(2_000)))),
		"edges.csv":       text("Src,Dst\n", n(8_000_000), edge(n(800_000))),
		"links.csv":       text("Src,Dst\n", n(25_000)*linksPerNode, link(n(25_000))),
		"itemsets.txt":    text("", n(6_000_000), itemSet(n(1_000_000))),
		"points.parquet":  table(n(400_000), 50_000, point),
		"orders.jsonl":    text("", messageFiles*ordersPerFile, asJSON(orders)),
		"orders.parquet":  table(n(1_200_000), 50_000, order(n(120_000))),
		"messages":        files(messageFiles, ordersPerFile, ".binpb", asMessage(orders)),
		"visits.csv":      text("Page,Visitor,Country\n", n(5_000_000), visit(n(100_000), n(2_000_000))),
		"blobs.parquet":   table(n(7_500), 150, blob(n(1_500))),
		"requests.jsonl":  text("", n(600_000), asJSON(request)),
		"readings":        files(n(20_000), 100, ".jsonl", asJSON(reading(n(10_000)))),
		"readings.csv.gz": text("Device,Status,Time,Value\n", n(10_000_000), readingLine(n(10_000))),
	}
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for name, write := range inputs {
		group.Go(func() error { return write(filepath.Join(dir, name)) })
	}
	return group.Wait()
}
