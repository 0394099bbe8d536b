// Package main finds the connected components of a graph. It names each one after its smallest node.
package main

import (
	"flag"
	"fmt"
	"strings"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/format/textio"
	"fletch/local"
)

type edge struct{ From, To string }

// node is the state of the loop.
type node struct {
	Name    string
	Label   string // the smallest name that has reached the node
	Changed bool   // its neighbours have not seen this label yet
}

// offer proposes a label to a node.
type offer struct{ To, Label string }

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
	emit(edge{names[0], names[1]})
	emit(edge{names[1], names[0]})
	return nil
}

// best returns the smallest offer to each node.
func best(offers engine.Dataset[offer]) engine.Dataset[offer] {
	return engine.Summarize(offers, func(o, smallest *offer) agg.Columns {
		return agg.Columns{agg.Key(&smallest.To, &o.To), agg.Min(&smallest.Label, &o.Label)}
	}, engine.Unordered())
}

// accept gives a node the offered label if that is smaller than its own.
func accept(n node, o engine.Optional[offer]) node {
	if o.Valid && o.Value.Label < n.Label {
		return node{Name: n.Name, Label: o.Value.Label, Changed: true}
	}
	return node{Name: n.Name, Label: n.Label}
}

// spread is one round: each node whose label has changed offers it to its neighbours.
func spread(nodes engine.Dataset[node], edges engine.Dataset[edge]) (engine.Dataset[node], engine.Dataset[bool]) {
	offers := engine.JoinOn(engine.Filter(nodes, func(n node) bool { return n.Changed }), edges,
		func(n *node, e *edge) engine.Match { return engine.Equal(&n.Name, &e.From) },
		func(n node, e edge) offer { return offer{e.To, n.Label} })
	next := engine.LeftJoinOn(nodes, best(offers), func(n *node, o *offer) engine.Match { return engine.Equal(&n.Name, &o.To) }, accept)
	return next, engine.Map(next, func(n node) bool { return !n.Changed })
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
	first := best(engine.Map(edges, func(e edge) offer { return offer{e.To, min(e.From, e.To)} }))
	nodes := engine.Map(first, func(o offer) node { return node{Name: o.To, Label: o.Label, Changed: true} })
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
	rows := engine.MapWith(nodes, end, func(n node, _ engine.Convergence) row { return row{n.Name, n.Label} })
	csvio.Write(engine.SortBy(rows, engine.Asc(func(r row) string { return r.Node })), *output)
	return job, nil
}

func main() { local.Main(Job) }
