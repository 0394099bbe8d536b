package lead

import (
	"time"

	"fletch/internal/base/plan"
	"fletch/master/state"
)

// checkExclusive returns a *plan.BusyError if a submission has to wait for another job of this cluster. The list step would find that out too, but
// only after it has watched the job's lease, and not before the job has begun.
func (l *Coordinator) checkExclusive(m *state.Machine, c state.Submit) error {
	g, others := c.Graph, m.Active()
	if !g.Exclusive() {
		return nil
	}
	for _, id := range sorted(l.drafts) {
		others = append(others, l.drafts[id].state)
	}
	for _, j := range others {
		if other := j.Graph; other.Exclusive() && sameRecord(g, other) {
			same := g.Run.ID != "" && g.Run.ID == other.Run.ID && g.Args == other.Args && !g.Run.Finishes && !other.Run.Finishes
			return &plan.BusyError{Job: j.ID, Same: same}
		}
	}
	return nil
}

// sameRecord reports whether two jobs record their runs in the same place.
func sameRecord(a, b *plan.Graph) bool {
	return a.KeepsRecord() && b.KeepsRecord() && a.Job == b.Job && recordPlace(a) == recordPlace(b)
}

func recordPlace(g *plan.Graph) plan.Destination {
	if sinks := g.Sinks(); g.Run.Dir == "" && len(sinks) > 0 {
		return sinks[0].Destination()
	}
	return plan.Destination{Path: g.Run.Dir}
}

// leaseWait returns how long a step may watch the leases of other jobs. Their terms are unknown. A job that keeps a record must outwait any
// term, so that its repetition needs no person. Other jobs assume their own term, so that a file system that hangs is noticed soon.
func leaseWait(g *plan.Graph) time.Duration {
	switch {
	case g.Run == nil:
		return 0
	case g.KeepsRecord(), g.OnlyNew(): // the second may need that long for the fingerprints of a backlog
		return plan.MaxLease
	}
	return g.Run.Lease * time.Duration(len(g.Sinks()))
}
