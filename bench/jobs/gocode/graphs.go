package main

import (
	"iter"
	"slices"

	"fletch/bench/gocode"
	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/format/textio"
)

func adjacencyLists(job *engine.Job, dir string) engine.Dataset[gocode.Adjacency] {
	return engine.MapReduce(csvio.Read[gocode.Edge](job, dir+"/edges.csv"), gocode.Ends, one(gocode.Adjacent))
}

func selfJoin(job *engine.Job, dir string) engine.Dataset[gocode.Candidate] {
	return engine.MapReduce(textio.Read(job, dir+"/itemsets.txt"), gocode.SplitLast, gocode.Candidates)
}

// source is a node with the targets of its links.
type source struct {
	Node    int64
	Rank    float64
	Targets []int64
}

// rounds runs PageRank on a small graph, in which every node has a link in each direction.
func rounds(job *engine.Job, dir string) engine.Dataset[gocode.Ranked] {
	type ranks = engine.Dataset[gocode.Ranked]
	edges := csvio.Read[gocode.Edge](job, dir+"/links.csv")
	targets := engine.Map(edges, func(e gocode.Edge) engine.KV[int64, int64] { return engine.Pair(e.Src, e.Dst) })
	links := engine.GroupByKey(targets, one(func(node int64, targets iter.Seq[int64]) source {
		return source{Node: node, Targets: slices.Collect(targets)}
	}))
	initial := engine.Map(links, func(s source) gocode.Ranked { return gocode.Ranked{Node: s.Node, Rank: 1} })
	final, _ := engine.Iterate(initial, gocode.RankRounds, func(current ranks) (ranks, engine.Dataset[bool]) {
		sources := engine.JoinOn(links, current,
			func(s *source, r *gocode.Ranked) engine.Match { return engine.Equal(&s.Node, &r.Node) },
			func(s source, r gocode.Ranked) source { return source{s.Node, r.Rank, s.Targets} })
		sums := engine.Summarize(engine.FlatMap(sources, shares), func(share, sum *gocode.Ranked) agg.Columns {
			return agg.Columns{agg.Key(&sum.Node, &share.Node), agg.Sum(&sum.Rank, &share.Rank)}
		})
		next := engine.Map(sums, func(sum gocode.Ranked) gocode.Ranked {
			return gocode.Ranked{Node: sum.Node, Rank: gocode.Damp(sum.Rank)}
		})
		return next, engine.Map(next, func(gocode.Ranked) bool { return false })
	})
	return final
}

func shares(s source) iter.Seq[gocode.Ranked] {
	return func(yield func(gocode.Ranked) bool) {
		for target, share := range gocode.Shares(s.Rank, s.Targets) {
			if !yield(gocode.Ranked{Node: target, Rank: share}) {
				return
			}
		}
	}
}
