// Command joins answers the queries of package joins with JoinAll, whose inputs are in the order of the SQL. They are
// written as the guide suggests, and are not to be tuned.
package main

import (
	"flag"
	"fmt"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/local"
)

// query declares the work that writes an answer.
type query func(db database, output string)

// queries are in the order of their numbers.
var queries = []query{
	toCSV(rareKeywords),
	toCSV(releases),
	toCSV(horrorWriters),
	toCSV(creditsByCountry),
	toCSV(betterSuccessors),
	toCSV(awardedCrews),
	toCSV(allCredits),
	toCSV(colleagues),
	toCSV(busyForums),
	toCSV(likedAuthors),
	toCSV(relatedTags),
	toCSV(friendsTags),
	toCSV(repliesToFriends),
	toCSV(triangles),
}

func main() { local.Main(Job) }

// Job declares the query that the flag --query names.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("joins", flag.ContinueOnError)
	number := flags.Int("query", 1, "number of the query")
	input := flags.String("input", "", "directory of the tables")
	output := flags.String("output", "", "directory for the answer")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if *number < 1 || *number > len(queries) {
		return nil, fmt.Errorf("there is no query %d: choose from 1 to %d", *number, len(queries))
	}
	job := engine.NewJob("joins")
	queries[*number-1](database{job, *input}, *output)
	return job, nil
}

func toCSV[T any](answer func(database) engine.Dataset[T]) query {
	return func(db database, output string) { csvio.Write(answer(db), output) }
}
