// Command data makes an input of the benchmarks if it is missing, and prints the path of its file:
//
//	data text       text whose words follow Zipf's law
//	data lines      lines of 100 bytes to sort
//	data x          db-benchmark's first table for joining
//	data big        the table to join it with
//	data hits       page views like those of ClickBench
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"

	"fletch/bench/chunks"
	"fletch/bench/clickbench"
	"fletch/bench/dbbench"
	"fletch/bench/tera"
	"fletch/bench/zipf"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 2 {
		log.Fatal("data: the kind is missing: text, lines, x, big or hits")
	}
	path, err := makeFile(os.Args[1], os.Args[2:])
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(path)
}

// makeFile makes the file described by a kind and its flags.
func makeFile(kind string, args []string) (path string, err error) {
	flags := flag.NewFlagSet("data "+kind, flag.ContinueOnError)
	dir := flags.String("dir", "data", "directory for the file")
	seed := flags.Uint64("seed", 1, "seed of the random numbers")
	file, err := describe(kind, flags, seed)
	if err != nil {
		return "", err
	}
	if err := flags.Parse(args); err != nil {
		return "", err
	}
	described, err := file()
	if err != nil {
		return "", err
	}
	return described.Make(*dir)
}

// describe adds the flags of a kind. It returns a function to call after they are parsed.
func describe(kind string, flags *flag.FlagSet, seed *uint64) (func() (chunks.File, error), error) {
	switch kind {
	case "text":
		bytes := flags.Int64("bytes", 1e9, "size of the text")
		words := flags.Int("words", 1e6, "distinct words to draw from")
		return func() (chunks.File, error) {
			return zipf.File(zipf.Config{Bytes: *bytes, Words: *words, Seed: *seed})
		}, nil
	case "lines":
		lines := flags.Int64("lines", 20e6, "number of lines")
		return func() (chunks.File, error) { return tera.File(tera.Config{Lines: *lines, Seed: *seed}) }, nil
	case "hits":
		rows := flags.Int64("rows", clickbench.Rows, "number of page views")
		return func() (chunks.File, error) { return clickbench.File(*rows, *seed), nil }, nil
	case "x", "big":
		rows := flags.Int64("rows", 10e6, "number of rows")
		medium := flags.Int64("medium", 10e3, "number of distinct values of id2")
		return func() (chunks.File, error) {
			j := dbbench.Join{Rows: *rows, MediumRows: *medium, Seed: *seed}
			if kind == "x" {
				return j.X()
			}
			return j.Big()
		}, nil
	default:
		return nil, fmt.Errorf("data: there is no kind %q: choose text, lines, x, big or hits", kind)
	}
}
