package plan

import (
	"strings"

	"fletch/internal/units"
)

// Needs is what the tasks of a stage ask of their worker. Every worker that is not dedicated meets the zero value.
type Needs struct {
	Labels []string // sorted; the worker must have all
	// MemoryBytes is what the functions of each task use, besides the engine's memory.
	MemoryBytes int64
}

// IsZero reports whether nothing is asked for.
func (n Needs) IsZero() bool { return len(n.Labels) == 0 && n.MemoryBytes == 0 }

// String describes the needs for people, such as "the label gpu and 8 GiB for each task".
func (n Needs) String() string {
	var parts []string
	if len(n.Labels) == 1 {
		parts = append(parts, "the label "+n.Labels[0])
	} else if len(n.Labels) > 1 {
		parts = append(parts, "the labels "+strings.Join(n.Labels, ", "))
	}
	if n.MemoryBytes > 0 {
		parts = append(parts, units.Memory(n.MemoryBytes)+" for each task")
	}
	return strings.Join(parts, " and ")
}

// WorkerBytes returns how much of a worker's memory each task occupies. Tasks may ask for two thirds of it in all, because blocks and the
// engine need the rest.
func (n Needs) WorkerBytes() int64 { return n.MemoryBytes + n.MemoryBytes/2 }
