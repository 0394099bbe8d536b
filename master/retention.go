package master

import (
	"maps"
	"math"
	"sync"
	"time"

	"fletch/internal/cluster/plugins"
	"fletch/master/state"
)

// How long an upload that no job needs is kept after its last use.
const (
	// collectGrace holds if the disk has plenty of room. It saves uploading a plugin for each job.
	collectGrace = time.Hour
	// submitGrace holds otherwise. It is the time that a client has to submit the job.
	submitGrace = 2 * time.Minute
	// codeGrace replaces submitGrace for a plugin or program whose job has ended. Other clients may be about to submit the same one.
	codeGrace = 10 * time.Second
)

// retention knows which uploads may be awaited by a job that is not in the state yet. It is safe for concurrent use.
type retention struct {
	started time.Time // of this process. A job may have been submitted since its last entry of the log.
	mu      struct {
		sync.Mutex
		held     map[string]int     // by SHA-256: the submissions under way that name it
		released map[string]release // by SHA-256
	}
}

// release says that the uses of an upload up to a time have served their purpose.
type release struct {
	at    time.Time
	grace time.Duration
}

func newRetention() *retention {
	r := &retention{started: time.Now()}
	r.mu.held, r.mu.released = map[string]int{}, map[string]release{}
	return r
}

// hold keeps uploads until the returned function is called.
func (r *retention) hold(sums ...string) (end func()) {
	add := func(n int) {
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, sum := range sums {
			if r.mu.held[sum] += n; r.mu.held[sum] == 0 {
				delete(r.mu.held, sum)
			}
		}
	}
	add(1)
	return func() { add(-1) }
}

// held returns the uploads that submissions hold.
func (r *retention) held() map[string]int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.mu.held)
}

// release shortens the grace of an upload, unless it is used again.
func (r *retention) release(sum string, grace time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.mu.released[sum] = release{time.Now(), grace}
}

// idle reports whether the grace of an upload has ended.
func (r *retention) idle(u plugins.Stored) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if last, ok := r.mu.released[u.Name]; ok && !u.Used.After(last.at) {
		return time.Since(u.Used) >= last.grace
	}
	return min(time.Since(u.Used), time.Since(r.started)) >= submitGrace
}

// forget drops the releases that no longer make a difference.
func (r *retention) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.mu.released, func(_ string, last release) bool { return time.Since(last.at) > submitGrace })
}

// releaseUploads implements replica.Config.Ended.
func (m *Master) releaseUploads(j *state.Job) {
	m.retention.release(j.Code.Plugin, codeGrace)
	m.retention.release(j.Code.Program, codeGrace)
	m.retention.release(j.Environment.Files, 0)
	select {
	case m.space.jobEnded <- struct{}{}:
	default:
	}
}

// dropUploads removes uploads that no job needs and that may go, the least recently used first, until it has freed enough bytes. It returns
// their size.
func (m *Master) dropUploads(bytes int64, mayGo func(plugins.Stored) bool) (freed int64) {
	// In this order, an upload on its way to a job can't be missed: it was used after the listing, or it is held, or its job is in the state.
	stored, err := m.plugins.List()
	held := m.retention.held()
	var needed map[string]bool
	for _, u := range stored {
		if err != nil || freed >= bytes {
			break
		}
		if held[u.Name] > 0 || !mayGo(u) {
			continue
		}
		if needed == nil { // only now, because it may read the whole log
			needed, err = m.replica.Needed()
		}
		removed := false
		if err == nil && !needed[u.Name] {
			removed, err = m.plugins.Remove(u)
		}
		if removed {
			freed += u.Size
			if l := m.leading.Load(); l != nil {
				l.uploads.removed(u.Name)
			}
		}
	}
	if err != nil {
		m.config.Log.Warn("could not remove unneeded uploads", "error", err)
	}
	return freed
}

// dropIdleUploads removes the uploads that no job needs or is expected to need, and reports whether there were any.
func (m *Master) dropIdleUploads() bool { return m.dropUploads(math.MaxInt64, m.retention.idle) > 0 }

// collectUploads removes the uploads that have long been unused. It keeps the programs of the jobs in the history.
func (m *Master) collectUploads() {
	var wanted map[string]bool
	m.replica.Read(func(s *state.Machine) { wanted = s.Plugins() })
	m.dropUploads(math.MaxInt64, func(u plugins.Stored) bool { return !wanted[u.Name] && time.Since(u.Used) >= collectGrace })
	m.platforms.forget(wanted)
	m.retention.forget()
}
