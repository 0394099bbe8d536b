package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"time"

	"google.golang.org/grpc"

	"fletch/fault"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/render"
	"fletch/report"
)

// Submission describes a job to submit.
type Submission struct {
	ID           string // of lower-case letters, digits and hyphens; Run chooses one if it is empty
	Graph        *plan.Graph
	Plugin       string // SHA-256 of a plugin that the cluster has
	Program      string // SHA-256 of the program that opens the plugin, which the cluster has too
	Args         []string
	User         string
	Partitions   int   // zero: depends on the input's size
	MaxLineBytes int64 // zero: the default
	SplitBytes   int64 // as in local.Config
	// Deadline is how long the job may take from its submission. Zero means no limit.
	Deadline       time.Duration
	SingleAttempts bool // slow tasks get no second attempt beside the first
	// MaxFailedRecords is how many records may be quarantined.
	MaxFailedRecords int
	// MaxFailedShare replaces MaxFailedRecords by a share of each input, from 0 to 1.
	MaxFailedShare float64
	// Profile makes the executors record CPU profiles: see Client.Profiles.
	Profile bool
	// Priority is from -10 to 10. Each step up doubles the job's part of its user's share.
	Priority int
	// LogLevel is the lowest level that the job's log keeps: see Client.Logs. The zero value is slog.LevelInfo.
	LogLevel slog.Level
	// Env and Secrets are variables, by name, that the job's executors get, and no other process. The masters store Env as clear text until
	// the job has ended, and Secrets only encrypted. Secrets are masked in the job's logs, errors and status; an open cluster refuses them.
	Env, Secrets map[string]string
	// Files are files and directories below the working directory, by relative names, of up to 1 GiB together. Submit uploads them. The job's
	// executors find them under the same names.
	Files []string
	// These are as in local.Config. The workers must see the directory Checkpoints.
	Overwrite, Adopt, Resume, KeepCheckpoints bool
	Checkpoints                               string
	// So are these. RunID names the run, which may take several jobs, whereas ID names one job.
	RunID       string
	Lease       time.Duration
	MaxNewFiles int
	MaxNewBytes int64
	Recompute   bool
	Reread      bool
	// Redo and Rebuild are as in local.Config.
	Redo, Rebuild bool
	// CancelWithContext makes Run cancel the job if its context ends, and wait up to 10 seconds for the job's end.
	CancelWithContext bool
	// Waiting is called from another goroutine if Submit takes more than a few seconds, with each new reason for people.
	// Run also calls it if the job has to wait for another one. It may be nil.
	Waiting func(reason string)
}

// Job is a job's report with the user and the time of its submission.
type Job struct {
	report.Job
	User      string    `json:"user"`
	Submitted time.Time `json:"submitted"`
	// Holdings is what the job has of the workers now. It is nil once the job has ended.
	Holdings *report.Holdings `json:"holdings,omitempty"`
}

// Submit adds a job. It may return warnings for people. It refuses a job that reads standard input or writes to standard output.
// With Resume, the error is a *plan.ResumeError if the job has to be described again with the time of its first run, as Run does.
// A job with a RunID or a position may also be refused until another one has ended or was finished, so submit it with Run.
func (c *Client) Submit(ctx context.Context, s Submission) (warnings []string, err error) {
	if s.Graph, warnings, err = s.graph(); err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	request, err := s.request()
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	if len(s.Files) > 0 {
		if request.Environment.Files, err = c.putFiles(ctx, s.Files); err != nil {
			return nil, fmt.Errorf("ship the job's files: %w", err)
		}
	}
	var options []grpc.CallOption
	if len(s.Secrets) > 0 {
		options = append(options, api.Confidential())
	}
	err = c.call(ctx, func(ctx context.Context, master api.ClusterClient) error {
		defer s.reportWaiting(ctx, master)()
		reply, err := master.Submit(ctx, request, options...)
		warnings = append(warnings, reply.GetWarnings()...)
		return err
	})
	return warnings, err
}

// request checks the settings and the environment, and returns a request that lacks only files.
func (s *Submission) request() (*api.SubmitRequest, error) {
	if s.Plugin != "" && s.Program == "" {
		return nil, errors.New("the submission lacks the program that opens its plugin: submit the file of fletch build with Run")
	}
	maxFailed, err := plan.MaxFailed(s.MaxFailedRecords, s.MaxFailedShare)
	if err != nil {
		return nil, err
	}
	r := &api.SubmitRequest{
		Id:      s.ID,
		Plugin:  s.Plugin,
		Program: s.Program,
		Args:    s.Args,
		Graph:   api.GraphOf(s.Graph),
		User:    api.Text(s.User),
		Settings: &api.Settings{
			Partitions:       int32(s.Partitions),
			MaxLineBytes:     s.MaxLineBytes,
			DeadlineMillis:   s.Deadline.Milliseconds(),
			SingleAttempts:   s.SingleAttempts,
			MaxFailedRecords: int32(maxFailed),
			MaxFailedShare:   s.MaxFailedShare,
			Profile:          s.Profile,
			Priority:         int32(s.Priority),
			LogLevel:         int32(s.LogLevel),
		},
	}
	// So local times that the job's functions format are the same on all workers and here.
	r.Graph.Zone = zone()
	if r.Environment, err = s.environment(); err != nil {
		return nil, err
	}
	return r, r.CheckEnvironment()
}

// Job returns a job.
func (c *Client) Job(ctx context.Context, id string) (j Job, err error) {
	reply, err := unary(ctx, c, api.ClusterClient.GetJob, &api.GetJobRequest{Id: id})
	if err != nil {
		return j, err
	}
	return jobOf(reply)
}

// Jobs returns the latest jobs without their stages, the newest first, and the total number of jobs. If limit is zero,
// it is 100.
func (c *Client) Jobs(ctx context.Context, limit int) (jobs []Job, total int, err error) {
	return c.list(ctx, &api.ListJobsRequest{Limit: int32(limit)})
}

// ActiveJobs returns all jobs that have not ended, like Jobs.
func (c *Client) ActiveJobs(ctx context.Context) ([]Job, error) {
	jobs, _, err := c.list(ctx, &api.ListJobsRequest{Limit: math.MaxInt32, Active: true})
	return jobs, err
}

func (c *Client) list(ctx context.Context, r *api.ListJobsRequest) (jobs []Job, total int, err error) {
	reply, err := unary(ctx, c, api.ClusterClient.ListJobs, r)
	if err != nil {
		return nil, 0, err
	}
	jobs, err = jobsOf(reply.GetJobs())
	return jobs, int(reply.GetTotal()), err
}

// Watch calls see whenever a job has changed, at most several times a second, until the job has ended. It returns the
// ended job. Only that has counters and advice: use Job for those of a running job.
func (c *Client) Watch(ctx context.Context, id string, see func(report.Job)) (Job, error) {
	var last Job
	open := func(ctx context.Context, master api.ClusterClient) (grpc.ServerStreamingClient[api.Job], error) {
		return master.WatchJob(ctx, &api.GetJobRequest{Id: id})
	}
	for {
		_, err := stream(ctx, c, open, func(reply *api.Job) (err error) {
			if last, err = jobOf(reply); err == nil && see != nil {
				see(last.Job)
			}
			return err
		})
		if err != nil || Ended(last.State) {
			return last, err
		}
		if err := backoff.Sleep(ctx, searchInterval); err != nil {
			return last, err
		}
	}
}

// Ended reports whether a job in this state has ended.
func Ended(s report.State) bool {
	return s == report.Succeeded || s == report.Failed || s == report.Cancelled
}

// Cancel asks for a job's end. It returns the current job, which may not have ended yet. user is for the job's history, and may be empty;
// a cluster with a secret takes the name from the caller's credentials.
func (c *Client) Cancel(ctx context.Context, id, user string) (j Job, err error) {
	reply, err := unary(ctx, c, api.ClusterClient.CancelJob, &api.CancelJobRequest{Id: id, User: api.Text(user)})
	if err != nil {
		return j, err
	}
	return jobOf(reply)
}

// Explain returns a job's plan as text.
func (c *Client) Explain(ctx context.Context, id string) (text string, err error) {
	reply, err := unary(ctx, c, api.ClusterClient.ExplainJob, &api.GetJobRequest{Id: id})
	return reply.GetText(), err
}

// LogLine is a line that a job's code logged or printed.
type LogLine struct {
	Worker  string    `json:"worker"`
	Attempt string    `json:"attempt"` // empty if the executor itself printed it
	Time    time.Time `json:"time"`
	Level   string    `json:"level"`
	Text    string    `json:"text"` // what was printed, or the message followed by its attributes
	// Message and Attrs are the parts of a line that was logged with engine.Task.Logger. Attrs is an object, as
	// slog.JSONHandler writes the attributes and groups. It is nil if that has more than 8 KiB.
	Message string          `json:"message,omitempty"`
	Attrs   json.RawMessage `json:"attrs,omitempty"`
}

// Logs calls see with each line of a job's log, one worker after the other. With follow, it continues with new lines
// until the job has ended. If the leader changes, it skips the lines that were seen before.
func (c *Client) Logs(ctx context.Context, id string, follow bool, see func(LogLine) error) error {
	seen := make(map[string]int) // number of lines by worker; a worker always sends its lines in the same order
	passed := make(map[string]int)
	request := &api.JobLogsRequest{Id: id, Follow: follow}
	return c.logLines(ctx, request, func() { clear(passed) }, func(l *api.LogLine) error {
		if passed[l.GetWorker()]++; passed[l.GetWorker()] <= seen[l.GetWorker()] {
			return nil
		}
		seen[l.GetWorker()]++
		return see(logLineOf(l))
	})
}

func logLineOf(m *api.LogLine) LogLine {
	line := LogLine{
		Worker: m.GetWorker(), Attempt: m.GetAttempt(), Time: time.Unix(0, m.GetTimeUnixNanos()).UTC(),
		Level: m.GetLevel(), Text: m.GetText(), Message: m.GetMessage(),
	}
	if m.GetAttrs() != "" {
		line.Attrs = json.RawMessage(m.GetAttrs())
	}
	return line
}

// logLines calls see with each line of a log. Each leader sends it from the start, and begin is called before that.
func (c *Client) logLines(ctx context.Context, r *api.JobLogsRequest, begin func(), see func(*api.LogLine) error) (err error) {
	open := func(ctx context.Context, master api.ClusterClient) (grpc.ServerStreamingClient[api.LogLine], error) {
		begin()
		return master.JobLogs(ctx, r)
	}
	for complete := false; !complete && err == nil; {
		complete, err = stream(ctx, c, open, see)
	}
	return err
}

// stream opens a stream at the leader, and calls see with each message. If the stream breaks after its first message, it
// returns false without an error, so that the next call searches for the leader again.
func stream[Reply any](
	ctx context.Context, c *Client,
	open func(context.Context, api.ClusterClient) (grpc.ServerStreamingClient[Reply], error), see func(*Reply) error,
) (complete bool, err error) {
	err = c.call(ctx, func(ctx context.Context, master api.ClusterClient) error {
		replies, err := open(ctx, master)
		for received := false; err == nil; received = true {
			var reply *Reply
			reply, err = replies.Recv()
			if complete = errors.Is(err, io.EOF); err == nil {
				err = see(reply)
			}
			if received && isLeaderError(err) {
				return nil
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		return err
	})
	return complete, err
}

func jobOf(m *api.Job) (Job, error) {
	r, err := m.Report()
	if err != nil {
		return Job{}, fmt.Errorf("read the master's answer: %w", err)
	}
	return Job{Job: render.WithLists(*r), User: m.GetUser(), Submitted: time.Unix(0, m.GetSubmittedUnixNanos()).UTC(), Holdings: m.GetHoldings().Report()}, nil
}

func jobsOf(list []*api.Job) ([]Job, error) {
	jobs := make([]Job, 0, len(list))
	for _, m := range list {
		j, err := jobOf(m)
		if err != nil {
			return nil, err
		}
		jobs = append(jobs, j)
	}
	return jobs, nil
}
