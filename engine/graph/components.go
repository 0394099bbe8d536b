// Package graph finds the connected components of a graph of any size. It is built from the public operators of package
// engine. See docs/guide/training.md#connected-components.
package graph

import (
	"fmt"
	"iter"

	"fletch/engine"
	"fletch/internal/base/data/batch"
)

// maxRounds is far more than any graph needs. It only keeps a bug from running for ever.
const maxRounds = 1000

// Components returns each node once, as a key, with the smallest node of its connected component as the value. An edge
// connects its key and its value, and may be repeated in either direction. To include a node without neighbours, give
// it an edge to itself. N may be any type of key, and is ordered as by engine.Asc.
//
// The algorithm alternates the steps small-star and large-star of Kiveris et al., "Connected Components in MapReduce
// and Beyond" (SoCC 2014). A chain of n nodes takes about log2(n) rounds, however they are numbered. Neither a
// component nor the neighbours of a node have to fit into memory, but one task reads all neighbours of a node. Each
// round shuffles the edges three times. Components is an engine.Iterate, so it can't be used in the body of another
// one.
func Components[N any](edges engine.Dataset[engine.KV[N, N]]) engine.Dataset[engine.KV[N, N]] {
	keyer, err := batch.KeyerOf[N]()
	if err != nil {
		panic(fmt.Errorf("graph.Components: %w", err))
	}
	links := engine.Map(edges, func(e engine.KV[N, N]) link {
		a, b := string(keyer.Append(nil, &e.Key)), string(keyer.Append(nil, &e.Value))
		return link{Node: max(a, b), Parent: min(a, b)}
	})
	return engine.Map(stars(links, maxRounds), func(l link) engine.KV[N, N] {
		return engine.Pair(keyer.Decode(l.Node), keyer.Decode(l.Parent))
	})
}

// link is an edge with Parent <= Node. Nodes are encoded keys, whose bytes compare as the nodes do, so one loop serves all types.
type link struct {
	Node, Parent string
	Settled      bool // if all links are, each component is a star around its smallest node
}

type edge = engine.KV[string, string]

// stars returns one link for each node, to the smallest node of its component.
func stars(links engine.Dataset[link], rounds int) engine.Dataset[link] {
	increasing := engine.Asc(func(node string) string { return node })
	links, _ = engine.Iterate(links, rounds, func(links engine.Dataset[link]) (engine.Dataset[link], engine.Dataset[bool]) {
		parents := engine.Map(links, func(l link) edge { return engine.Pair(l.Node, l.Parent) })
		neighbours := engine.GroupSorted(parents, smallStar, increasing)
		next := engine.GroupSorted(neighbours, largeStar, increasing)
		return next, engine.Map(next, func(l link) bool { return l.Settled })
	})
	return engine.Process(links, func(_ *engine.Task, l link, emit func(link)) error {
		if !l.Settled {
			return fmt.Errorf("the components have not converged in %d rounds: report this as a bug of Fletch", rounds)
		}
		emit(l)
		return nil
	})
}

// smallStar connects a node and its parents to the smallest of these. It yields each edge in both directions.
func smallStar(node string, parents iter.Seq[string]) iter.Seq[edge] {
	return func(yield func(edge) bool) {
		for smallest, n := range distinct(parents) {
			switch n {
			case smallest:
				n = node
			case node:
				continue
			}
			if !yield(engine.Pair(n, smallest)) || !yield(engine.Pair(smallest, n)) {
				return
			}
		}
	}
}

// largeStar links the larger neighbours of a node to the smallest of the node and its neighbours. The links are settled if the node could
// be part of a final star: as its centre, without a smaller neighbour, or as a leaf, with only one neighbour.
func largeStar(node string, neighbours iter.Seq[string]) iter.Seq[link] {
	return func(yield func(link) bool) {
		parents := 0
		for smallest, n := range distinct(neighbours) {
			if n < node {
				parents++
			} else if n > node && !yield(link{Node: n, Parent: min(node, smallest), Settled: parents == 0}) {
				return
			}
		}
		if parents != 1 { // a link to itself puts a centre into the result, or asks for another round
			yield(link{Node: node, Parent: node, Settled: parents == 0})
		}
	}
}

// distinct yields each of the sorted nodes once, as the second value. The first value is always the smallest node.
func distinct(sorted iter.Seq[string]) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		var smallest, previous string
		isFirst := true
		for n := range sorted {
			if isFirst {
				smallest = n
			}
			if (isFirst || n != previous) && !yield(smallest, n) {
				return
			}
			previous, isFirst = n, false
		}
	}
}
