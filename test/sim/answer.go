package sim

import (
	"slices"

	"fletch/engine/plan"
)

// answer is the right result of a job.
type answer struct {
	nodes       []content // by node: the records that come to it
	sampled     []bool    // by node: it depends on a sample, so there is more than one right answer
	quarantined content   // what is quarantined because functions fail on it
}

// solve runs a job in the simplest way. A record on which a function fails is left out everywhere downstream of its source.
func solve(j *job) *answer {
	g := j.graph
	a := &answer{nodes: make([]content, len(g.Nodes)), sampled: make([]bool, len(g.Nodes))}
	functions := functionsOf(j)
	out := make([][]record, len(g.Nodes)) // by node
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if n.Kind == plan.Source {
			out[i] = j.records(i, &plan.Split{Count: n.Source.Items})
		}
		a.sampled[i] = n.Exchange != nil && n.Exchange.Thin
		for _, in := range taken(n) {
			out[i] = append(out[i], out[in]...)
			a.sampled[i] = a.sampled[i] || a.sampled[in]
		}
		a.nodes[i] = contentOf(out[i])
		if read := functions[i]; len(read) > 0 {
			var failed []record
			out[i], failed = j.filterFailed(read, out[i])
			a.quarantined.join(contentOf(failed))
		}
	}
	return a
}

// functionsOf returns, by root, the functions that its records pass.
func functionsOf(j *job) map[int][]int {
	functions := map[int][]int{}
	if j.settings.MaxFailedRecords == 0 {
		return functions
	}
	stages, err := plan.Stages(j.graph)
	if err != nil {
		j.world.violated(rightAnswer, "job %s can't be cut into stages: %v", j.id, err)
	}
	for i := range stages {
		if s := &stages[i]; !s.Sampled {
			functions[s.Root] = append(functions[s.Root], s.Nodes...)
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
