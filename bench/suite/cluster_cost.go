package suite

import (
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"time"

	"fletch/bench/contest"
	"fletch/bench/gocode"
	"fletch/bench/report"
	"fletch/internal/base/coord/backoff"
)

// The contestants in the benchmarks of a cluster.
const (
	embedded  = "one process"
	onCluster = "cluster"
)

// The targets for the time on a local cluster divided by that in one process.
const (
	clusterBound     = 1.1
	clusterLoopBound = 1.3
)

// clusterCost compares one process with three masters and two workers that together have a slot for each core.
func clusterCost(ctx context.Context, c Config) (rows []report.Row, err error) {
	l, err := startCluster(ctx, c, 3, 2, "--slots", strconv.Itoa(max(runtime.NumCPU()/2, 1)))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	return inTurn(ctx, c, l.goJobs, l.wordCount)
}

func (l *localCluster) goJobs(ctx context.Context, c Config) ([]report.Row, error) {
	db, err := newDatabase(ctx, c, goWorkload, 1)
	if err != nil {
		return nil, err
	}
	db.name += " on a cluster"
	own, err := db.entrant(c).prepare(ctx, c)
	if err != nil {
		return nil, err
	}
	own.Name = embedded
	plugin, err := l.benchPlugin(ctx, c, path.Base(db.job))
	if err != nil {
		return nil, err
	}
	cluster := l.contestant(plugin, own.Args)
	cluster.Servers = nil // measuring their memory would take another round
	results, err := db.ask(ctx, c, own, cluster)
	if err != nil {
		return results.rows(), err
	}
	for _, r := range results {
		r.own().PeakMB = 0 // it is that of the client
		b := bounds{}
		if r.query == gocode.JobKMeans || r.query == gocode.JobRounds {
			b[embedded] = clusterLoopBound
		}
		compare(r.rows, b)
	}
	means := db.means(results)
	compare(means, bounds{embedded: clusterBound})
	return append(results.rows(), means...), nil
}

// wordCount runs the example, on a text and on an empty file.
func (l *localCluster) wordCount(ctx context.Context, c Config) ([]report.Row, error) {
	const example = "./examples/wordcount"
	bytes := c.scaled(500e6)
	file, err := text(ctx, c, bytes)
	if err != nil {
		return nil, err
	}
	own, err := entrant{name: embedded, module: c.Repository, command: example, args: inputOutput(file)}.prepare(ctx, c)
	if err != nil {
		return nil, err
	}
	plugin, err := l.plugin(ctx, c, example)
	if err != nil {
		return nil, err
	}
	name := "word count " + size(bytes) + " on a cluster"
	rows, err := run(ctx, c, name, bytes, keysAndValues(), own, l.contestant(plugin, own.Args))
	if err != nil {
		return nil, err
	}
	compare(rows, bounds{embedded: clusterBound})
	empty, err := text(ctx, c, 0)
	if err != nil {
		return rows, err
	}
	seconds, err := l.timeOnIdleCluster(ctx, l.contestant(plugin, inputOutput(empty)))
	if err != nil {
		return rows, err
	}
	return append(rows, report.Row{
		Benchmark: "fletch submit, empty job", Contestant: onCluster, Seconds: seconds,
		Targets: []report.Target{report.AtMost("time", 1e3*seconds, 200, "ms")},
	}), nil
}

// timeOnIdleCluster returns the median seconds of a short job's whole command.
func (l *localCluster) timeOnIdleCluster(ctx context.Context, job contest.Contestant) (float64, error) {
	const (
		rounds = 11
		pause  = 500 * time.Millisecond // for the workers to replace their spare executors
	)
	var times []float64
	for round := range rounds {
		if err := backoff.Sleep(ctx, pause); err != nil {
			return 0, err
		}
		began := time.Now()
		if _, err := l.run(ctx, job.Args(filepath.Join(l.dir, fmt.Sprint("output-", round)))...); err != nil {
			return 0, err
		}
		times = append(times, time.Since(began).Seconds())
	}
	slices.Sort(times)
	return times[rounds/2], nil
}
