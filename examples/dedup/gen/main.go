// Package main writes shards for the example dedup.
package main

import (
	"flag"
	"fmt"
	"os"

	"fletch/examples/dedup/internal/shards"
)

func main() {
	output := flag.String("output", "shards", "a new directory for the shards")
	mb := flag.Float64("mb", 100, "about how many megabytes of text they hold")
	seed := flag.Uint64("seed", 1, "selects the documents")
	damaged := flag.Bool("damaged", false, "add two truncated shards, a line that is not JSON and a text that is not UTF-8")
	flag.Parse()
	if err := shards.Write(*output, shards.Config{Bytes: int(*mb * 1e6), Seed: *seed, Damaged: *damaged}); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}
