package gocode

import (
	"iter"
	"slices"
	"strings"
)

// Edge is an edge of a directed graph.
type Edge struct{ Src, Dst int64 }

// Neighbor is the other end of an edge.
type Neighbor struct {
	Node     int64
	Outgoing bool
}

// Ends returns both nodes of an edge, each with its neighbor.
func Ends(e Edge) iter.Seq2[int64, Neighbor] {
	return func(yield func(int64, Neighbor) bool) {
		if yield(e.Src, Neighbor{e.Dst, true}) {
			yield(e.Dst, Neighbor{e.Src, false})
		}
	}
}

// Adjacency has the sorted neighbors of a node.
type Adjacency struct {
	Node     int64
	Outgoing []int64 `parquet:",list"`
	Incoming []int64 `parquet:",list"`
}

// Adjacent returns the adjacency lists of a node.
func Adjacent(node int64, neighbors iter.Seq[Neighbor]) Adjacency {
	lists := Adjacency{Node: node}
	for n := range neighbors {
		if n.Outgoing {
			lists.Outgoing = append(lists.Outgoing, n.Node)
		} else {
			lists.Incoming = append(lists.Incoming, n.Node)
		}
	}
	slices.Sort(lists.Outgoing)
	slices.Sort(lists.Incoming)
	return lists
}

// SplitLast splits an item set, whose items are separated by commas, into the last item and those before it.
func SplitLast(itemSet string) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		prefix, last, found := strings.CutLast(itemSet, ",")
		if found {
			yield(prefix, last)
		}
	}
}

// Candidate is an item set that joins two sets with the same prefix, as in the Apriori algorithm.
type Candidate struct{ Prefix, First, Second string }

// Candidates joins each of the distinct last items of a prefix with the next higher one.
func Candidates(prefix string, lastItems iter.Seq[string]) iter.Seq[Candidate] {
	return func(yield func(Candidate) bool) {
		items := slices.Compact(slices.Sorted(lastItems))
		for i := 1; i < len(items); i++ {
			if !yield(Candidate{prefix, items[i-1], items[i]}) {
				return
			}
		}
	}
}

// RankRounds is the number of rounds of PageRank.
const RankRounds = 100

// Ranked is a node with its PageRank.
type Ranked struct {
	Node int64
	Rank float64
}

// Shares divides a node's rank among the targets of its links.
func Shares(rank float64, targets []int64) iter.Seq2[int64, float64] {
	return func(yield func(int64, float64) bool) {
		for _, target := range targets {
			if !yield(target, rank/float64(len(targets))) {
				return
			}
		}
	}
}

// Damp returns a node's next rank, given the sum of the shares that it has received.
func Damp(shares float64) float64 { return 0.15 + 0.85*shares }
