// Command gocodedata makes the inputs of jobs/gocode and cmd/plain:
//
//	gocodedata --scale 0.3 --dir DIR
package main

import (
	"flag"
	"log"

	"fletch/bench/gocode/inputs"
)

func main() {
	scale := flag.Float64("scale", 1, "size of the inputs; 1 is the standard size")
	dir := flag.String("dir", "data/gocode", "directory for the inputs")
	flag.Parse()
	if err := inputs.Write(*dir, *scale); err != nil {
		log.Fatal(err)
	}
}
