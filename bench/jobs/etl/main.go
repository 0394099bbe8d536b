// Command etl runs jobs that move every record and write Parquet. They are written as the cookbook teaches, and are
// not to be tuned. Package etl has the same jobs in SQL.
package main

import (
	"flag"
	"fmt"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/local"
)

// jobs are in the order of their numbers.
var jobs = []func(in inputs, output string){
	toParquet(sessions),
	toParquet(funnel),
	toParquet(windows),
	toParquet(asOfJoin),
	toParquet(latestRows),
	toParquet(tfidf),
	toParquet(invertedIndex),
	toParquet(triangles),
	toParquet(pageRank),
	toParquet(flattenJSON, sink.By("Country")),
	toParquet(convertCSV),
	toParquet(rewrite),
	toParquet(parseLogs),
	toParquet(explode),
}

func main() { local.Main(Job) }

// Job declares the job that the flag --query names.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("etl", flag.ContinueOnError)
	number := flags.Int("query", 1, "number of the job")
	input := flags.String("input", "", "directory of the inputs")
	output := flags.String("output", "", "directory for the result")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if *number < 1 || *number > len(jobs) {
		return nil, fmt.Errorf("there is no job %d: choose from 1 to %d", *number, len(jobs))
	}
	job := engine.NewJob("etl")
	jobs[*number-1](inputs{job, *input}, *output)
	return job, nil
}

// inputs is the directory that a job reads.
type inputs struct {
	job *engine.Job
	dir string
}

func read[T any](in inputs, table string) engine.Dataset[T] {
	engine.Helper()
	return parquetio.Read[T](in.job, in.dir+"/"+table+".parquet")
}

func toParquet[T any](job func(inputs) engine.Dataset[T], options ...sink.Option) func(inputs, string) {
	return func(in inputs, output string) { parquetio.WriteWith(job(in), output, options...) }
}
