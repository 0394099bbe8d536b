package exec

import (
	"fmt"
	"slices"

	"fletch/engine/plan"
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
			l.users[in] = append(l.users[in], id)
		}
	}
	return l
}

// consumersOf returns the consumer of a node's output, which feeds all nodes of the stage that read it.
func (l *linker) consumersOf(node int) Stream {
	var out Stream
	var all []any
	for _, id := range l.users[node] {
		out = l.consumer(id)
		if l.task.Check {
			out = Stream{Consume: l.program[node].CheckSlices(l.task, node, id, out.Consume)}
		}
		all = append(all, out.Consume)
	}
	if len(all) == 1 {
		return out
	}
	return Stream{Consume: l.program[node].Tee(all)}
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
		s = op.Link(l.task, l.consumersOf(id))
	case plan.Exchange:
		if slices.Contains(l.stage.Outputs, id) {
			s = op.Write(l.task, l.ports[id], l.task.Partitions(id))
		} else {
			s = l.probe(id)
		}
	case plan.Sink:
		s = op.Write(l.task, l.ports[id], 0)
	default:
		panic(fmt.Sprintf("exec: %v cannot read another node of its stage", op))
	}
	if s.Finish != nil {
		l.finish, s.Finish = append(l.finish, s.Finish), nil
	}
	l.built[id] = s
	return s
}

// probe returns the consumer of an exchange that is not written: the join that reads it looks up its records in the other input.
func (l *linker) probe(exchange int) Stream {
	for _, id := range l.stage.Nodes {
		op := l.program[id]
		if input := slices.Index(op.Inputs, exchange); input >= 0 && op.Kind == plan.Join {
			return op.Probe(l.task, input, l.consumersOf(id))
		}
	}
	panic(fmt.Sprintf("exec: %v is neither written nor joined", l.program[exchange]))
}

// Tee feeds each record to all of outs, until none of them wants more.
func Tee[T any](outs []any) any {
	type out struct {
		f    func(T) bool
		done bool
	}
	all := make([]out, len(outs))
	for i, o := range outs {
		all[i].f = o.(func(T) bool)
	}
	return func(rec T) bool {
		more := false
		for i := range all {
			if o := &all[i]; !o.done {
				o.done = !o.f(rec)
				more = more || !o.done
			}
		}
		return more
	}
}
