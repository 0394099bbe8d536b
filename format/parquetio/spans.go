package parquetio

import (
	"cmp"
	"slices"
)

// spans is a set of keys that consists of ranges. Any combination of comparisons of one column with values is such a set.
type spans[K cmp.Ordered] struct {
	first bool // the keys before the first edge are in the set
	edges []K  // ascending; at each one a range begins, or has just ended
}

// from returns the keys that are not less than k.
func from[K cmp.Ordered](k K) spans[K] { return spans[K]{edges: []K{k}} }

// everything has all rows.
var everything = spans[int64]{first: true}

func (s spans[K]) empty() bool { return !s.first && len(s.edges) == 0 }

func (s spans[K]) not() spans[K] { return spans[K]{!s.first, s.edges} }

func (s spans[K]) and(o spans[K]) spans[K] { return s.not().or(o.not()).not() }

func (s spans[K]) or(o spans[K]) spans[K] {
	out := spans[K]{first: s.first || o.first}
	for in := out.first; len(s.edges) > 0 || len(o.edges) > 0; {
		if len(s.edges) == 0 || len(o.edges) > 0 && o.edges[0] < s.edges[0] {
			s, o = o, s
		}
		edge := s.edges[0]
		s = spans[K]{!s.first, s.edges[1:]}
		if len(o.edges) > 0 && o.edges[0] == edge {
			o = spans[K]{!o.first, o.edges[1:]}
		}
		if in != (s.first || o.first) {
			in, out.edges = !in, append(out.edges, edge)
		}
	}
	return out
}

// union merges halves, so that a long list of sets takes little time.
func union[K cmp.Ordered](sets []spans[K]) spans[K] {
	switch len(sets) {
	case 0:
		return spans[K]{}
	case 1:
		return sets[0]
	}
	return union(sets[:len(sets)/2]).or(union(sets[len(sets)/2:]))
}

// rank returns how many edges are at most k.
func (s spans[K]) rank(k K) int {
	i, found := slices.BinarySearch(s.edges, k)
	return i + one(found)
}

func (s spans[K]) has(k K) bool { return s.first != (s.rank(k)&1 == 1) }

// overlap reports whether some and whether all of the keys from least to most are in the set.
func (s spans[K]) overlap(least, most K) (some, all bool) {
	in, changes := s.has(least), s.rank(least) != s.rank(most)
	return in || changes, in && !changes
}

// one compiles to no branch.
func one(b bool) int {
	if b {
		return 1
	}
	return 0
}
