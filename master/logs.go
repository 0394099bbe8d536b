package master

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/journal"
	"fletch/master/internal/archive"
	"fletch/master/state"
)

const (
	// logTimeout is how long connecting to a worker may take, and how long the worker may pause between lines when it has
	// more to send.
	logTimeout = 5 * time.Second
	// logPollInterval is the pause before a worker that has no log of a running job is asked again.
	logPollInterval = 500 * time.Millisecond
	// maxLogLine is the longest log line in bytes that is passed on.
	maxLogLine = 1 << 20
)

// newWorkerClient returns a client for the logs and stacks of workers. It keeps no connections open, because they are rarely read. It uses no proxy
// and follows no redirect, so it connects only to the worker's address.
func newWorkerClient(creds *trust.Credentials, answerTimeout time.Duration) *http.Client {
	return &http.Client{
		Transport: &http.Transport{
			DialContext: creds.Dialer(logTimeout), DisableKeepAlives: true, ResponseHeaderTimeout: answerTimeout,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// JobLogs sends the lines of a job's log that the workers have. Each worker's lines are in order; lines of several
// workers mix as they arrive. With follow it continues until the job has ended, and also waits for workers that have no
// line yet.
func (s *clusterServer) JobLogs(r *api.JobLogsRequest, stream grpc.ServerStreamingServer[api.LogLine]) error {
	l, err := s.confirmedLeader(stream.Context())
	if err == nil {
		err = s.visible(stream.Context(), r.GetId())
	}
	if err == nil {
		err = l.sendLogs(stream.Context(), r, stream.Send)
	}
	return err
}

// sendLogs calls send with the lines of a job's log: with those that this master has stored, or else with those that the workers have. Of a long log, the
// master has stored only a part.
func (l *leader) sendLogs(ctx context.Context, r *api.JobLogsRequest, send func(*api.LogLine) error) error {
	if r.GetProfile() { // only the workers have profiles
		return l.passLogs(ctx, r, false, send)
	}
	stored, all, err := l.archive.Logs(r.GetId())
	if errors.Is(err, archive.ErrUnknown) {
		return l.passLogs(ctx, r, false, send)
	}
	if err != nil {
		return err
	}
	submitted, err := l.submitted(r.GetId())
	if err == nil && !all && !slices.ContainsFunc(l.workersSince(submitted), func(w state.Worker) bool { return w.Lost }) {
		sent := false
		err = l.passLogs(ctx, r, false, func(line *api.LogLine) error {
			sent = true
			return send(line)
		})
		if sent {
			return errors.Join(err, stored.Close())
		}
	}
	if err == nil {
		err = journal.ReadLogs(stored, func(line journal.LogLine) error {
			return send(&api.LogLine{
				Worker: line.Worker, Attempt: line.Attempt, TimeUnixNanos: submitted.Add(time.Duration(line.At) * time.Microsecond).UnixNano(), Level: line.Level, Text: line.Text,
				Message: line.Message, Attrs: api.Text(string(line.Attrs)),
			})
		})
	}
	return errors.Join(err, stored.Close())
}

// submitted returns when a job was submitted.
func (m *Master) submitted(id string) (time.Time, error) {
	if j := m.replica.Job(id); j != nil {
		return j.Submitted, nil
	}
	return time.Time{}, &api.NotFound{What: "job " + id}
}

// passLogs passes on the lines that the workers have. If all of them are wanted, a worker that does not answer is an error, unless it is lost.
func (l *leader) passLogs(ctx context.Context, r *api.JobLogsRequest, all bool, send func(*api.LogLine) error) error {
	submitted, err := l.submitted(r.GetId())
	if err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	logs := &jobLogs{leader: l, request: r, all: all, receiver: send}
	g.Go(func() error {
		for asked := map[string]bool{}; ; {
			last := logs.last()
			for _, w := range l.workersSince(submitted) {
				if !asked[w.ID] {
					asked[w.ID] = true
					g.Go(func() error { return logs.pass(ctx, w) })
				}
			}
			if last {
				return nil
			}
			if err := logs.pause(ctx); err != nil {
				return err
			}
		}
	})
	return g.Wait()
}

// jobLogs sends the log of one job to a client.
type jobLogs struct {
	leader   *leader
	request  *api.JobLogsRequest
	all      bool       // see passLogs
	sending  sync.Mutex // receiver takes one line at a time
	receiver func(*api.LogLine) error
}

// workersSince returns the workers that may have a log of a job: all except those that were lost before it was submitted.
func (m *Master) workersSince(submitted time.Time) []state.Worker {
	var workers []state.Worker
	m.replica.Read(func(s *state.Machine) { workers = s.Workers() })
	return slices.DeleteFunc(workers, func(w state.Worker) bool { return w.Lost && w.LostAt.Before(submitted) })
}

// last reports whether the workers will have no more lines than they have now.
func (j *jobLogs) last() bool { return !j.request.GetFollow() || j.leader.hasEnded(j.request.GetId()) }

// pause waits before workers are asked again.
func (j *jobLogs) pause(ctx context.Context) error {
	_, err := await(ctx, j.leader, time.After(logPollInterval))
	return err
}

func (j *jobLogs) send(line *api.LogLine) error {
	j.sending.Lock()
	defer j.sending.Unlock()
	return j.receiver(line)
}

var errGone = errors.New("the worker is gone, with any lines that this job logged there")

// pass sends the log of one worker. If the log can't be read, it sends a line that says so.
func (j *jobLogs) pass(ctx context.Context, w state.Worker) error {
	for {
		last := j.last()
		found, err := false, errGone
		if !w.Lost {
			found, err = j.fetch(ctx, w)
		} else if !j.request.GetProfile() {
			found, err = true, j.sendKept(w)
		}
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil && j.all && !w.Lost:
			return fmt.Errorf("read the log of worker %s: %w", w.ID, err)
		case err != nil:
			text := fmt.Sprintf("can't read the log of this worker: %v", err)
			return j.send(&api.LogLine{Worker: w.ID, TimeUnixNanos: time.Now().UnixNano(), Level: "WARN", Text: text})
		case found || last:
			return nil
		}
		if err := j.pause(ctx); err != nil {
			return err
		}
	}
}

// sendKept sends the lines of a worker that has left.
func (j *jobLogs) sendKept(w state.Worker) error {
	lines, missing := j.leader.kept.get(j.request.GetId(), w)
	for _, line := range lines {
		if err := j.send(line); err != nil {
			return err
		}
	}
	return missing
}

// fetch sends a worker's current lines, and with follow also the later ones. found says whether the worker has a log of
// the job.
func (j *jobLogs) fetch(ctx context.Context, w state.Worker) (found bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	address := url.URL{Scheme: "http", Host: w.Address, Path: "/v1/jobs/" + j.request.GetId() + "/logs"}
	if j.request.GetFollow() {
		address.RawQuery = "follow=1"
	}
	if j.request.GetProfile() {
		address.RawQuery += "&profile=1"
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), http.NoBody)
	if err != nil {
		return false, err
	}
	response, err := newWorkerClient(j.leader.config.Credentials, logTimeout).Do(request)
	if err != nil {
		return false, err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
	case http.StatusNotFound:
		return false, nil // no task of the job ran there
	default:
		return false, fmt.Errorf("it answers %s", response.Status)
	}
	stalled := time.AfterFunc(logTimeout, func() { cancel(fmt.Errorf("it sent nothing for %v", logTimeout)) })
	defer stalled.Stop()
	lines := bufio.NewScanner(response.Body)
	lines.Buffer(nil, maxLogLine)
	for {
		if stalled.Reset(logTimeout); j.request.GetFollow() {
			stalled.Stop() // the job may have nothing to log for a long time
		}
		if !lines.Scan() {
			return true, cmp.Or(context.Cause(ctx), lines.Err())
		}
		stalled.Stop() // the client may read slowly
		line, err := lineOf(w, lines.Bytes())
		if err == nil {
			err = j.send(line)
		}
		if err != nil {
			return true, err
		}
	}
}

// lineOf decodes a line from a worker.
func lineOf(w state.Worker, text []byte) (*api.LogLine, error) {
	var line logResponse // a worker leaves out its own name
	if err := json.Unmarshal(text, &line); err != nil {
		return nil, fmt.Errorf("read its answer: %w", err)
	}
	return &api.LogLine{
		Worker: w.ID, Attempt: api.Text(line.Attempt), TimeUnixNanos: line.Time.UnixNano(), Level: api.Text(line.Level), Text: api.Text(line.Text),
		Message: api.Text(line.Message), Attrs: api.Text(string(line.Attrs)),
	}, nil
}
