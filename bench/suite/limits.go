package suite

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"fletch/bench/report"
	"fletch/client"
	"fletch/engine"
	"fletch/format/textio"
	"fletch/internal/base/coord/jobid"
	"fletch/internal/cluster/api"
	"fletch/test/fakeworker"
)

// limits has real masters plan, schedule and publish sorts of up to 100 TB. The input is a set of sparse files, and the simulated workers
// only report what they would have written.
func limits(ctx context.Context, c Config) (rows []report.Row, err error) {
	turns := make(chan struct{}, 2) // thousands of attempts at once would starve the heartbeats of this process
	sorting := func(w *fakeworker.Worker) {
		w.Attempt = func(_ context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
			turns <- struct{}{}
			defer func() { <-turns }()
			return pretendToSort(job, start)
		}
	}
	for _, size := range []struct{ terabytes, partitions int }{{1, 0}, {100, 0}, {100, 8 * simulatedWorkers}} {
		row := report.Row{Benchmark: fmt.Sprintf("control plane, sort of %d TB", size.terabytes), Contestant: onCluster}
		err := simulated(ctx, c, sorting, func(ctx context.Context, l *localCluster, cluster *client.Client) error {
			done, err := l.sortSparse(ctx, cluster, size.terabytes, size.partitions)
			if err != nil {
				return err
			}
			maps, reduces := done.Stages[len(done.Stages)-2].Tasks, done.Stages[len(done.Stages)-1].Tasks
			row.Benchmark += fmt.Sprintf(", %d x %d tasks", maps, reduces)
			row.Seconds = done.Seconds
			row.PeakMB, err = l.peakOfMasters()
			return err
		})
		if err != nil {
			return rows, fmt.Errorf("%s: %w", row.Benchmark, err)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

const sparseFileBytes = 10e9

func (l *localCluster) sortSparse(ctx context.Context, cluster *client.Client, terabytes, partitions int) (client.Job, error) {
	input, head := filepath.Join(l.dir, "input"), []byte(strings.Repeat("a line.\n", 8<<10))
	if err := os.Mkdir(input, 0o700); err != nil {
		return client.Job{}, err
	}
	for i := range terabytes * 1e12 / sparseFileBytes {
		path := filepath.Join(input, fmt.Sprintf("part-%05d.txt", i))
		if err := cmp.Or(os.WriteFile(path, head, 0o600), os.Truncate(path, sparseFileBytes)); err != nil {
			return client.Job{}, err
		}
	}
	job := engine.NewJob("sort")
	textio.Write(engine.SortBy(textio.Read(job, input), engine.Asc(func(line string) string { return line })), filepath.Join(l.dir, "sorted"))
	graph, err := job.Submission()
	if err != nil {
		return client.Job{}, err
	}
	return l.runUnopened(ctx, cluster, client.Submission{ID: jobid.New("sort"), Graph: graph, Partitions: partitions, SingleAttempts: true})
}

// pretendToSort ends an attempt at once, as if it had spread its split evenly over the partitions.
func pretendToSort(job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
	task, result := start.GetTask(), &api.Result{}
	stage := job.GetStages()[task.GetStage()]
	for i, node := range stage.GetOutputs() {
		if n := stage.GetOutputPartitions()[i]; n > 0 {
			bytes := slices.Repeat([]int64{task.GetSplit().GetBytes()/int64(n) + 1}, int(n))
			result.Shuffles = append(result.Shuffles, &api.ShuffleOutput{Exchange: node, Bytes: bytes})
			continue
		}
		for p := task.GetLo(); p < task.GetHi(); p++ {
			part, err := fakeworker.WritePart(job, start.GetAttempt(), int(node), int(p), "done\n")
			if err != nil {
				return fakeworker.Failed(start, err)
			}
			result.Parts = append(result.Parts, part)
		}
	}
	return fakeworker.Succeeded(start, result)
}
