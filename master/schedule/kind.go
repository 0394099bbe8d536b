package schedule

import (
	"slices"

	"fletch/internal/plan"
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
