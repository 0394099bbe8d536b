package suite

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"fletch/bench/report"
	"fletch/internal/base/coord/backoff"
)

// submitCommand measures the whole command fletch submit on an idle cluster that has the plugin: for a job that does nothing, whose file
// fletch build has made, and for one of 13 tiny stages.
func (l *localCluster) submitCommand(ctx context.Context, c Config, empty string) ([]report.Row, error) {
	const (
		rounds = 11
		pause  = 500 * time.Millisecond // for the workers to replace their spare executors
	)
	// Both jobs need the same program. Otherwise each would find the spare executors of the other one, and have to start its own.
	chain := filepath.Join(l.dir, "chain.so")
	source, err := os.ReadFile(filepath.Join(c.Module, "jobs", "chain", "main.go"))
	if err == nil {
		err = l.buildSource(ctx, c, source, chain)
	}
	if err != nil {
		return nil, err
	}
	var times [2][]float64
	for round := range 1 + rounds {
		for i, plugin := range []string{empty, chain} {
			if err := backoff.Sleep(ctx, pause); err != nil {
				return nil, err
			}
			began := time.Now()
			if _, err := l.run(ctx, "submit", "--master", l.masters(), plugin, filepath.Join(l.dir, fmt.Sprintf("submitted-%d-%d", round, i))); err != nil {
				return nil, err
			}
			if round > 0 { // the first one uploads the plugin
				times[i] = append(times[i], time.Since(began).Seconds())
			}
		}
	}
	median := func(times []float64) float64 { return slices.Sorted(slices.Values(times))[rounds/2] }
	nothing, stages := median(times[0]), median(times[1])
	return []report.Row{
		{Benchmark: "fletch submit, empty job", Contestant: onCluster, Seconds: nothing,
			Targets: []report.Target{report.AtMost("time", 1e3*nothing, 200, "ms")}},
		{Benchmark: "fletch submit, 13 tiny stages", Contestant: onCluster, Seconds: stages,
			Targets: []report.Target{report.AtMost("more than the empty job", 1e3*(stages-nothing), 100, "ms")}},
	}, nil
}
