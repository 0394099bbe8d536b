package suite

import (
	"context"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// wordCount compares the peers with a job that has the standard library's tokenizer.
func wordCount(ctx context.Context, c Config) ([]report.Row, error) {
	t, err := wordCountTask(ctx, c)
	if err != nil {
		return nil, err
	}
	return t.againstPeers(ctx, c, bounds{duckdb: 0.4, base: 1})
}

func wordCountTask(ctx context.Context, c Config) (task, error) {
	file, err := text(ctx, c, c.Bytes)
	return task{
		name: "word count " + size(c.Bytes), work: "wordcount", job: "./jobs/words",
		input: file, bytes: c.Bytes, judge: keysAndValues(),
	}, err
}

// keysAndValues returns a judge for tables of keys and values.
func keysAndValues() *contest.Rows { return &contest.Rows{Header: []string{"key", "value"}} }

// text returns a file of Zipf text.
func text(ctx context.Context, c Config, bytes int64) (file string, err error) {
	return input(ctx, c, "text", "--bytes", number(bytes), "--words", number(int64(c.Words)))
}
