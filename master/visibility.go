package master

import (
	"context"

	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// canSee reports whether the caller may see a job. Users with the submit role see only their own jobs.
func canSee(ctx context.Context, j *state.Job) bool { return maySee(api.Caller(ctx), j) }

func maySee(who trust.Identity, j *state.Job) bool {
	if who.Role == trust.Worker { // it lists jobs only to find the leader
		return false
	}
	return who.Role != trust.Submitter || j.Owner() == who.Name && j.User != who.Name // a name without an address was not authenticated
}

// visible returns an error if there is no such job, or if the caller may not see it. Only a confirmed leader returns NotFound, because
// a successor may have the job.
func (m *Master) visible(ctx context.Context, id string) error {
	known := func() bool {
		j := m.replica.Job(id)
		return j != nil && canSee(ctx, j)
	}
	if known() {
		return nil
	}
	if _, err := m.confirmedLeader(ctx); err != nil || known() {
		return err
	}
	return &api.NotFound{What: "job " + id}
}

// leaderFor is like leader, for a request about a job that the caller must be allowed to see.
func (m *Master) leaderFor(ctx context.Context, job string) (*leader, error) {
	l, err := m.leader()
	if err != nil {
		return nil, err
	}
	return l, m.visible(ctx, job)
}
