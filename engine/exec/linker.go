package exec

import (
	"fmt"
	"slices"

	"fletch/internal/base/plan"
)

// linker builds the consumers of one run, each once.
type linker struct {
	program Program
	task    *Task
	stage   *plan.Stage
	ports   map[int]Port
	users   map[int][]int // the nodes that read a node's output; the union of a dataset with itself reads it twice
	built   map[int]Stream
	finish  []func() error
}

func newLinker(p Program, t *Task, stage *plan.Stage, ports map[int]Port) *linker {
	l := &linker{program: p, task: t, stage: stage, ports: ports, users: map[int][]int{}, built: map[int]Stream{}}
	for _, id := range stage.Nodes {
		if id == stage.Root {
			continue
		}
		for _, in := range p[id].Inputs {
			if root := p[stage.Root]; root.Optional() && in == root.Inputs[0] { // the root has kept that node's records
				in = root.ID
			}
			l.users[in] = append(l.users[in], id)
		}
	}
	t.inputs = l.traceOwnership()
	return l
}

// consumersOfRoot returns the consumer of the root's records, which leaves out those that are quarantined.
func (l *linker) consumersOfRoot() Stream {
	t := l.task
	if t.searchesGroups() {
		return Stream{Consume: func(Vector) bool { return true }}
	}
	out := l.consumersOf(l.stage.Root)
	if out.Consume != nil && (t.Search != nil || t.HasQuarantined()) {
		out = filterQuarantined(t, l.program[l.stage.Root].Out, out)
	}
	if out.Consume != nil && t.CountsRecords {
		out.Consume = t.countRecords(out.Consume)
		out.EarlyFilter = nil // it may get records twice
	}
	return out
}

// consumersOf returns the consumer of a node's output, which feeds all nodes of the stage that read it.
func (l *linker) consumersOf(node int) Stream {
	var all []Stream
	for _, id := range l.users[node] {
		out := l.consumer(id)
		if out.Consume != nil {
			out.Consume = l.task.labelled(node, id, out.Consume)
		}
		all = append(all, out)
	}
	out := tee(all)
	if len(all) == 1 {
		out = all[0]
	} else if l.rejoin(l.users[node]) && !l.task.anyOrder { // the order must not show where vectors end, which depends on the memory
		out.Consume = l.task.Each(l.program[node].Out, out.Consume)
	}
	if out.Consume != nil && slices.Contains(l.task.CountedForLater, node) {
		consume, more := out.Consume, true
		out.Consume = func(v Vector) bool {
			more = more && consume(v)
			return true
		}
	}
	return l.task.sumFork(node, out)
}

// rejoin reports whether two of some nodes are the same, or lead to the same node: a union.
func (l *linker) rejoin(nodes []int) bool {
	reached := map[int]int{} // by node: from which of nodes
	var meets func(node, from int) bool
	meets = func(node, from int) bool {
		if first, ok := reached[node]; ok {
			return first != from
		}
		reached[node] = from
		return slices.ContainsFunc(l.users[node], func(user int) bool { return meets(user, from) })
	}
	for from, node := range nodes {
		if meets(node, from) {
			return true
		}
	}
	return false
}

// consumer returns the consumer of a node's input, without Finish: the linker keeps that.
func (l *linker) consumer(id int) Stream {
	if c, ok := l.built[id]; ok {
		return c
	}
	op := l.program[id]
	var s Stream
	switch op.Kind {
	case plan.Narrow:
		s = l.owning(id, l.program[op.Inputs[0]].Out, op.Link(l.task, l.consumersOf(id)))
	case plan.Exchange:
		if slices.Contains(l.stage.Outputs, id) {
			s = l.task.writeSummed(op, l.ports[id])
		} else {
			s = l.probe(id)
		}
	case plan.Sink:
		s = op.Write(l.task, l.ports[id], 0)
	default:
		panic(fmt.Sprintf("exec: %v cannot read another node of its stage", op))
	}
	if s.Finish != nil {
		finish := s.Finish
		l.finish, s.Finish = append(l.finish, func() error { l.task.label(id); return finish() }), nil
	}
	l.built[id] = s
	return s
}

// probe returns the consumer of an exchange that is not written: the join that reads it looks up its records in the other input.
func (l *linker) probe(exchange int) Stream {
	for _, id := range l.stage.Nodes {
		op := l.program[id]
		if input := slices.Index(op.Inputs, exchange); input >= 0 && op.Kind == plan.Join {
			return l.owning(id, l.program[exchange].Out, op.Probe(l.task, input, l.consumersOf(id)))
		}
	}
	panic(fmt.Sprintf("exec: %v is neither written nor joined", l.program[exchange]))
}

// tee feeds each vector to all of outs, until none of them wants more.
func tee(outs []Stream) Stream {
	return Stream{Consume: func(v Vector) bool {
		more, owned := false, v.Owned
		for i := range outs {
			v.Owned = owned && i == len(outs)-1 // see traceOwnership
			if o := &outs[i]; o.Consume != nil && o.Consume(v) {
				more = true
			} else {
				o.Consume = nil
			}
		}
		return more
	}}
}
