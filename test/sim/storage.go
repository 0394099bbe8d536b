package sim

import (
	"errors"
	"fmt"
	"slices"

	"fletch/engine/plan"
	"fletch/fault"
)

// storage has the outputs of jobs. All masters and workers see them under the same names. It keeps the promises of package storage for
// shared outputs.
type storage struct {
	outputs map[string]*output // by job and sink
}

// output is one sink of one job.
type output struct {
	staged      bool
	parts       map[string]content // written by attempts, by name, while it is staged
	published   []plan.Part        // nil before
	content     content            // of what was published
	quarantined content            // of the quarantine that was published with it
	times       int                // how often it has appeared
}

func newStorage() *storage { return &storage{outputs: map[string]*output{}} }

func outputID(job string, sink int) string { return fmt.Sprintf("%s-%d", job, sink) }

func (s *storage) output(id string) *output {
	o := s.outputs[id]
	if o == nil {
		o = &output{parts: map[string]content{}}
		s.outputs[id] = o
	}
	return o
}

// stage reserves an output for its job, unless the output exists. It may be called again.
func (o *output) stage() { o.staged = o.published == nil }

var errNotStaged = fault.WithClass(fault.Permanent, errors.New("the output is not staged"))

// create writes a part.
func (o *output) create(name string, c content) error {
	if !o.staged {
		return errNotStaged
	}
	o.parts[name] = c
	return nil
}

// publish makes all parts appear together with those of a quarantine. It may be called again with the same parts.
func (o *output) publish(parts, quarantine []plan.Part) error {
	all := slices.Concat(parts, quarantine)
	if o.published != nil {
		if !slices.Equal(o.published, all) {
			return fault.WithClass(fault.Permanent, errors.New("the output exists already, and was made of other parts"))
		}
		return nil
	}
	for i, p := range all {
		c, ok := o.parts[p.Name]
		switch {
		case !ok:
			return fault.WithClass(fault.Permanent, fmt.Errorf("part %s is missing", p.Name))
		case i < len(parts):
			o.content.join(c)
		default:
			o.quarantined.join(c)
		}
	}
	o.published = all
	o.times++
	o.abort()
	return nil
}

// abort removes what was staged.
func (o *output) abort() {
	o.staged = false
	clear(o.parts)
}
