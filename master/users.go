package master

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/internal/replica"
	"fletch/master/state"
)

// SetQuota changes what a user may have.
func (s *clusterServer) SetQuota(ctx context.Context, r *api.SetQuotaRequest) (*api.SetQuotaReply, error) {
	l, err := s.leader()
	if err != nil {
		return nil, err
	}
	return &api.SetQuotaReply{}, l.apply(ctx, state.SetQuota{
		User: r.GetQuota().GetUser(), Settings: replica.QuotaSettings(r.GetQuota()), Replace: r.GetReplace(), By: userOf(ctx, r.GetUser()), At: time.Now(),
	})
}

// users describes those who have a quota, an unfinished job or uploads, by name. It runs on the loop.
func (l *leader) users() (users []*api.User) {
	active, uploads := l.lead.Users(), l.uploads.bytes()
	l.Read(func(s *state.Machine) {
		names := slices.AppendSeq(slices.AppendSeq(slices.Collect(maps.Keys(active)), maps.Keys(uploads)), maps.Keys(s.Quotas()))
		slices.Sort(names)
		for _, name := range slices.Compact(names) {
			u := cmp.Or(active[name], &api.User{Name: name})
			u.Quota, u.UploadBytes = replica.QuotaMessage(name, s.EffectiveSettings(name)), uploads[name]
			users = append(users, u)
		}
	})
	return users
}

// holdings returns what unfinished jobs have of the workers, by ID. It returns none if the term has ended.
func (m *Master) holdings(ctx context.Context, jobs ...*state.Job) map[string]*api.Holdings {
	all := map[string]*api.Holdings{}
	if l := m.leading.Load(); l != nil && len(jobs) > 0 {
		l.do(ctx, func() { //nolint:errcheck // see above
			for _, j := range jobs {
				if !j.Status.Ended() {
					all[j.ID] = l.lead.Holdings(j.ID)
				}
			}
		})
	}
	return all
}
