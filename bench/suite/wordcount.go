package suite

import (
	"context"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// memory is the memory limit for contestants that have a setting for it.
const memory = 600e6

// wordCount is the main contest. It compares Fletch with a hand-written program and with other engines. The targets apply to the
// job with the standard library's tokenizer.
func wordCount(ctx context.Context, c Config) ([]report.Row, error) {
	rows, err := countWords(ctx, c, "word count "+size(c.Bytes), c.Bytes, limit, duckdb, polars, datafusion, fletch, withWords)
	if err != nil {
		return nil, err
	}
	others, own := rows[1:4], &rows[4]
	own.Targets = []report.Target{
		report.AtLeast("speed of the limit", own.Speed[limit], 0.8, "times"),
		report.AtLeast("speed of "+duckdb, own.Speed[duckdb], 2.5, "times"),
		report.AtMost("peak", own.PeakMB, memory/1e6, "MB"),
		memoryTarget(*own, others),
	}
	return rows, nil
}

// wordCountLarge shows that the time is proportional to the input, and that the memory is constant.
func wordCountLarge(ctx context.Context, c Config) ([]report.Row, error) {
	once, err := countWords(ctx, c, "word count "+size(c.Bytes), c.Bytes, limit, fletch)
	if err != nil {
		return nil, err
	}
	four, err := countWords(ctx, c, "word count "+size(4*c.Bytes), 4*c.Bytes, limit, fletch)
	if err != nil {
		return nil, err
	}
	for i := range four {
		if four[i].Contestant == fletch {
			four[i].Targets = []report.Target{
				report.AtMost("time of "+size(c.Bytes), four[i].Seconds/once[i].Seconds, 4.4, "times"),
				report.AtMost("peak", four[i].PeakMB, memory/1e6, "MB"),
			}
		}
	}
	return append(once, four...), nil
}

// small measures the cost of starting, planning, running and ending.
func small(ctx context.Context, c Config) ([]report.Row, error) {
	c.Rounds = 20
	rows, err := countWords(ctx, c, "word count 1 KB", 1000, limit, fletch)
	if err != nil {
		return nil, err
	}
	for i, r := range rows {
		if r.Contestant == fletch {
			rows[i].Targets = []report.Target{report.AtMost("time", 1e3*r.Seconds, 50, "ms")}
		}
	}
	return rows, nil
}

// wordCounters returns the contestants that count words.
func wordCounters(c Config, input string) map[string]entrant {
	counters := map[string]entrant{
		limit:     {name: limit, module: c.Module, command: "./cmd/limit", args: inputOutput(input)},
		fletch:    {name: fletch, module: c.Module, command: "./jobs/words", args: inputOutput(input)},
		withWords: {name: withWords, module: c.Repository, command: "./examples/wordcount", args: inputOutput(input)},
	}
	for _, peer := range peers(c, "wordcount", input) {
		counters[peer.name] = peer
	}
	return counters
}

// inputOutput returns the flags that most programs have, followed by others.
func inputOutput(input string, flags ...string) func(output string) []string {
	return func(output string) []string { return append([]string{"--input", input, "--output", output}, flags...) }
}

// countWords runs a contest of the named contestants on a text of the given size.
func countWords(ctx context.Context, c Config, name string, bytes int64, names ...string) ([]report.Row, error) {
	input, err := text(ctx, c, bytes)
	if err != nil {
		return nil, err
	}
	var entrants []entrant
	for _, name := range names {
		entrants = append(entrants, wordCounters(c, input)[name])
	}
	return compete(ctx, c, name, bytes, keysAndValues(), entrants...)
}

// keysAndValues returns a judge for tables of keys and values.
func keysAndValues() *contest.Rows { return &contest.Rows{Header: []string{"key", "value"}} }

// text returns a file of Zipf text.
func text(ctx context.Context, c Config, bytes int64) (file string, err error) {
	return input(ctx, c, "text", "--bytes", number(bytes), "--words", number(int64(c.Words)))
}
