package exec

import (
	"context"
	"slices"
	"time"

	"fletch/internal/base/data/budget"
	"fletch/internal/base/plan"
)

// A resource that takes memory is released when the stages that use it are done. A process infers that from the attempts that it gets, so
// masters know nothing of resources. If it is wrong, as when a lost task runs again, the resource is only opened again.
//
// Get does not know its caller, so all stages that have attempts at the time count as users. No value is closed while one of them has an attempt.

const (
	// maxIdle is how long a stage must be without attempts to count as done, unless a stage downstream starts first.
	maxIdle = 30 * time.Second
	// maxClosing is how long released resources may take to close.
	maxClosing = 30 * time.Second
)

// phase is some stages that run the same functions one after another: a sample and the passes over its root, or the stages of a loop.
type phase struct {
	attempts int
	doneAt   time.Time // from when it counts as done, if it has no attempts
	uses     map[*Resource]bool
}

func phaseOf(s *plan.Stage) int {
	if s.Loop != 0 {
		return -s.Loop
	}
	return s.Root
}

// Enter tells the job's resources that an attempt at a stage begins, and where they reserve their memory. The attempt calls leave at its end.
func (p Program) Enter(stages []plan.Stage, stage int, ledger *budget.Ledger) (leave func()) {
	all := p[0].Resources
	all.mu.Lock()
	defer all.mu.Unlock()
	s, key := all.current, phaseOf(&stages[stage])
	if s == nil {
		return func() {}
	}
	if s.ledger = ledger; s.phases[key] == nil {
		s.phases[key] = &phase{uses: map[*Resource]bool{}}
	}
	ph := s.phases[key]
	ph.attempts++
	for _, node := range stages[stage].Nodes {
		if r := p[node].Uses; r != nil {
			ph.uses[r] = true
		}
	}
	if len(s.latest) > 0 {
		s.endUpstreamLocked(stages, stage, map[int]bool{})
		s.updateLocked()
		all.releaseLocked()
	}
	return func() { all.leave(s, ph) }
}

func (all *Resources) leave(s *session, ph *phase) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if ph.attempts--; ph.attempts > 0 || s != all.current || len(s.latest) == 0 {
		return
	}
	ph.doneAt = time.Now().Add(maxIdle)
	if s.updateLocked(); s.idle != nil {
		s.idle.Stop()
	}
	s.idle = time.AfterFunc(maxIdle, func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		if s == all.current {
			all.releaseLocked()
		}
	})
}

// endUpstreamLocked marks the phases as done whose output a stage needs.
func (s *session) endUpstreamLocked(stages []plan.Stage, stage int, seen map[int]bool) {
	for _, id := range stages[stage].Parents {
		if seen[id] {
			continue
		}
		seen[id] = true
		if ph := s.phases[phaseOf(&stages[id])]; ph != nil && !stages[id].Sampled {
			ph.doneAt = time.Time{}
		}
		s.endUpstreamLocked(stages, id, seen)
	}
}

// updateLocked follows a change of the running stages. It makes the next Get note its users again.
func (s *session) updateLocked() {
	for r, o := range s.latest {
		if r.Bytes > 0 {
			r.ready.Store(nil)
			s.reserveLocked(o)
		}
	}
}

func (s *session) reserveLocked(o *opening) {
	if o.resource.Bytes > 0 && s.ledger != nil && o.err == nil && o.unreserve == nil {
		o.unreserve = s.ledger.Reserve(o.resource.Bytes, false)
	}
}

// noteUsersLocked counts the running stages as users of a value, and reports whether there are any. Get then needs no lock once it is open.
func (s *session) noteUsersLocked(o *opening) (running bool) {
	r := o.resource
	for _, ph := range s.phases {
		if ph.attempts > 0 && !r.Attached {
			ph.uses[r], running = true, true
		}
	}
	if !o.ended.IsZero() && (running || r.Bytes == 0) {
		r.ready.Store(o)
	}
	return running
}

// releaseLocked begins to close the values that are no longer needed. Resources.end and later openings wait for that.
func (all *Resources) releaseLocked() {
	s := all.current
	var unneeded []*opening
	for i, o := range slices.Backward(s.opened) { // keepers first
		if !s.needsLocked(o) {
			o.resource.ready.Store(nil)
			delete(s.latest, o.resource)
			s.opened, unneeded = slices.Delete(s.opened, i, i+1), slices.Insert(unneeded, 0, o)
		}
	}
	if len(unneeded) == 0 {
		return
	}
	earlier, closed := s.released, make(chan struct{})
	s.released = closed
	go func() {
		defer close(closed)
		<-earlier
		ctx, cancel := context.WithTimeout(context.Background(), maxClosing)
		defer cancel()
		err := closeAll(ctx, unneeded)
		all.mu.Lock()
		defer all.mu.Unlock()
		s.errs = append(s.errs, err)
	}()
}

func (s *session) needsLocked(o *opening) bool {
	r := o.resource
	for _, ph := range s.phases {
		if ph.uses[r] && (ph.attempts > 0 || time.Now().Before(ph.doneAt)) {
			return true
		}
	}
	isOpen := func(keeper *opening) bool { return s.latest[keeper.resource] == keeper && keeper.err == nil }
	return r.Bytes == 0 && !r.Attached || o.pinned || slices.ContainsFunc(o.keepers, isOpen)
}
