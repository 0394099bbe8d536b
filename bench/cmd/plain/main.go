// Command plain does the jobs of package gocode without Fletch, as a Go programmer would: with the same functions, a
// goroutine for each core, Go's maps, and common libraries. It keeps everything in memory, and ends at the first error.
//
//	plain --query N --input DIR --output DIR
package main

import (
	"flag"
	"log"
	"os"

	"fletch/bench/gocode"
)

// jobs has the programs by number. Nested Parquet has none, because it would measure only the library that reads it.
var jobs = map[int]func(input, output string){
	gocode.JobTrigrams:        trigrams,
	gocode.JobTermVectors:     termVectors,
	gocode.JobRankedIndex:     rankedIndex,
	gocode.JobAdjacencyLists:  adjacencyLists,
	gocode.JobSelfJoin:        selfJoin,
	gocode.JobKMeans:          kMeans,
	gocode.JobNaiveBayes:      naiveBayes,
	gocode.JobNestedJSON:      nestedJSON,
	gocode.JobMessages:        messages,
	gocode.JobSetsByFold:      sets,
	gocode.JobLargeRecords:    largeRecords,
	gocode.JobStandardLibrary: standardLibrary,
	gocode.JobSmallFiles:      smallFiles,
	gocode.JobGzipFile:        gzipFile,
	gocode.JobRounds:          rounds,
	gocode.JobSetsByReduce:    sets,
	gocode.JobSetsByGroup:     sets,
}

func main() {
	number := flag.Int("query", 1, "number of the job")
	input := flag.String("input", "", "directory of the inputs")
	output := flag.String("output", "", "directory for the result")
	flag.Parse()
	job, ok := jobs[*number]
	if !ok {
		log.Fatalf("there is no plain program for job %d", *number)
	}
	check(os.Mkdir(*output, 0o755))
	job(*input, *output)
	syncAndClose(must(os.Open(*output)))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
