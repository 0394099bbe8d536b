package suite

import (
	"context"
	"errors"
	"fmt"

	"fletch/bench/report"
)

// scaling measures the benefit of more workers. Each worker is limited to half a core. Masters and clients are not
// limited, but share the rest of the machine.
func scaling(ctx context.Context, c Config) (rows []report.Row, err error) {
	bytes := c.Bytes / 4
	input, err := text(ctx, c, bytes)
	if err != nil {
		return nil, err
	}
	for _, workers := range []int{1, 2, 4} {
		row, err := c.throttledWordCount(ctx, workers, input, bytes)
		if err != nil {
			return rows, err
		}
		if len(rows) > 0 {
			faster := rows[0].Seconds / row.Seconds
			row.Targets = []report.Target{report.AtLeast("speed of one worker", faster, 0.7*float64(workers), "times")}
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// throttledWordCount counts words on the given number of workers, each limited to half a core.
func (c Config) throttledWordCount(ctx context.Context, workers int, input string, bytes int64) (row report.Row, err error) {
	l, err := startCluster(ctx, c, 1, workers)
	if err != nil {
		return row, err
	}
	var release []func() error
	defer func() {
		err = errors.Join(err, l.stop())
		for _, r := range release {
			err = errors.Join(err, r())
		}
	}()
	for _, w := range l.status.Workers {
		r, err := throttle(w.PID)
		if err != nil {
			return row, err
		}
		release = append(release, r)
	}
	plugin, err := l.plugin(ctx, c, "examples/wordcount")
	if err != nil {
		return row, err
	}
	name := fmt.Sprintf("word count %s, workers of half a core: %d", size(bytes), workers)
	rows, err := run(ctx, c, name, bytes, keysAndValues(), l.contestant(onCluster, plugin, inputOutput(input)))
	if err != nil {
		return row, err
	}
	return rows[0], nil
}
