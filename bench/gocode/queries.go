package gocode

import (
	"embed"

	"fletch/bench/queries"
)

// The numbers of the jobs.
const (
	JobTrigrams = iota + 1
	JobTermVectors
	JobRankedIndex
	JobAdjacencyLists
	JobSelfJoin
	JobKMeans
	JobNaiveBayes
	JobNestedJSON
	JobNestedParquet
	JobMessages
	JobSetsByFold
	JobLargeRecords
	JobStandardLibrary
	JobSmallFiles
	JobGzipFile
	JobRounds
	JobSetsByReduce
	JobSetsByGroup
)

//go:embed queries
var files embed.FS

// Set is the jobs in DuckDB's SQL, where $input stands for the directory of the inputs. The messages hold the same
// orders as the JSON file. python/polars_gocode.py has the jobs for Polars.
var Set = queries.Set{
	Name:   "gocode",
	Files:  files,
	SameAs: map[int]int{JobMessages: JobNestedJSON, JobSetsByReduce: JobSetsByFold, JobSetsByGroup: JobSetsByFold},
}

// Titles describes the jobs, by number.
var Titles = map[int]string{
	JobTrigrams:        "count 3-grams",
	JobTermVectors:     "term vector for each host",
	JobRankedIndex:     "ranked inverted index",
	JobAdjacencyLists:  "adjacency lists",
	JobSelfJoin:        "self-join",
	JobKMeans:          "k-means",
	JobNaiveBayes:      "naive Bayes",
	JobNestedJSON:      "group nested JSON",
	JobNestedParquet:   "group nested Parquet",
	JobMessages:        "group protobuf messages",
	JobSetsByFold:      "sets by Fold",
	JobLargeRecords:    "records of 100 kB",
	JobStandardLibrary: "encoding/json, regexp and net/url",
	JobSmallFiles:      "small files",
	JobGzipFile:        "one gzip file",
	JobRounds:          "100 rounds",
	JobSetsByReduce:    "sets by Reduce",
	JobSetsByGroup:     "sets by GroupByKey",
}
