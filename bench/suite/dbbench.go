package suite

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// questions are the group-by questions of db-benchmark that are used here, with the columns of their results. Sums and
// means of floats may differ in their last digits.
var questions = []struct {
	number int
	about  string
	result contest.Rows
}{
	{1, "sum v1 by id1", contest.Rows{Header: []string{"key", "value"}}},
	{2, "sum v1 by id1, id2", contest.Rows{Header: []string{"id1", "id2", "value"}}},
	{3, "sum v1, mean v3 by id3", contest.Rows{Header: []string{"key", "v1", "v3"}, Floats: []string{"v3"}}},
	{4, "mean v1 to v3 by id4", contest.Rows{Header: []string{"key", "v1", "v2", "v3"}, Floats: []string{"v1", "v2", "v3"}}},
	{5, "sum v1 to v3 by id6", contest.Rows{Header: []string{"key", "v1", "v2", "v3"}, Floats: []string{"v3"}}},
	{10, "sum v3, count by id1 to id6", contest.Rows{
		Header: []string{"id1", "id2", "id3", "id4", "id5", "id6", "v3", "count"}, Floats: []string{"v3"},
	}},
}

// groupBy lets Fletch and its peers answer the questions. All read the same CSV file and write CSV files to the disk.
func groupBy(ctx context.Context, c Config) (rows []report.Row, err error) {
	file, err := input(ctx, c, "groupby", "--rows", number(c.scaled(10e6)), "--groups", number(min(100, c.scaled(10e6))))
	if err != nil {
		return nil, err
	}
	for i := range questions {
		more, err := groupByQuestion(ctx, c, i, file, "")
		if err != nil {
			return rows, err
		}
		rows = append(rows, more...)
	}
	return rows, nil
}

// groupByQuestion runs the contest for question i on a file. from is added to the name of its rows.
func groupByQuestion(ctx context.Context, c Config, i int, file, from string) ([]report.Row, error) {
	q := questions[i]
	q.result.Header = slices.Clone(q.result.Header) // each contest needs a separate judge
	name := fmt.Sprintf("q%d%s: %s", q.number, from, q.about)
	return query(ctx, c, name, &q.result, "groupby", file, "--question", strconv.Itoa(q.number))
}

// join lets Fletch and its peers join a table with another one that has a tenth of its rows.
func join(ctx context.Context, c Config) ([]report.Row, error) {
	flags := []string{"--rows", number(c.scaled(10e6)), "--medium", number(c.scaled(1e6))}
	x, err := input(ctx, c, "x", flags...)
	if err != nil {
		return nil, err
	}
	medium, err := input(ctx, c, "medium", flags...)
	if err != nil {
		return nil, err
	}
	name := fmt.Sprintf("join %s rows with %s", count(c.scaled(10e6)), count(c.scaled(1e6)))
	result := &contest.Rows{Header: []string{"id1", "id2", "id3", "id4", "id5", "id6", "v1", "v2"}, Floats: []string{"v1", "v2"}}
	return query(ctx, c, name, result, "join", x, "--with", medium)
}

// query lets a job and its peers do the same work on a file, with the same flags.
func query(ctx context.Context, c Config, name string, result *contest.Rows, job, file string, flags ...string) ([]report.Row, error) {
	info, err := os.Stat(file)
	if err != nil {
		return nil, err
	}
	own := entrant{name: fletch, module: c.Module, command: "./jobs/" + job, args: inputOutput(file, flags...)}
	rows, err := compete(ctx, c, name, info.Size(), result, append(peers(c, job, file, flags...), own)...)
	if err != nil {
		return nil, err
	}
	rows[len(rows)-1].Targets = peerTargets(rows)
	return rows, nil
}
