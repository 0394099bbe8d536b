package plan

import (
	"fmt"
	"strings"

	"fletch/internal/base/text/units"
)

// Limits of needs.
const (
	maxLabels      = 32 // of a worker, and of all operators of a job
	maxLabelBytes  = 63
	maxNeededBytes = 1 << 44 // sums of such numbers don't overflow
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

// With returns the needs of a task that has both: all labels, and the larger amount of memory.
func (n Needs) With(o Needs) Needs {
	return Needs{Labels: SortedSet(n.Labels, o.Labels), MemoryBytes: max(n.MemoryBytes, o.MemoryBytes)}
}

// Check returns an error if a label or the amount of memory is invalid.
func (n Needs) Check() error {
	if n.MemoryBytes != 0 && (n.MemoryBytes < 1<<20 || n.MemoryBytes > maxNeededBytes) {
		return fmt.Errorf("MemoryBytes is %d: pass a number of bytes from 1 MiB to 16 TiB, such as 8<<30", n.MemoryBytes)
	}
	if len(n.Labels) > maxLabels {
		return fmt.Errorf("there are %d labels: use at most %d", len(n.Labels), maxLabels)
	}
	for _, label := range n.Labels {
		if label == "" || len(label) > maxLabelBytes || strings.Trim(label, "abcdefghijklmnopqrstuvwxyz0123456789-_.=/") != "" {
			return fmt.Errorf("%.100q is not a label: use 1 to %d lower-case letters, digits and -_.=/", label, maxLabelBytes)
		}
	}
	return nil
}

// ParseLabels returns the labels in a comma-separated list, sorted and without repetitions. An empty text has none.
func ParseLabels(text string) ([]string, error) {
	n := Needs{Labels: SortedSet(strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' }))}
	return n.Labels, n.Check()
}

// needs checks the needs of each operator, and those of all together, which one stage may have.
func (p *problems) needs(g *Graph) {
	var all Needs
	for i := range g.Nodes {
		err := g.Nodes[i].Needs.Check()
		if err == nil {
			all = all.With(g.Nodes[i].Needs)
			err = all.Check()
		}
		if err != nil {
			p.check(false, "RunOn of %.*s: %w", maxPath, &g.Nodes[i], err)
			return
		}
	}
}
