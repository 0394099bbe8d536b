package suite

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/bench/report"
	"fletch/internal/base/text/units"
	rep "fletch/report"
)

const (
	floodJobs   = 120      // before the small job is timed: more than the workers admit
	uploadBytes = 32 << 20 // of each later job
	smallRuns   = 15
)

// sharedCluster is a cluster without quotas that ann floods, and on which bob runs a small job.
type sharedCluster struct {
	*localCluster
	plugin        string
	jobs, uploads atomic.Int64
}

// fairShare times one user's small job on an idle cluster, beside that user's own large job, and while another user floods the cluster.
func fairShare(ctx context.Context, c Config) (rows []report.Row, err error) {
	l, err := startCluster(ctx, c, 3, 2, "--slots=2", "--memory=1GiB")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	l.workDir = l.dir // --file takes relative names
	s := &sharedCluster{localCluster: l}
	if s.plugin, err = l.benchPlugin(ctx, c, "paced"); err != nil {
		return nil, err
	}
	if err := errors.Join(s.addUser(ctx, "ann"), s.addUser(ctx, "bob")); err != nil {
		return nil, err
	}
	idle, err := s.timeSmall(ctx)
	if err != nil {
		return nil, err
	}
	const name = "a small sort"
	rows = []report.Row{{Benchmark: name, Contestant: "alone", Seconds: idle[smallRuns/2]}}
	add := func(contestant string, seconds []float64, notes ...string) {
		rows = append(rows, report.Row{
			Benchmark: name, Contestant: contestant, Seconds: seconds[smallRuns/2], Notes: notes,
			Targets: []report.Target{report.AtMost(fmt.Sprint("the slowest of ", smallRuns), slices.Max(seconds), math.Floor(100*(2*rows[0].Seconds+1))/100, "s")},
		})
	}
	seconds, err := s.besideOwnJob(ctx)
	if err != nil {
		return rows, err
	}
	add("beside the user's tasks of 30 s", seconds)
	seconds, note, err := s.duringFlood(ctx)
	if err == nil {
		add("during another user's flood", seconds, note)
	}
	return rows, err
}

func (s *sharedCluster) addUser(ctx context.Context, name string) error {
	token, err := s.run(ctx, "token", "create", "--master", s.masters(), name)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(s.dir, name), []byte(token), 0o600)
}

// submit submits the sort with flags of the command and of the job, and returns its output too.
func (s *sharedCluster) submit(ctx context.Context, user string, flags []string, args ...string) (j rep.Job, output string, err error) {
	output = filepath.Join(s.dir, fmt.Sprint("out", s.jobs.Add(1)))
	j, err = s.job(ctx, "submit", slices.Concat(flags, []string{"--secret", filepath.Join(s.dir, user), s.plugin, "--output", output}, args)...)
	return j, output, err
}

// timeSmall returns the sorted times of bob's whole command. Each run ships a new file, so that it needs an upload too.
func (s *sharedCluster) timeSmall(ctx context.Context) (seconds []float64, err error) {
	const records = 1 << 16
	for range smallRuns {
		file, err := s.randomFile("small", 64<<10)
		if err != nil {
			return nil, err
		}
		began := time.Now()
		_, output, err := s.submit(ctx, "bob", []string{"--file", file}, fmt.Sprint("--records=", records), "--tasks=4")
		if seconds = append(seconds, time.Since(began).Seconds()); err == nil {
			err = checkCounting(output, records)
		}
		if err != nil {
			return nil, err
		}
		wait(ctx, 500*time.Millisecond) // the other jobs take the cluster back
	}
	slices.Sort(seconds)
	return seconds, nil
}

func (s *sharedCluster) randomFile(name string, bytes int) (string, error) {
	data := make([]byte, bytes)
	rand.Read(data)
	return name, os.WriteFile(filepath.Join(s.dir, name), data, 0o600)
}

func (s *sharedCluster) besideOwnJob(ctx context.Context) (seconds []float64, err error) {
	large, _, err := s.submit(ctx, "bob", []string{"--detach", "--single-attempts"}, "--records=1048576", "--tasks=4", "--before=30s")
	for err == nil && (len(large.Stages) < 2 || large.Stages[1].Running < 4) && large.Error == "" {
		wait(ctx, time.Second)
		large, err = s.job(ctx, "job status", large.ID)
	}
	if err == nil {
		seconds, err = s.timeSmall(ctx)
	}
	if err == nil {
		large, err = s.job(ctx, "job wait", large.ID)
	}
	if err == nil && repeated(&large) > 0 {
		err = fmt.Errorf("%d tasks of the large job ran again", repeated(&large))
	}
	return seconds, err
}

// duringFlood times the small job while ann has a queue of large sorts at the highest priority, and keeps submitting more with uploads.
func (s *sharedCluster) duringFlood(ctx context.Context) (seconds []float64, note string, err error) {
	sort := func(flags ...string) error {
		_, _, err := s.submit(ctx, "ann", append(flags, "--detach", "--priority=10"), "--records=16777216", "--tasks=16", "--before=2s")
		return err
	}
	var g errgroup.Group
	g.SetLimit(4)
	for range floodJobs {
		g.Go(func() error { return sort() })
	}
	if err := g.Wait(); err != nil {
		return nil, "", err
	}
	var done atomic.Bool
	g.Go(func() error {
		for ; !done.Load(); s.uploads.Add(1) {
			file, err := s.randomFile("large", uploadBytes)
			if err == nil {
				err = sort("--file", file)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	seconds, err = s.timeSmall(ctx)
	done.Store(true)
	if err = errors.Join(err, g.Wait()); err == nil {
		note, err = s.describeFlood(ctx)
	}
	return seconds, note, err
}

// describeFlood says what ann has now. It fails if that is no flood.
func (s *sharedCluster) describeFlood(ctx context.Context) (string, error) {
	var status struct {
		Users []struct {
			Running  int `json:"running_jobs"`
			Waiting  int `json:"waiting_jobs"`
			Holdings struct {
				DiskBytes int64 `json:"disk_bytes"`
			}
		}
	}
	out, err := s.run(ctx, "cluster", "status", "--dir", s.dir, "--json")
	if err == nil {
		err = json.Unmarshal([]byte(out), &status)
	}
	if err != nil {
		return "", err
	}
	if len(status.Users) == 0 || status.Users[0].Waiting < floodJobs/2 {
		return "", fmt.Errorf("the flood has ended early: %+v", status.Users)
	}
	ann := status.Users[0]
	return fmt.Sprintf("%d unfinished jobs, %s uploaded meanwhile, %s on the workers' disks",
		ann.Running+ann.Waiting, units.Bytes(s.uploads.Load()*uploadBytes), units.Bytes(ann.Holdings.DiskBytes)), nil
}
