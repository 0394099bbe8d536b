package suite

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"fletch/bench/contest"
	"fletch/bench/distant"
	"fletch/bench/report"
)

// longLatency makes each round trip stand out from the noise of starting a process.
const longLatency = 300 * time.Millisecond

// roundTrips counts the requests in a row of a job that has almost nothing to compute: the time that a latency adds, divided by that latency.
func roundTrips(ctx context.Context, c Config) (rows []report.Row, err error) {
	s, err := startS3(ctx, c)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.stop()) }()
	plugin, err := buildPlugin(ctx, c, "examples/wordcount")
	if err != nil {
		return nil, err
	}
	line, file := []byte("to be or not to be\n"), filepath.Join(s.root, "line")
	if err := os.WriteFile(file, line, 0o644); err != nil {
		return nil, err
	}
	if err := s.upload(ctx, c, file, "texts/line.txt"); err != nil {
		return nil, err
	}
	remote, err := distant.Start(ctx, s.endpoint, longLatency)
	if err != nil {
		return nil, err
	}
	defer remote.Close()
	for _, job := range []struct {
		name  string
		flags []string
		most  float64
	}{{"one line", nil, 15}, {"one line into 256 parts", []string{"--partitions=256"}, 32}, {"one line, in a run with a name", []string{"--id=monday"}, 50}} {
		counter := func(name, endpoint string) contest.Contestant {
			return contest.Contestant{Name: name, Program: c.bin("fletch"), Env: slices.Concat(s.env, []string{"AWS_ENDPOINT_URL=" + endpoint}), Args: func(output string) []string {
				return slices.Concat([]string{"run", "--quiet"}, job.flags,
					[]string{plugin, "--input", "s3://" + bucket + "/texts/line.txt", "--output", "s3://" + bucket + "/" + filepath.Base(output)})
			}}
		}
		both, err := run(ctx, c, job.name, int64(len(line)), &inBucket{s.files(), keysAndValues()},
			counter(fromStore, s.endpoint), counter(fmt.Sprintf("%s, %v away", fromStore, longLatency), remote.URL))
		if err != nil {
			return rows, err
		}
		inRow := math.Round((both[1].Seconds - both[0].Seconds) / longLatency.Seconds())
		both[1].Targets = []report.Target{report.AtMost("requests in a row", inRow, job.most, "")}
		rows = append(rows, both...)
	}
	return rows, nil
}
