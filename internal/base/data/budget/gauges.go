package budget

import "sync/atomic"

// gauges mirror the state of a pool that operators ask about for each vector. They rarely change, so all cores read them from their own
// caches instead of taking the pool's lock.
type gauges struct {
	_         [cacheLineBytes]byte
	minimum   atomic.Int64 // of a share
	overdrawn atomic.Bool  // the shares hold more than they may divide
	_         [cacheLineBytes]byte
}

const cacheLineBytes = 64

// updateGaugesLocked follows each change of the pool.
func (p *Pool) updateGaugesLocked() {
	if minimum := p.minimumLocked(); p.gauges.minimum.Load() != minimum {
		p.gauges.minimum.Store(minimum)
	}
	if overdrawn := p.freeLocked() < 0 || p.freeAsideLocked() < 0; p.gauges.overdrawn.Load() != overdrawn {
		p.gauges.overdrawn.Store(overdrawn)
	}
}

// withinMinimum reports, without the lock, that neither the share nor its pool is overdrawn. If it returns false, they may be.
func (s *Share) withinMinimum() bool {
	g := &s.pool.gauges
	return s.among == 0 && s.gauge.Load() <= g.minimum.Load() && !g.overdrawn.Load()
}
