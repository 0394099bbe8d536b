package master

import (
	"context"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/view"
	"fletch/master/internal/replica"
	"fletch/master/state"
)

// DecodeBackup reads and checks a backup.
func DecodeBackup(file []byte) (state.Snapshot, error) { return replica.DecodeBackup(file) }

// Backup returns a backup of the leader's state, or of what this master has on its disk.
func (s *clusterServer) Backup(ctx context.Context, r *api.BackupRequest) (_ *api.BackupReply, err error) {
	var snapshot state.Snapshot
	if r.GetStale() {
		snapshot, err = s.replica.Logged()
	} else if _, err = s.confirmedLeader(ctx); err == nil {
		s.replica.Read(func(m *state.Machine) { snapshot = m.Snapshot() })
	}
	if err != nil {
		return nil, err
	}
	user := userOf(ctx, r.GetUser())
	s.config.Log.Info("taking a backup", "user", user, "jobs", len(snapshot.Jobs), "stale", r.GetStale())
	backup, err := replica.EncodeBackup(snapshot.Backup(user, time.Now()))
	return &api.BackupReply{Backup: backup}, err
}

// Restore fences the masters of the old cluster, and loads a backup.
func (s *clusterServer) Restore(ctx context.Context, r *api.RestoreRequest) (*api.RestoreReply, error) {
	l, err := s.confirmedLeader(ctx)
	if err != nil {
		return nil, err
	}
	backup, err := replica.DecodeBackup(r.GetBackup())
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	if err := l.restore(ctx, state.Recover{ID: r.GetId(), Backup: backup, User: userOf(ctx, r.GetUser()), At: time.Now()}); err != nil {
		return nil, err
	}
	reply := &api.RestoreReply{Jobs: int32(len(backup.Jobs)), Tokens: int32(len(backup.Tokens))}
	for _, j := range backup.Unfinished() {
		job := putJob(j, view.Job(j, nil, time.Now()))
		job.Stages = nil
		reply.Unfinished = append(reply.Unfinished, job)
	}
	s.config.Log.Info("restored a backup", "jobs", len(backup.Jobs), "unfinished", len(reply.GetUnfinished()))
	return reply, nil
}

// restore loads a backup into an empty cluster. Every member has the new generation on its disk before Recover is proposed, so none
// presents the old cluster's generation with the restored state. If Renew fails, nothing is loaded. A repeated ID changes nothing, so a client
// may ask again after an unknown outcome.
func (l *leader) restore(ctx context.Context, c state.Recover) (err error) {
	var applied bool
	l.Read(func(m *state.Machine) { applied, err = c.Check(m) })
	if applied {
		return nil
	}
	if err == nil {
		err = l.replica.Renew(ctx, c.At)
	}
	if err != nil {
		return fault.WithClass(fault.Permanent, err)
	}
	return l.apply(ctx, c)
}
