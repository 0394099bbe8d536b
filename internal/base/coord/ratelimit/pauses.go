package ratelimit

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Pauses holds until when buckets are paused. The zero value is empty.
type Pauses struct {
	until   map[Bucket]time.Time
	last    time.Time // the end of all
	sweepAt int       // the size at which those that are over are dropped
}

// Add starts or extends pauses.
func (p *Pauses) Add(now time.Time, pauses ...Pause) {
	for _, pause := range pauses {
		until := now.Add(min(pause.For, MaxPause))
		if pause.For <= 0 || !until.After(p.until[pause.Bucket]) {
			continue
		}
		if p.until == nil {
			p.until = map[Bucket]time.Time{}
		}
		if len(p.until) >= p.sweepAt {
			maps.DeleteFunc(p.until, func(_ Bucket, t time.Time) bool { return !t.After(now) })
			p.sweepAt = 2*len(p.until) + 1
		}
		if p.until[pause.Bucket] = until; until.After(p.last) {
			p.last = until
		}
	}
}

// List returns what is left of the pauses, in the order of their buckets.
func (p *Pauses) List(now time.Time) (list []Pause) {
	for b, until := range p.until {
		if until.After(now) {
			list = append(list, Pause{b, until.Sub(now)})
		}
	}
	slices.SortFunc(list, func(x, y Pause) int { return cmp.Compare(x.Bucket, y.Bucket) })
	return list
}

// left returns how long a call has to wait for pauses.
func (p *Pauses) left(now time.Time, charges []Charge) (d time.Duration) {
	for _, c := range charges {
		if until, ok := p.until[c.Bucket]; ok {
			d = max(d, until.Sub(now))
		}
	}
	return d
}
