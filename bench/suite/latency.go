package suite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"fletch/bench/report"
	"fletch/client"
	"fletch/internal/base/coord/jobid"
	"fletch/internal/cluster/plugins"
	"fletch/internal/cluster/submit/describe"
	rep "fletch/report"
)

// twoStageJob is a job of two stages that does nothing. %d makes each plugin different.
const twoStageJob = `// Package main is a job of two stages that does nothing.
package main

import (
	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

// Version makes each plugin different.
const Version = %d

var Seen = Version

// Job writes no lines.
func Job(args []string) (*engine.Job, error) {
	job := engine.NewJob("nothing")
	none := engine.FromSlice(job, []string{"a"})
	textio.Write(engine.Distinct(engine.Filter(none, func(string) bool { return Seen < 0 })), args[0])
	return job, nil
}

func main() { local.Main(Job) }
`

// latency measures a job of two stages that does nothing, from the client's first call to the last reply, and then whole commands.
func latency(ctx context.Context, c Config) (rows []report.Row, err error) {
	const plugins, again = 5, 20
	l, err := startCluster(ctx, c, 3, 4)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	cluster, err := client.Dial(ctx, []string{l.status.Masters[0].Address})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	var fresh, known []time.Duration
	for version := range plugins {
		file, err := l.buildEmptyJob(ctx, c, version)
		if err != nil {
			return nil, err
		}
		for i := range 1 + again/plugins {
			took, err := l.submit(ctx, cluster, file, filepath.Join(l.dir, fmt.Sprintf("out-%d-%d", version, i)))
			if err != nil {
				return nil, err
			}
			if i == 0 {
				fresh = append(fresh, took)
			} else {
				known = append(known, took)
			}
		}
	}
	row := func(name string, times []time.Duration, bound float64) report.Row {
		slices.Sort(times)
		median := times[len(times)/2].Seconds()
		return report.Row{Benchmark: name, Contestant: onCluster, Seconds: median, Targets: []report.Target{report.AtMost("time", 1e3*median, bound, "ms")}}
	}
	commands, err := l.submitCommand(ctx, c, l.emptyJob(0))
	return append([]report.Row{row("empty job, new plugin", fresh, 100), row("empty job, known plugin", known, 50)}, commands...), err
}

// emptyJob returns the file that fletch build writes for one version of the job that does nothing.
func (l *localCluster) emptyJob(version int) string {
	return filepath.Join(l.dir, fmt.Sprintf("nothing-%d.so", version))
}

// buildSource builds a job's source in a directory within the repository's module, so that fletch itself opens the plugin.
func (l *localCluster) buildSource(ctx context.Context, c Config, source []byte, file string) (err error) {
	dir, err := os.MkdirTemp(c.Repository, "job-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := os.WriteFile(filepath.Join(dir, "main.go"), source, 0o666); err != nil {
		return err
	}
	_, err = l.run(ctx, "build", dir, "-o", file)
	return err
}

// buildEmptyJob builds one version of the job that does nothing.
func (l *localCluster) buildEmptyJob(ctx context.Context, c Config, version int) (plugin string, err error) {
	file := l.emptyJob(version)
	if err := l.buildSource(ctx, c, fmt.Appendf(nil, twoStageJob, version), file); err != nil {
		return "", err
	}
	packed, err := plugins.OpenPacked(file)
	if err != nil {
		return "", err
	}
	plugin = strings.TrimSuffix(file, ".so") + "-alone.so"
	return plugin, errors.Join(packed.Plugin(plugin), packed.Close()) // fletch submit sends the plugin without its program, too
}

// submit runs a plugin's job and returns how long it took, without the time to build and describe it.
func (l *localCluster) submit(ctx context.Context, cluster *client.Client, plugin string, args ...string) (time.Duration, error) {
	sha256, _, err := plugins.Sum(plugin)
	if err != nil {
		return 0, err
	}
	program, _, err := plugins.Sum(l.program)
	if err != nil {
		return 0, err
	}
	job, err := describe.Job(ctx, describe.Config{Executable: l.program, Path: plugin, SHA256: sha256, Args: args})
	if err != nil {
		return 0, err
	}
	began := time.Now()
	if err := errors.Join(cluster.PutPlugin(ctx, l.program, program), cluster.GivePlugin(ctx, plugin, sha256)); err != nil {
		return 0, err
	}
	id := jobid.New(job.Graph.Job)
	if _, err := cluster.Submit(ctx, client.Submission{ID: id, Graph: job.Graph, Plugin: sha256, Program: program, Args: args}); err != nil {
		return 0, err
	}
	end, err := cluster.Watch(ctx, id, func(rep.Job) {})
	took := time.Since(began)
	if err == nil && end.State != rep.Succeeded {
		err = fmt.Errorf("the job is %s: %s", end.State, end.Error)
	}
	return took, err
}
