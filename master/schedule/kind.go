package schedule

import (
	"slices"
	"strings"

	"fletch/internal/base/plan"
)

// Kind is what decides which tasks a worker may run.
type Kind struct {
	Labels      []string // sorted
	Dedicated   bool     // it takes only tasks that ask for a label
	MemoryBytes int64    // zero if unknown, which limits nothing
}

// Meets reports whether an idle worker of the kind could run a task.
func (k *Kind) Meets(n plan.Needs) bool {
	if k.Dedicated && len(n.Labels) == 0 || k.MemoryBytes > 0 && n.WorkerBytes() > k.MemoryBytes {
		return false
	}
	return !slices.ContainsFunc(n.Labels, func(label string) bool { return !slices.Contains(k.Labels, label) })
}

// offer is what the workers have for tasks with some needs. It is computed once in a decision, because a thousand jobs may wait for the same.
type offer struct {
	exists bool // a worker meets them
	shared bool // one that is not dedicated does
	room   bool // one may have room
}

type needsKey struct {
	labels string
	bytes  int64
}

func (s *Scheduler) offerFor(n plan.Needs) offer {
	if n.IsZero() {
		return offer{true, true, true}
	}
	key := needsKey{strings.Join(n.Labels, ","), n.WorkerBytes()}
	o, known := s.offers[key]
	if known {
		return o
	}
	for _, w := range s.workers {
		if w.slots > 0 && (w.universal || w.Meets(n)) {
			o = offer{true, o.shared || !w.Dedicated, o.room || w.hasLabelledSlot(n) && w.hasBytes(key.bytes)}
		}
	}
	s.offers[key] = o
	return o
}
