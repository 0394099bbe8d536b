// Command analyses answers the queries of package analyses. They are written as the guide suggests, and are not to be tuned.
package main

import (
	"flag"
	"fmt"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/parquetio"
	"fletch/local"
)

type money = engine.Decimal[engine.Places4]

// tables is the directory that a job reads.
type tables struct {
	job *engine.Job
	dir string
}

// queries are in the order of their numbers.
var queries = []func(in tables, output string){
	toCSV(networkTrouble), toCSV(latestFailures), toCSV(crashingTests), toCSV(slowestSteps), toCSV(spending),
	toCSV(dailyHealth), toCSV(billingAudit), toCSV(unresolvedFailures), toCSV(adoption), toCSV(brokenMain),
}

func main() { local.Main(Job) }

// Job declares the query that the flag --query names.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("analyses", flag.ContinueOnError)
	number := flags.Int("query", 1, "number of the query")
	input := flags.String("input", "", "directory of the tables")
	output := flags.String("output", "", "directory for the answer")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if *number < 1 || *number > len(queries) {
		return nil, fmt.Errorf("there is no query %d: choose from 1 to %d", *number, len(queries))
	}
	job := engine.NewJob("analyses")
	queries[*number-1](tables{job, *input}, *output)
	return job, nil
}

func toCSV[T any](query func(tables) engine.Dataset[T]) func(tables, string) {
	return func(in tables, output string) { csvio.Write(query(in), output) }
}

func read[T any](in tables, table string, options ...parquetio.Option) engine.Dataset[T] {
	engine.Helper()
	return parquetio.Read[T](in.job, in.dir+"/"+table+".parquet", options...)
}
