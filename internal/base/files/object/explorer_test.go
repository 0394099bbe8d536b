package object_test

import (
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
)

// The explorer finds all states that some processes can reach in one bucket, in whatever order the store serves their requests.
//
// A process is a function of the answers that it gets. So its behaviour is a tree, with a request at each node and an answer on each edge.
// The explorer grows that tree by replays, and otherwise runs no code of the process.
//
// Requests that change nothing commute. So the explorer orders only the writes. A state has the bucket and, for each process, the set of all
// nodes at which it can be after these writes. Each combination of nodes is possible.

// process is a program that uses the bucket.
type process struct {
	name   string
	run    func(object.Client) error
	stalls int // how often it may stall while others write; negative: any number of times
	root   node
	ends   map[string]*node // one node for each result
}

// node is a process after some answers. It has neither a request nor an end until a replay has reached it.
type node struct {
	parent   *node
	answer   *answer // to the parent's request
	request  *request
	children map[*answer]*node
	end      *node // the process has ended, with the result of this node
	result   error
}

func (n *node) child(a *answer) *node {
	if n.children[a] == nil {
		if n.children == nil {
			n.children = map[*answer]*node{}
		}
		n.children[a] = &node{parent: n, answer: a}
	}
	return n.children[a]
}

// Equal requests, answers and snapshots have one address.
type (
	request struct {
		text  string
		write bool
		do    func(*objecttest.Memory) (any, error)
	}
	answer struct {
		value any
		err   error
	}
	snapshot struct {
		*objecttest.Memory
		served map[*request]effect
	}
	effect struct {
		after  *snapshot
		answer *answer
	}
)

// delay counts the stalls of a process twice, and a stall that has not ended once. So a smaller delay allows all that a larger one does.
type delay int

// state is what is possible after a sequence of writes.
type state[H comparable] struct {
	bucket  *snapshot
	at      []map[*node]delay // by process
	history H                 // what the invariants remember of earlier states
	before  *state[H]
	write   string // that has led here
}

// results returns the results with which a process may have ended.
func (s *state[H]) results(process int) (all []error) {
	for n := range s.at[process] {
		if n.end != nil {
			all = append(all, n.result)
		}
	}
	return all
}

func (s *state[H]) writes() string {
	if s.before == nil {
		return ""
	}
	return s.before.writes() + "\n" + s.write
}

type explorer struct {
	processes []*process
	requests  map[string]*request
	answers   map[string]*answer
	snapshots map[string]*snapshot
}

// explore calls check for each state, which may update its history. It returns the number of states, and the first error with the
// shortest sequence of writes that causes it.
func explore[H comparable](m *objecttest.Memory, processes []*process, check func(*state[H]) error) (int, error) {
	e := &explorer{processes, map[string]*request{}, map[string]*answer{}, map[string]*snapshot{}}
	first := &state[H]{bucket: e.snapshot(m)}
	for _, p := range processes {
		first.at = append(first.at, e.read(p, first.bucket, map[*node]delay{&p.root: 0}))
	}
	seen, seed := map[uint64]bool{}, maphash.MakeSeed()
	for queue := []*state[H]{first}; len(queue) > 0; queue = queue[1:] {
		s := queue[0]
		for _, next := range successors(e, s) {
			if err := check(next); err != nil {
				return len(seen), fmt.Errorf("%w, after these writes:%s", err, next.writes())
			}
			if sum := next.sum(seed); !seen[sum] {
				seen[sum] = true
				queue = append(queue, next)
			}
		}
		s.at = nil // only its write is still needed
	}
	return len(seen), nil
}

func (s *state[H]) sum(seed maphash.Seed) uint64 {
	type position struct {
		*node
		delay
	}
	sum := maphash.Comparable(seed, s.bucket) + maphash.Comparable(seed, s.history)
	for _, nodes := range s.at {
		for n, d := range nodes {
			sum += maphash.Comparable(seed, position{n, d})
		}
	}
	return sum
}

// successors returns the states after one more write.
func successors[H comparable](e *explorer, s *state[H]) (all []*state[H]) {
	for writer, nodes := range s.at {
		moved := map[*request]map[*node]delay{}
		for n, d := range nodes {
			if n.end != nil {
				continue
			}
			if is := e.serve(s.bucket, n.request); is.after != s.bucket {
				if moved[n.request] == nil {
					moved[n.request] = map[*node]delay{}
				}
				moved[n.request][n.child(is.answer)] = d + d%2
			}
		}
		for r, nodes := range moved {
			next := &state[H]{bucket: e.serve(s.bucket, r).after, history: s.history, before: s, write: e.processes[writer].name + ": " + r.text}
			for i, p := range e.processes {
				if i == writer {
					next.at = append(next.at, e.read(p, next.bucket, nodes))
				} else {
					next.at = append(next.at, e.read(p, next.bucket, p.stalled(s.at[i])))
				}
			}
			if !slices.ContainsFunc(next.at, func(nodes map[*node]delay) bool { return len(nodes) == 0 }) {
				all = append(all, next)
			}
		}
	}
	slices.SortFunc(all, func(a, b *state[H]) int { return strings.Compare(a.write, b.write) })
	return all
}

// stalled returns the nodes at which a process may wait while another one writes.
func (p *process) stalled(nodes map[*node]delay) map[*node]delay {
	left := make(map[*node]delay, len(nodes))
	for n, d := range nodes {
		if n.parent == nil || n.end != nil || p.stalls < 0 {
			left[n] = 0
		} else if d |= 1; int(d) < 2*p.stalls {
			left[n] = d
		}
	}
	return left
}

// read returns the given nodes, and those that the process reaches from them without changing the bucket.
func (e *explorer) read(p *process, bucket *snapshot, from map[*node]delay) map[*node]delay {
	reached := make(map[*node]delay, len(from))
	for n, d := range from {
		for {
			if n.request == nil && n.end == nil {
				e.replay(p, n, bucket)
			}
			if n.end != nil {
				reached[n.end] = 0
				break
			}
			if known, ok := reached[n]; ok && known <= d {
				break
			}
			reached[n] = d
			is := e.serve(bucket, n.request)
			if is.after != bucket {
				break
			}
			n, d = n.child(is.answer), d+d%2
		}
	}
	return reached
}

// replay runs a process with the answers that lead to a node, and from there on alone in the bucket.
func (e *explorer) replay(p *process, to *node, bucket *snapshot) {
	r := &replayed{explorer: e, at: &p.root, bucket: bucket}
	for n := to; n.parent != nil; n = n.parent {
		r.script = append(r.script, n.answer)
	}
	slices.Reverse(r.script)
	result := p.run(r)
	r.sendAbandons()
	if p.ends == nil {
		p.ends = map[string]*node{}
	}
	text := fmt.Sprint(result)
	if p.ends[text] == nil {
		p.ends[text], r.at.result = r.at, result
	}
	r.at.end = p.ends[text]
}

func (e *explorer) serve(bucket *snapshot, r *request) effect {
	is, ok := bucket.served[r]
	if ok {
		return is
	}
	m := bucket.Memory
	if r.write {
		m = m.Clone()
	}
	value, err := r.do(m)
	text := fmt.Sprintf("%T %[1]v %v", value, err)
	if e.answers[text] == nil {
		e.answers[text] = &answer{value, err}
	}
	is = effect{bucket, e.answers[text]}
	if r.write {
		is.after = e.snapshot(m)
	}
	bucket.served[r] = is
	return is
}

func (e *explorer) snapshot(m *objecttest.Memory) *snapshot {
	text := m.State()
	if e.snapshots[text] == nil {
		e.snapshots[text] = &snapshot{m, map[*request]effect{}}
	}
	return e.snapshots[text]
}
