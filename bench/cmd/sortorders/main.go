// Command sortorders does the work of the job orders as a Go programmer would by hand: with encoding/json, in memory, on all cores.
package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"log"
	"os"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"fletch/bench/orders"
)

func main() {
	input := flag.String("input", "", "JSON Lines file of the orders")
	output := flag.String("output", "", "file for the sorted orders")
	flag.Parse()
	if err := sort(*input, *output); err != nil {
		log.Fatal(err)
	}
}

func sort(input, output string) error {
	text, err := os.ReadFile(input)
	if err != nil {
		return err
	}
	lines := slices.Collect(bytes.Lines(text))
	all := make([]*orders.Order, len(lines))
	if err := inParallel(len(all), func(i int) error { return json.Unmarshal(lines[i], &all[i]) }); err != nil {
		return err
	}
	slices.SortFunc(all, func(a, b *orders.Order) int { return bytes.Compare(a.ID[:], b.ID[:]) })
	if err := inParallel(len(all), func(i int) (err error) {
		lines[i], err = json.Marshal(all[i])
		return err
	}); err != nil {
		return err
	}
	text = text[:0]
	for _, line := range lines {
		text = append(append(text, line...), '\n')
	}
	return os.WriteFile(output, text, 0o644)
}

func inParallel(n int, f func(i int) error) error {
	var group errgroup.Group
	cores := runtime.GOMAXPROCS(0)
	for core := range cores {
		group.Go(func() (err error) {
			for i := n * core / cores; i < n*(core+1)/cores && err == nil; i++ {
				err = f(i)
			}
			return err
		})
	}
	return group.Wait()
}
