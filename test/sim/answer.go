package sim

import (
	"maps"
	"slices"

	"fletch/internal/base/plan"
	"fletch/internal/driver/control/planlog"
)

// answer is the right result of a job.
type answer struct {
	nodes       []content          // by exchange and sink: the records that come to it
	rounds      map[[2]int]content // the same in a loop, by node and by the number of rounds before
	sampled     []bool             // by node: it depends on a sample, so there is more than one right answer
	quarantined content            // what is quarantined because functions fail on it
}

// solve runs a job in the simplest way. A record on which a function fails is left out everywhere downstream of its root, except on the way
// to calls that do not wait for that function.
func solve(j *job) *answer {
	g := j.graph
	a := &answer{nodes: make([]content, len(g.Nodes)), rounds: map[[2]int]content{}, sampled: make([]bool, len(g.Nodes))}
	functions := functionsOf(j)
	out := make([]map[int][]record, len(g.Nodes)) // by node and by the root that they come from
	head, round := 0, 0                           // of the latest loop
	for i := 0; i < len(g.Nodes); i++ {
		n := &g.Nodes[i]
		out[i] = map[int][]record{}
		a.sampled[i] = n.Exchange != nil && n.Exchange.Thin
		for _, in := range taken(n) {
			for root, records := range out[in] {
				out[i][root] = append(out[i][root], records...)
			}
			a.sampled[i] = a.sampled[i] || a.sampled[in]
		}
		if n.Kind == plan.Narrow {
			continue
		}
		var all []record
		if n.Kind == plan.Source {
			all = j.records(i, &plan.Split{Count: n.Source.Items})
		}
		for _, root := range slices.Sorted(maps.Keys(out[i])) {
			whole, _ := j.filterFailed(functions[route{root, i}], out[i][root])
			all = append(all, whole...)
		}
		if n.Loop != nil {
			head, round = i, 0
		}
		all = j.leave(i, round, all)
		a.nodes[i], out[i] = contentOf(all), map[int][]record{i: all}
		if head != 0 && i <= g.Nodes[head].Loop.Done {
			a.rounds[[2]int{i, round}] = a.nodes[i]
		}
		if _, isDone := j.converges[i]; isDone && len(all) > 0 && round+1 < g.Nodes[head].Loop.Rounds {
			out[head], round, i = map[int][]record{head: out[i-1][i-1]}, round+1, head
			continue
		}
		_, failed := j.filterFailed(functions[route{i, i}], all)
		a.quarantined.join(contentOf(failed))
	}
	return a
}

// of returns the records that come to an exchange after some rounds of its loop, if it is in one.
func (a *answer) of(node, round int) content {
	if c, inLoop := a.rounds[[2]int{node, round}]; inLoop {
		return c
	}
	return a.nodes[node]
}

// route leads from a root to an exchange or a sink.
type route struct{ root, output int }

// functionsOf returns the functions that must not fail on a record if it is to take a route. For the route from a root to itself, these are
// all that its records pass.
func functionsOf(j *job) map[route][]int {
	functions := map[route][]int{}
	if j.settings.MaxFailedRecords == 0 {
		return functions
	}
	stages, err := planlog.New().Rules.Stages(j.graph)
	if err != nil {
		j.world.violated(rightAnswer, "job %s can't be cut into stages: %v", j.id, err)
	}
	follows := make([]map[int]bool, len(stages)) // by stage: those that it reads from, directly or not
	for i := range stages {
		follows[i] = map[int]bool{}
		for _, p := range stages[i].Parents {
			follows[i][p] = true
			maps.Copy(follows[i], follows[p])
		}
	}
	for _, failing := range stages {
		if failing.Sampled {
			continue
		}
		root := failing.Root
		functions[route{root, root}] = append(functions[route{root, root}], failing.Nodes...)
		for _, s := range stages {
			keeps := slices.ContainsFunc(stages, func(c plan.Stage) bool {
				return c.MakesCalls(j.graph) && follows[c.ID][s.ID] && !follows[c.ID][failing.ID]
			})
			if s.Root == root && (s.Sampled || s.Pass >= failing.Pass || !keeps) {
				for _, output := range s.Outputs {
					functions[route{root, output}] = append(functions[route{root, output}], failing.Nodes...)
				}
			}
		}
	}
	return functions
}

// filterFailed removes the records on which one of the functions fails.
func (j *job) filterFailed(functions []int, records []record) (whole, failed []record) {
	for _, r := range records {
		if slices.ContainsFunc(functions, func(node int) bool { return j.fails(node, r) }) {
			failed = append(failed, r)
		} else {
			whole = append(whole, r)
		}
	}
	return whole, failed
}

// fails reports whether a function fails on a record.
func (j *job) fails(node int, r record) bool {
	return j.settings.MaxFailedRecords > 0 && j.graph.Nodes[node].Kind == plan.Narrow && mix(uint64(r)^uint64(node)<<32)%8 == 0
}
