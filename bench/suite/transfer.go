package suite

import (
	"context"
	"fmt"
	"strconv"

	"fletch/bench/report"
)

// transfer measures moving blocks from one worker to another over loopback. They are served, fetched, verified and
// decoded. Both ends share the same cores.
func transfer(ctx context.Context, c Config) ([]report.Row, error) {
	const pkg = "./shuffle/transfer"
	fmt.Fprintf(c.Progress, "go test -bench %s\n", pkg)
	out, err := goRun(ctx, c.Repository, "test", "-run", "^$", "-bench", "^BenchmarkFetch$", "-count", strconv.Itoa(c.Rounds), pkg)
	if err != nil {
		return nil, err
	}
	var rows []report.Row
	for _, bytes := range []int{1000, 20} {
		m := microBenchmark{pkg: pkg, name: fmt.Sprintf("BenchmarkFetch/rows_of_%d_bytes", bytes)}
		row := report.Row{Benchmark: fmt.Sprintf("shuffle between workers, rows of %d bytes", bytes), Contestant: fletch}
		m.metric = "MB/s"
		if row.Rate, err = m.median(out, m.name); err != nil {
			return nil, err
		}
		m.metric = "cpu-s/GB"
		cpu, err := m.median(out, m.name)
		if err != nil {
			return nil, err
		}
		row.CoreRate = 1000 / cpu
		rows = append(rows, row)
	}
	return rows, nil
}

// largeOutput measures the shuffle of one map task in a sort of 100 TB.
func largeOutput(ctx context.Context, c Config) (rows []report.Row, err error) {
	const pkg = "./shuffle/transfer"
	fmt.Fprintf(c.Progress, "go test -bench %s\n", pkg)
	out, err := goRun(ctx, c.Repository, "test", "-run", "^$", "-bench", "^BenchmarkLargeOutput$", "-benchtime", "1x", "-count", strconv.Itoa(c.Rounds), pkg)
	if err != nil {
		return nil, err
	}
	for _, partitions := range []int{1024, 8000} {
		values := map[string]float64{}
		for _, metric := range []string{"write-s", "fetch-s", "peak-MB", "file-MB", "index-MB"} {
			m := microBenchmark{pkg: pkg, metric: metric}
			if values[metric], err = m.median(out, fmt.Sprintf("BenchmarkLargeOutput/%d_partitions", partitions)); err != nil {
				return nil, err
			}
		}
		rows = append(rows, report.Row{
			Benchmark: fmt.Sprintf("shuffle of a 5 GB map task, %d partitions", partitions), Contestant: fletch,
			Seconds: values["write-s"] + values["fetch-s"], PeakMB: values["peak-MB"],
			Notes: []string{fmt.Sprintf("%.1f s to fetch; file %.0f MB, index %.1f MB", values["fetch-s"], values["file-MB"], values["index-MB"])},
		})
	}
	return rows, nil
}
