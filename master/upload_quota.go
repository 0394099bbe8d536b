package master

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/auth/trust"
	"fletch/internal/base/text/units"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
	"fletch/master/state"
)

// maxArriving is how many uploads of one user are received at a time. It bounds the memory, CPU and bandwidth that a flood takes from others.
const maxArriving = 4

// openLedger makes the uploads that jobs need count for their users.
func (l *leader) openLedger() {
	l.uploads.mu.claims = map[string]claims{}
	for _, j := range l.liveJobs() {
		for _, sum := range uploadsOf(j.Code, j.Environment.Files) {
			if size, stored := l.plugins.Size(sum); stored {
				l.uploads.claimLocked(j.Owner(), sum, size, true).used = time.Now() // nobody else has the leader yet
			}
		}
	}
}

// liveJobs returns the jobs that are active or have leftovers. Only these need their uploads and secrets.
func (l *leader) liveJobs() (jobs []*state.Job) {
	l.Read(func(s *state.Machine) { jobs = append(s.Active(), s.Leftovers()...) })
	return jobs
}

// neededBy returns the uploads that the jobs of a user need.
func (l *leader) neededBy(user string) map[string]bool {
	needed := map[string]bool{}
	for _, j := range l.liveJobs() {
		if j.Owner() == user {
			needed[j.Code.Plugin], needed[j.Code.Program], needed[j.Environment.Files] = true, true, true
		}
	}
	return needed
}

// admitUpload calls receive when it is the turn of an upload, if its user may have it.
func (l *leader) admitUpload(ctx context.Context, first *api.PluginChunk, receive func() error) error {
	user, size := nameOf(ctx, ""), first.GetSize()
	if user == "" || size < 0 || size > plugins.MaxStoredBytes { // an open cluster learns the name from the job; the store refuses the size
		return receive()
	}
	turns, _ := l.uploads.turns.LoadOrStore(user, make(chan struct{}, maxArriving))
	select {
	case turns.(chan struct{}) <- struct{}{}:
		defer func() { <-turns.(chan struct{}) }()
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-l.ctx.Done():
		return l.notLeader()
	}
	unpin, err := l.charge(ctx, user, size, first.GetSha256())
	defer unpin()
	if _, stored := l.plugins.Size(first.GetSha256()); err == nil && !stored {
		err = l.shareDisk(ctx, user, first)
	}
	if err != nil {
		return err
	}
	return receive()
}

// charge makes uploads count for a user, whose unused ones make room if the quota asks for it. announced is the size of one that has yet to arrive.
// The caller must call unpin, also after an error.
func (l *leader) charge(ctx context.Context, user string, announced int64, sums ...string) (unpin func(), err error) {
	u, limit := &l.uploads, l.uploadLimit(user)
	u.mu.Lock()
	for _, sum := range sums {
		size, stored := l.plugins.Size(sum)
		u.claimLocked(user, sum, cmp.Or(size, announced), stored).pins++
	}
	var evicted []string
	if total, _ := u.mu.claims[user].bytes(); limit > 0 && total > limit {
		needed := l.neededBy(user)
		if unused, bytes := u.mu.claims[user].unused(needed, total-limit); total-bytes <= limit {
			evicted = unused
		} else if slices.ContainsFunc(sums, func(sum string) bool { return !needed[sum] }) {
			err = overLimit(user, limit, fmt.Errorf("the plugins, programs and files of user %s would take %s", user, units.Memory(total-bytes)))
		}
	}
	u.dropLocked(user, evicted...)
	u.mu.Unlock()
	l.removeEverywhere(ctx, evicted)
	return func() {
		u.mu.Lock()
		defer u.mu.Unlock()
		for _, sum := range sums {
			c := u.mu.claims[user][sum]
			if err == nil {
				c.used = time.Now()
			}
			if c.pins--; c.pins > 0 {
				continue
			}
			if c.size, c.stored = l.plugins.Size(sum); !c.stored || c.used.IsZero() {
				u.dropLocked(user, sum)
			}
		}
	}, err
}

func (l *leader) uploadLimit(user string) (limit int64) {
	l.Read(func(s *state.Machine) { limit = s.Quota(user).MaxUploadBytes })
	return limit
}

func overLimit(user string, limit int64, what error) error {
	return fault.WithClass(fault.Permanent, fmt.Errorf("%w, but the limit is %s: ship fewer files, wait until other jobs of yours have ended, "+
		"or ask an administrator (fletch user set %s --max-uploads)", what, units.Memory(limit), user))
}

// shareDisk keeps a user from filling the disk against others, whatever the quotas are. An upload that was charged must leave half as much room as
// the user's other uploads take, up to the size of the largest possible one. The unused uploads of users who have more make room, the largest user first.
func (l *leader) shareDisk(ctx context.Context, user string, upload *api.PluginChunk) error {
	u := &l.uploads
	var total int64
	lacking := func() int64 {
		u.mu.Lock()
		defer u.mu.Unlock()
		var arriving int64
		if total, arriving = u.mu.claims[user].bytes(); upload.GetLeft() != "" {
			arriving = 0 // a local client has written its files already
		} else { // the others may have been admitted a moment ago, and lack their promise
			arriving = max(upload.GetSize(), arriving-l.space.promised.Load())
		}
		return arriving + min((total-upload.GetSize())/2, plugins.MaxStoredBytes) - l.uploadRoom()
	}
	if lacking() <= 0 || !l.hasOtherUsers(user) {
		return nil
	}
	l.dropIdleUploads()
	lack, has := lacking(), u.bytes()
	for _, other := range slices.SortedFunc(maps.Keys(has), func(a, b string) int { return cmp.Compare(has[b], has[a]) }) {
		if lack > 0 && other != user && has[other] > total {
			u.mu.Lock()
			unused, _ := u.mu.claims[other].unused(l.neededBy(other), min(lack, has[other]-total))
			u.dropLocked(other, unused...)
			u.mu.Unlock()
			lack -= l.removeEverywhere(ctx, unused)
		}
	}
	if lack <= 0 || total == upload.GetSize() { // then the disk alone decides
		return nil
	}
	l.metrics.refused.Inc()
	return fmt.Errorf("no space left on master %s for an upload of %s: user %s has %s of uploads, and the remaining %s are kept for other users: "+
		"try again when other jobs have ended, ship fewer or smaller files, or give the masters more disk space",
		l.config.ID, units.Memory(upload.GetSize()), user, units.Memory(total-upload.GetSize()), units.Memory(max(0, l.uploadRoom())))
}

// hasOtherUsers reports whether anybody else has a job, or a token that may submit one.
func (l *leader) hasOtherUsers(user string) (has bool) {
	l.Read(func(s *state.Machine) {
		has = slices.ContainsFunc(s.Tokens(), func(t state.Token) bool {
			return t.Name != user && t.Role != string(trust.Reader) && time.Now().Before(t.Ends)
		}) || slices.ContainsFunc(s.Jobs(), func(j *state.Job) bool { return j.Owner() != user })
	})
	return has
}

// removeEverywhere removes evicted uploads from the masters, unless somebody claims them. A master that misses the call lets its copies expire.
func (l *leader) removeEverywhere(ctx context.Context, sums []string) (freed int64) {
	if len(sums) == 0 {
		return 0
	}
	freed = l.dropUploads(math.MaxInt64, func(u plugins.Stored) bool { return slices.Contains(sums, u.Name) && !l.uploads.claimed(u.Name) })
	sums = slices.DeleteFunc(sums, func(sum string) bool { _, kept := l.plugins.Size(sum); return kept })
	l.tryQuorum(ctx, "", func(ctx context.Context, peer api.ClusterClient, _ string) error { //nolint:errcheck // see above
		ctx, cancel := context.WithTimeout(ctx, havePluginTimeout)
		defer cancel()
		_, err := peer.RemovePlugins(ctx, &api.RemovePluginsRequest{Sha256: sums})
		return err
	})
	return freed
}

// RemovePlugins removes uploads that no job needs from this master.
func (s *clusterServer) RemovePlugins(_ context.Context, r *api.RemovePluginsRequest) (*api.RemovePluginsReply, error) {
	s.dropUploads(math.MaxInt64, func(u plugins.Stored) bool { return slices.Contains(r.GetSha256(), u.Name) })
	return &api.RemovePluginsReply{}, nil
}
