package suite

import (
	"context"
	"errors"
	"path/filepath"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// staticWordCount compares the word count as a static program with the same job as a plugin. Each has a cluster of its own,
// because a worker's spare executor runs the program of the last job.
func staticWordCount(ctx context.Context, c Config) (rows []report.Row, err error) {
	bytes := c.scaled(500e6)
	input, err := text(ctx, c, bytes)
	if err != nil {
		return nil, err
	}
	var contestants []contest.Contestant
	for _, form := range []struct{ name, flag string }{{"plugin", "--static=false"}, {"static program", "--static"}} {
		l, failed := startCluster(ctx, c, 3, 2)
		if failed != nil {
			return nil, failed
		}
		defer func() { err = errors.Join(err, l.stop()) }()
		file := filepath.Join(l.dir, "wordcount.so")
		if _, err := l.run(ctx, "build", form.flag, filepath.Join(c.Repository, "examples/wordcount"), "-o", file); err != nil {
			return nil, err
		}
		contestants = append(contestants, l.contestant(onCluster+", "+form.name, file, inputOutput(input)))
	}
	if rows, err = run(ctx, c, "word count "+size(bytes), bytes, keysAndValues(), contestants...); err != nil {
		return nil, err
	}
	rows[1].Targets = []report.Target{report.AtMost("time of the plugin", rows[1].Seconds/rows[0].Seconds, 1, "times")}
	return rows, nil
}
