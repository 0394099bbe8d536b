package suite

import (
	"context"
	"fmt"

	"fletch/bench/report"
)

// largeMemory is enough memory to spill nothing.
const largeMemory = 4 << 30

// spill sums 100 million numbers by 20 million keys, with little memory and with plenty. The results are compared with
// DuckDB's, which has plenty of memory.
func spill(ctx context.Context, c Config) ([]report.Row, error) {
	rows, keys := c.scaled(100e6), c.scaled(20e6)
	flags := []string{"--rows", number(rows), "--keys", number(keys)}
	sums := func(bytes int64) entrant {
		return entrant{
			name: fletch + " " + memorySize(bytes), module: c.Module, command: "./jobs/sums", env: withMemory(bytes),
			args: func(output string) []string { return append([]string{"--output", output}, flags...) },
		}
	}
	peer := entrant{name: duckdb, module: c.Module, command: "./cmd/duck", args: func(output string) []string {
		return append([]string{"--work", "sums", "--output", output, "--memory", memorySize(largeMemory)}, flags...)
	}}
	peer.reportsTime = true
	name := fmt.Sprintf("sum %s rows by %s keys", count(rows), count(keys))
	table, err := compete(ctx, c, name, 0, keysAndValues(), peer, sums(largeMemory), sums(c.MemoryBytes))
	if err != nil {
		return nil, err
	}
	large, limited := table[1], &table[2]
	limited.Targets = []report.Target{
		report.AtMost("time of "+large.Contestant, limited.Seconds/large.Seconds, 3, "times"), resident(*limited, c.MemoryBytes),
	}
	return table, nil
}
