package suite

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/bench/report"
	"fletch/client"
	"fletch/internal/base/coord/jobid"
)

// openPages is how many pages show the job.
const openPages = 100

// pages runs a job of very many tasks alternately with no open page and with many. Then it opens the page in a browser.
func pages(ctx context.Context, c Config) (rows []report.Row, err error) {
	err = simulated(ctx, c, instant, func(ctx context.Context, l *localCluster, cluster *client.Client, stop func()) error {
		key := cluster.PageKey("bench", time.Now().Add(time.Hour))
		var alone, watched []pageRun
		for round := range c.Rounds {
			for _, n := range [][]int{{0, openPages}, {openPages, 0}}[round%2] {
				w, err := l.runWithPages(ctx, cluster, key, n)
				if err != nil {
					return err
				}
				if n == 0 {
					alone = append(alone, w)
				} else {
					watched = append(watched, w)
				}
			}
		}
		status, err := cluster.Status(ctx)
		if err == nil && status.Leader != l.leader() {
			err = fmt.Errorf("the master at %s has lost the lead", l.leader())
		}
		if err != nil {
			return err
		}
		stop()
		open, err := openPage(ctx, c, l, key, watched[0].job)
		if err != nil {
			return err
		}
		seconds := func(w pageRun) float64 { return w.seconds }
		busy := func(w pageRun) float64 { return w.busy }
		const job = "a job of 100,000 tasks"
		rows = []report.Row{
			{Benchmark: job, Contestant: "no page", Seconds: middle(alone, seconds)},
			{Benchmark: job, Contestant: "100 pages", Seconds: middle(watched, seconds), Targets: []report.Target{
				report.AtMost("the leader's time for a page", 100*(middle(watched, busy)-middle(alone, busy))/middle(watched, seconds)/openPages, 2, "% of a core"),
				report.AtMost("time, with 100 pages", middle(watched, seconds)/middle(alone, seconds), 1.1, "times"),
			}},
			{Benchmark: "opening its page", Contestant: "Chromium", Seconds: open, Targets: []report.Target{report.AtMost("opens", open, 1, "s")}},
		}
		return nil
	})
	return rows, err
}

// pageRun is one run of the job.
type pageRun struct {
	job           string
	seconds, busy float64 // the job's time, and the processor time of the leader
}

// middle returns the median of a figure.
func middle(all []pageRun, of func(pageRun) float64) float64 {
	var figures []float64
	for _, w := range all {
		figures = append(figures, of(w))
	}
	slices.Sort(figures)
	return figures[len(figures)/2]
}

// runWithPages runs a job while n pages show it.
func (l *localCluster) runWithPages(ctx context.Context, cluster *client.Client, key string, n int) (w pageRun, err error) {
	before, err := leaderCPU(ctx, l, key)
	if err != nil {
		return w, err
	}
	w.job = jobid.New("many")
	polling, stop := context.WithCancel(ctx)
	var g errgroup.Group
	for range n {
		g.Go(func() error { return pollLikePage(polling, l, key, w.job) })
	}
	done, err := l.manyTasks(ctx, cluster, w.job)
	stop()
	if err = errors.Join(err, g.Wait()); err != nil {
		return w, err
	}
	after, err := leaderCPU(ctx, l, key)
	w.seconds, w.busy = done.Seconds, after-before
	return w, err
}

// pollLikePage makes the requests of one open page, once a second, over persistent connections.
func pollLikePage(ctx context.Context, l *localCluster, key, id string) error {
	browser := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 2}}
	defer browser.CloseIdleConnections()
	read, of := int64(0), "" // the bytes read so far, and the ID of their journal
	for {
		job := "http://" + l.leader() + "/api/v1/jobs/" + id
		_, _, err := get(ctx, browser, job, key, io.Discard)
		if err == nil {
			var n int64
			n, of, err = get(ctx, browser, fmt.Sprintf("%s/journal?from=%d&of=%s", job, read, of), key, io.Discard)
			read += n
		}
		if ctx.Err() != nil {
			return nil
		}
		if err != nil && !errors.Is(err, errMissing) {
			return err
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return nil
		}
	}
}

// leader returns the address of the master that led when the cluster began.
func (l *localCluster) leader() string {
	for _, m := range l.status.Masters {
		if m.Leader {
			return m.Address
		}
	}
	return ""
}

// errMissing is the answer until the job is submitted.
var errMissing = errors.New("not found")

// get reads something from a master. If it is a journal, it also returns the journal's name.
func get(ctx context.Context, by *http.Client, address, key string, into io.Writer) (n int64, journal string, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err != nil {
		return 0, "", err
	}
	r.Header.Set("Authorization", "Bearer "+key)
	answer, err := by.Do(r)
	if err != nil {
		return 0, "", err
	}
	defer answer.Body.Close()
	switch answer.StatusCode {
	case http.StatusOK:
		n, err = io.Copy(into, answer.Body)
		return n, answer.Header.Get("Fletch-Journal"), err
	case http.StatusNotFound:
		return 0, "", errMissing
	}
	reason, err := io.ReadAll(answer.Body)
	return 0, "", errors.Join(fmt.Errorf("%s: %s: %s", address, answer.Status, strings.TrimSpace(string(reason))), err)
}

var cpuSeconds = regexp.MustCompile(`(?m)^process_cpu_seconds_total (\S+)$`)

// leaderCPU returns the processor time that the leader has used.
func leaderCPU(ctx context.Context, l *localCluster, key string) (float64, error) {
	var text strings.Builder
	if _, _, err := get(ctx, http.DefaultClient, "http://"+l.leader()+"/metrics", key, &text); err != nil {
		return 0, err
	}
	found := cpuSeconds.FindStringSubmatch(text.String())
	if found == nil {
		return 0, errors.New("the leader does not say how much processor time it has used")
	}
	return strconv.ParseFloat(found[1], 64)
}

// openPage returns how long a browser takes to show a job, in seconds.
func openPage(ctx context.Context, c Config, l *localCluster, key, id string) (float64, error) {
	cmd := exec.CommandContext(ctx, "go", "run", "./open", "http://"+l.leader()+"/#key="+key, id)
	cmd.Dir = filepath.Join(c.Repository, "test", "browser")
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return 0, fmt.Errorf("open the page: %w\n%s", err, stderr.String())
	}
	return strconv.ParseFloat(strings.TrimSpace(string(out)), 64)
}
