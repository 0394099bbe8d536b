// Command joins answers the queries of package joins in two ways.
//
// The files natural_*.go use JoinAll, with the inputs in the order of the SQL. They are written as the guide suggests, and are not
// to be tuned. The files by_hand_*.go use JoinOn and SemiJoinOn, in the best order that we found. The benchmark compares the
// lines of these files, so other files hold only what both ways use.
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
var queries = []struct{ natural, byHand query }{
	{toCSV(rareKeywords), toCSV(rareKeywordsByHand)},
	{toCSV(releases), toCSV(releasesByHand)},
	{toCSV(horrorWriters), toCSV(horrorWritersByHand)},
	{toCSV(creditsByCountry), toCSV(creditsByCountryByHand)},
	{toCSV(betterSuccessors), toCSV(betterSuccessorsByHand)},
	{toCSV(awardedCrews), toCSV(awardedCrewsByHand)},
	{toCSV(allCredits), toCSV(allCreditsByHand)},
	{toCSV(colleagues), toCSV(colleaguesByHand)},
	{toCSV(busyForums), toCSV(busyForumsByHand)},
	{toCSV(likedAuthors), toCSV(likedAuthorsByHand)},
	{toCSV(relatedTags), toCSV(relatedTagsByHand)},
	{toCSV(friendsTags), toCSV(friendsTagsByHand)},
	{toCSV(repliesToFriends), toCSV(repliesToFriendsByHand)},
	{toCSV(triangles), toCSV(trianglesByHand)},
}

func main() { local.Main(Job) }

// Job declares the query that the flag --query names.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("joins", flag.ContinueOnError)
	number := flags.Int("query", 1, "number of the query")
	input := flags.String("input", "", "directory of the tables")
	output := flags.String("output", "", "directory for the answer")
	byHand := flags.Bool("by-hand", false, "join two datasets at a time, in the best known order")
	order := flags.Uint64("order", 0, "seed for a random order of JoinAll's inputs; 0 for the order of the SQL")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if *number < 1 || *number > len(queries) {
		return nil, fmt.Errorf("there is no query %d: choose from 1 to %d", *number, len(queries))
	}
	declare := queries[*number-1].natural
	if *byHand {
		declare = queries[*number-1].byHand
	}
	job := engine.NewJob("joins")
	declare(database{job, *input, *order}, *output)
	return job, nil
}

func toCSV[T any](answer func(database) engine.Dataset[T]) query {
	return func(db database, output string) { csvio.Write(answer(db), output) }
}
