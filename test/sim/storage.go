package sim

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// storage has the outputs of jobs. All workers see them under the same names. It keeps the promises of package publish for
// shared outputs.
type storage struct {
	outputs map[string]*output // by job and sink
}

// output is one sink of one job.
type output struct {
	connector   bool // what it has staged stays until the clean-up, also after the commit
	staged      bool
	late        bool               // it was staged after its job had ended, perhaps after the clean-up
	parts       map[string]content // written by attempts, by name, while it is staged
	published   []plan.Part        // nil before
	content     content            // of what was published
	quarantined content            // of the quarantine that was published with it
	unlocked    time.Duration      // when a connector's commits stop rolling back; zero before the first one
	times       int                // how often it has appeared
}

func newStorage() *storage { return &storage{outputs: map[string]*output{}} }

func outputID(job string, sink int) string { return fmt.Sprintf("%s-%d", job, sink) }

// output returns a sink of the job.
func (j *job) output(sink int) *output {
	all, id := j.world.storage.outputs, outputID(j.id, sink)
	if all[id] == nil {
		all[id] = &output{parts: map[string]content{}, connector: j.graph.Nodes[sink].Connector != nil}
	}
	return all[id]
}

func (j *job) outputs() (all []*output) {
	for i := range j.graph.Nodes {
		if j.graph.Nodes[i].Kind == plan.Sink {
			all = append(all, j.output(i))
		}
	}
	return all
}

// stage reserves an output for its job, unless the output exists. It may be called again.
func (o *output) stage(late bool) {
	if o.published == nil {
		o.staged, o.late = true, late
	}
}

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
	if o.connector && !o.staged {
		return errNotStaged
	}
	if o.published != nil {
		if !slices.Equal(o.published, all) {
			return fault.WithClass(fault.Permanent, errors.New("the output exists already, and was made of other parts"))
		}
		return nil
	}
	for i, p := range all {
		c, ok := o.parts[p.Name]
		switch {
		case !ok, o.connector && p.Receipt != p.Name:
			return fault.WithClass(fault.Permanent, fmt.Errorf("part %s is missing", p.Name))
		case i < len(parts):
			o.content.join(c)
		default:
			o.quarantined.join(c)
		}
	}
	o.published = all
	if o.times++; !o.connector {
		o.cleanUp()
	}
	return nil
}

// cleanUp removes what was staged.
func (o *output) cleanUp() {
	o.staged = false
	clear(o.parts)
}
