// Package main finds the connected components of a graph. It names each one after its smallest node.
package main

import (
	"flag"
	"fmt"
	"strings"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/textio"
	"fletch/local"
)

// edge leads from its key to its value.
type edge = engine.KV[string, string]

// label is what a node knows about its component.
type label struct {
	Smallest string // of the names that it has heard of
	New      bool   // its neighbours have yet to hear of it
}

type node = engine.KV[string, label]

// row is a row of the result.
type row struct {
	Node      string `fletch:"node"`
	Component string `fletch:"component"`
}

// parse emits the edge of a line in both directions. Empty lines and lines that begin with # have none.
func parse(_ *engine.Task, line string, emit func(edge)) error {
	names := strings.Fields(line)
	if len(names) == 0 || strings.HasPrefix(names[0], "#") {
		return nil
	}
	if len(names) != 2 {
		return fmt.Errorf("%.100q is not an edge: write the names of two nodes", line)
	}
	emit(engine.Pair(names[0], names[1]))
	emit(engine.Pair(names[1], names[0]))
	return nil
}

// smaller returns the label with the smaller name. A name that a node already has is not new.
func smaller(a, b label) label {
	if b.Smallest < a.Smallest || b.Smallest == a.Smallest && !b.New {
		return b
	}
	return a
}

// spread is one round: each node with a new label offers it to its neighbours.
func spread(nodes engine.Dataset[node], edges engine.Dataset[edge]) (engine.Dataset[node], engine.Dataset[bool]) {
	news := engine.Filter(nodes, func(n node) bool { return n.Value.New })
	offers := engine.Map(engine.Join(news, edges), func(j engine.KV[string, engine.Joined[label, string]]) node {
		return engine.Pair(j.Value.Right, j.Value.Left)
	})
	known := engine.MapValues(nodes, func(l label) label { return label{Smallest: l.Smallest} })
	next := engine.Reduce(engine.Union(known, offers), smaller, engine.Unordered())
	return next, engine.Map(next, func(n node) bool { return !n.Value.New })
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("components", flag.ContinueOnError)
	input := flags.String("input", "", "text files with one edge on each line: the names of two nodes")
	output := flags.String("output", "", "directory for the nodes with their components")
	rounds := flags.Int("max-rounds", 100_000, "fail if the names have not spread within this many rounds")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("components")
	edges := engine.Process(textio.Read(job, *input), parse)
	nodes := engine.Reduce(engine.Map(edges, func(e edge) node { return engine.Pair(e.Key, label{min(e.Key, e.Value), true}) }), smaller)
	nodes, end := engine.Iterate(nodes, *rounds, func(nodes engine.Dataset[node]) (engine.Dataset[node], engine.Dataset[bool]) {
		return spread(nodes, edges)
	})
	end = engine.Process(end, func(_ *engine.Task, c engine.Convergence, emit func(engine.Convergence)) error {
		if !c.Converged {
			return fmt.Errorf("the names are still spreading after %d rounds: raise --max-rounds", c.Rounds)
		}
		emit(c)
		return nil
	})
	rows := engine.MapWith(nodes, end, func(n node, _ engine.Convergence) row { return row{n.Key, n.Value.Smallest} })
	csvio.Write(engine.SortBy(rows, engine.Asc(func(r row) string { return r.Node })), *output)
	return job, nil
}

func main() { local.Main(Job) }
