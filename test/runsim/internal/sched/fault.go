package sched

import (
	"errors"
	"time"
)

// Fault is something that happens to a process at one of its calls. The zero value is no fault.
type Fault struct {
	Kind Kind
	// The fault hits the call that comes Offset calls after the Commit-th one that commits, or after the process's
	// first call if Commit is zero. If the kind does not apply to that call, it hits the next one to which it does.
	Commit, Offset int
}

// Kind is a kind of fault.
type Kind string

// The kinds of faults.
const (
	Kill      Kind = "kill"      // the process dies before the call
	Freeze    Kind = "freeze"    // the whole process stops before the call, until Thaw
	Stall     Kind = "stall"     // the call takes long, while the process's other goroutines continue
	Interrupt Kind = "interrupt" // the context of Main ends, as after Ctrl-C
	Fail      Kind = "fail"      // the call fails without effect
	Outage    Kind = "outage"    // so do all calls for some time
	Lose      Kind = "lose"      // a write takes effect, but its reply is lost
	Resend    Kind = "resend"    // a remote write is sent twice, and only the second reply arrives
	Delay     Kind = "delay"     // a remote write fails, but takes effect later
)

// Kinds has all kinds of faults.
var Kinds = []Kind{Kill, Freeze, Stall, Interrupt, Fail, Outage, Lose, Resend, Delay}

// FaultTime is how long a stall, an outage or a delay lasts.
const FaultTime = 5 * time.Second

// ErrInjected is the error of a call that a fault has hit.
var ErrInjected = errors.New("injected failure")

// injector counts the calls of a process down to its fault.
type injector struct {
	Fault
	fired   bool
	firedAt time.Time
	// For the trace: the commits so far, and the calls from the last of them on.
	commits, calls int
}

// at returns the kind of fault that hits the next call, if any.
func (in *injector) at(c Call, now time.Time) Kind {
	if c.Commits {
		in.Commit, in.commits, in.calls = max(in.Commit-1, 0), in.commits+1, 0
	}
	in.calls++
	switch {
	case in.fired && in.Kind == Outage && now.Sub(in.firedAt) < FaultTime:
		return Outage
	case in.Kind == "" || in.fired || in.Commit > 0:
	case in.Offset > 0:
		in.Offset--
	case in.Kind.appliesTo(c):
		in.fired, in.firedAt = true, now
		return in.Kind
	}
	return ""
}

func (k Kind) appliesTo(c Call) bool {
	switch k {
	case Lose:
		return c.Writes
	case Resend, Delay:
		return c.Writes && c.Remote
	default:
		return true
	}
}

// serve performs a call, or injects the process's fault.
func (p *Process) serve(r *request) {
	s := p.scheduler
	s.committed = r.Commits
	kind := p.injector.at(r.Call, s.now)
	if kind != "" {
		s.tracef("p%d FAULT %s at %s %s", p.number, kind, r.Name, r.Target)
	}
	switch kind {
	case Kill:
		p.doomed = true
	case Freeze:
		p.frozen = true
	case Stall:
		p.stalled, r.due = true, s.now.Add(FaultTime)
	case Interrupt:
		p.cancel()
	case Fail, Outage:
		p.answer(r, ErrInjected)
	case Lose:
		r.perform() //nolint:errcheck // this is the lost reply
		p.answer(r, ErrInjected)
	case Resend:
		r.perform() //nolint:errcheck // likewise
		p.answer(r, r.perform())
	case Delay:
		s.delayed = append(s.delayed, delayedCall{s.now.Add(FaultTime), r.perform})
		p.answer(r, ErrInjected)
	default:
		p.answer(r, r.perform())
	}
}
