package master

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc"

	"fletch/fault"
	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/internal/driver/control/view"
	"fletch/master/internal/replica"
	"fletch/master/state"
	"fletch/report"
)

// clusterServer serves the part of the masters' API that clients use.
type clusterServer struct {
	api.UnimplementedClusterServer
	*Master
}

// watchInterval is how often a watcher is told about a job's changes at most. The end of a job is sent at once.
const watchInterval = 100 * time.Millisecond

// inspectJob returns a job with its running attempts, and what it waits for.
func (l *leader) inspectJob(ctx context.Context, id string) (s *state.Job, running []view.Attempt, waits string, err error) {
	err = l.do(ctx, func() {
		s = l.replica.Job(id)
		if s != nil && !s.Status.Ended() {
			s = new(*s) // the snapshot is shared
			s.Usage = l.lead.Usage(id)
			running, waits = l.lead.Running(id), l.lead.Waits(id)
		}
	})
	if err == nil && s == nil {
		err = &api.NotFound{What: "job " + id}
	}
	return s, running, waits, err
}

// job describes a job as the leader knows it. It does so outside the loop, because many clients may watch a job with
// many attempts. Progress bars show neither advice nor counters, so a watched job has them only at its end.
func (l *leader) job(ctx context.Context, id string, watched bool) (*api.Job, error) {
	s, running, waits, err := l.inspectJob(ctx, id)
	if err != nil {
		return nil, err
	}
	if s.Leftovers {
		l.awaitCleanup(ctx, id)
	}
	j := view.Job(s, running, time.Now())
	if j.Waits = waits; !watched || s.Status.Ended() {
		j.Counters = view.Counters(s, running)
		l.advise(ctx, s, &j, running)
	}
	out := putJob(s, j)
	out.Holdings = l.holdings(ctx, s)[id]
	return out, nil
}

// cleanupWait is how long the answer about an ended job waits for its clean-up. So a script usually finds nothing staged once it knows of the end.
const cleanupWait = 5 * time.Second

func (l *leader) awaitCleanup(ctx context.Context, id string) {
	ctx, cancel := context.WithTimeout(ctx, cleanupWait)
	defer cancel()
	for {
		changed, cleaning := l.replica.Changed(), false
		if l.do(ctx, func() { cleaning = l.lead.Cleaning(id) }) != nil || !cleaning {
			return
		}
		select {
		case <-changed:
		case <-time.After(watchInterval):
		}
	}
}

// putJob adds to a report what only the state knows.
func putJob(s *state.Job, j report.Job) *api.Job {
	out := api.JobOf(&j)
	out.User, out.SubmittedUnixNanos = s.User, s.Submitted.UnixNano()
	if s.Failure != nil {
		out.ErrorClass = uint32(s.Failure.Class)
	}
	return out
}

// GetJob returns a job.
func (s *clusterServer) GetJob(ctx context.Context, r *api.GetJobRequest) (*api.Job, error) {
	l, err := s.confirmedLeader(ctx)
	if err == nil && r.GetSubmission() {
		return l.submitting(ctx, r.GetId())
	}
	if err == nil {
		err = s.visible(ctx, r.GetId())
	}
	if err != nil {
		return nil, err
	}
	return l.job(ctx, r.GetId(), false)
}

// submitting says what the submission of a job waits for.
func (l *leader) submitting(ctx context.Context, id string) (*api.Job, error) {
	var draft *state.Job
	var waits string
	if err := l.do(ctx, func() { draft, waits = l.lead.Submitting(id) }); err != nil {
		return nil, err
	}
	if draft == nil || !canSee(ctx, draft) {
		return nil, &api.NotFound{What: "submission " + id}
	}
	return &api.Job{Id: id, Waits: waits}, nil
}

// WatchJob sends a job whenever it changes, and returns after its end.
func (s *clusterServer) WatchJob(r *api.GetJobRequest, stream grpc.ServerStreamingServer[api.Job]) error {
	ctx := stream.Context()
	l, err := s.confirmedLeader(ctx)
	if err == nil {
		err = s.visible(ctx, r.GetId())
	}
	if err != nil {
		return err
	}
	ticks := time.Tick(watchInterval)
	var ended bool
	for {
		j, err := l.job(ctx, r.GetId(), true)
		if err == nil {
			err = stream.Send(j)
		}
		if err != nil {
			return err
		}
		if ended {
			return nil
		}
		for tick := false; !tick && !ended; {
			changed := l.replica.Changed()
			if ended = l.hasEnded(r.GetId()); ended {
				break
			}
			select {
			case <-ticks:
				tick = true
			case <-changed:
			case <-ctx.Done():
				return context.Cause(ctx)
			case <-l.ctx.Done():
				return l.notLeader()
			}
		}
	}
}

func (m *Master) hasEnded(id string) bool {
	j := m.replica.Job(id)
	return j == nil || j.Status.Ended()
}

// ListJobs lists jobs, the latest first.
func (s *clusterServer) ListJobs(ctx context.Context, r *api.ListJobsRequest) (*api.ListJobsReply, error) {
	l, err := s.confirmedLeader(ctx)
	if err != nil {
		return nil, err
	}
	jobs, total := l.list(ctx, listLimit(r.GetLimit()), r.GetActive())
	return &api.ListJobsReply{Jobs: jobs, Total: int32(total)}, nil
}

// listLimit returns how many entries a list has at most: as many as requested, or else 100.
func listLimit(requested int32) int { return cmp.Or(max(int(requested), 0), 100) }

func (m *Master) list(ctx context.Context, limit int, active bool) (jobs []*api.Job, total int) {
	all, older := m.latest(ctx, limit, active)
	holdings := m.holdings(ctx, all...)
	for _, s := range all {
		j := view.Job(s, nil, time.Now())
		j.Stages, j.Joins = nil, nil
		out := putJob(s, j)
		out.Holdings = holdings[s.ID]
		jobs = append(jobs, out)
	}
	return jobs, len(all) + len(older)
}

// recent is how long after its end a job keeps its place in lists against the later jobs of a user who has more.
const recent = time.Hour

func countByOwner(j *state.Job) (string, int64) { return j.Owner(), 1 }

// latest returns the latest jobs that the caller may see, and the others, each with the latest first. If the recent jobs alone exceed the limit,
// their users share it.
func (m *Master) latest(ctx context.Context, limit int, active bool) (jobs, older []*state.Job) {
	var all []*state.Job
	m.replica.Read(func(m *state.Machine) {
		if all = m.Active(); !active {
			all = m.Jobs()
		}
	})
	all = slices.DeleteFunc(all, func(j *state.Job) bool { return !canSee(ctx, j) })
	listed := slices.DeleteFunc(slices.Clone(all), func(j *state.Job) bool { return j.Status.Ended() && time.Since(j.Finished) > recent })
	if len(listed) <= limit {
		listed = all[max(len(all)-limit, 0):]
	}
	places := map[string]int{}
	for _, j := range state.FairOrder(listed, countByOwner)[:min(len(listed), limit)] {
		places[j.Owner()]++
	}
	for _, j := range slices.Backward(all) {
		if places[j.Owner()]--; places[j.Owner()] >= 0 {
			jobs = append(jobs, j)
		} else {
			older = append(older, j)
		}
	}
	return jobs, older
}

// CancelJob cancels a job.
func (s *clusterServer) CancelJob(ctx context.Context, r *api.CancelJobRequest) (*api.Job, error) {
	l, err := s.leaderFor(ctx, r.GetId())
	if err != nil {
		return nil, err
	}
	cancel := state.Cancel{Job: r.GetId(), Reason: "cancelled by " + nameOf(ctx, r.GetUser()), User: userOf(ctx, r.GetUser())}
	err = l.do(ctx, func() {
		cancel.At = time.Now()
		cancel.Running = l.lead.Unfinished(cancel.Job)
		cancel.Counters = l.lead.Counters(cancel.Job)
	})
	if err != nil {
		return nil, err
	}
	err = l.apply(ctx, cancel)
	if errors.Is(err, state.ErrNoJob) {
		err = &api.NotFound{What: "job " + r.GetId()}
	} else if fault.ClassOf(err) == fault.Fenced {
		err = l.cancelCommit(ctx, cancel, err)
	}
	if err != nil {
		return nil, err
	}
	return l.job(ctx, r.GetId(), false)
}

// ExplainJob returns a job's plan as text.
func (s *clusterServer) ExplainJob(ctx context.Context, r *api.GetJobRequest) (*api.ExplainReply, error) {
	if _, err := s.confirmedLeader(ctx); err != nil {
		return nil, err
	}
	j := s.replica.Job(r.GetId())
	if j == nil || !canSee(ctx, j) {
		return nil, &api.NotFound{What: "job " + r.GetId()}
	}
	return &api.ExplainReply{Text: planlog.Explain(j)}, nil
}

// statusJobs is how many jobs Status lists.
const statusJobs = 20

// Status describes the cluster. A former leader names no leader until it knows the next one.
func (s *clusterServer) Status(ctx context.Context, r *api.StatusRequest) (*api.StatusReply, error) {
	l, err := s.confirmedLeader(ctx)
	var leader replica.Server
	if known, _ := s.replica.Leader(); err == nil || known.ID != s.config.ID {
		leader = known
	}
	reply := &api.StatusReply{Cluster: s.config.Cluster, Version: s.config.Version, Leader: leader.Address, Leads: l != nil}
	for _, m := range s.replica.Servers() {
		reply.Masters = append(reply.Masters, &api.Master{Id: m.ID, Address: m.Address, Leader: m.ID == leader.ID})
	}
	if r.GetPlatforms() && l != nil {
		return reply, l.do(ctx, func() { reply.Platforms = l.lead.Platforms() })
	}
	if r.GetMasters() || api.Caller(ctx).Role == trust.Worker {
		return reply, nil
	}
	s.ask(ctx, reply.Masters)
	if l == nil {
		return reply, nil
	}
	err = l.do(ctx, func() { reply.Workers, reply.Users = l.lead.Workers(time.Now()), l.users() })
	for _, w := range reply.GetWorkers() {
		if api.Caller(ctx).Role == trust.Submitter {
			w.Reason = "" // it may name the job of another user, and quote its error
		}
	}
	if err == nil {
		reply.Jobs, _ = s.list(ctx, statusJobs, false)
	}
	return reply, err
}

// Audit returns the users' requests, the latest first.
func (s *clusterServer) Audit(ctx context.Context, r *api.AuditRequest) (*api.AuditReply, error) {
	if _, err := s.confirmedLeader(ctx); err != nil {
		return nil, err
	}
	var entries []state.AuditEntry
	s.replica.Read(func(m *state.Machine) { entries = m.Audit() })
	reply := &api.AuditReply{}
	for i := len(entries) - 1; i >= 0 && len(reply.Entries) < listLimit(r.GetLimit()); i-- {
		e := entries[i]
		reply.Entries = append(reply.Entries, &api.AuditEntry{TimeUnixNanos: e.At.UnixNano(), User: e.User, Action: e.Action, Subject: e.Subject})
	}
	return reply, nil
}
