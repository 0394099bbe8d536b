package main

import (
	"iter"
	"slices"

	"fletch/bench/gocode"
)

func readEdges(path string) source[gocode.Edge] {
	return readCSV(path, func(fields []string) gocode.Edge {
		return gocode.Edge{Src: integer(fields[0]), Dst: integer(fields[1])}
	})
}

func adjacencyLists(input, output string) {
	writeGroups(output, group(readEdges(input+"/edges.csv"), gocode.Ends), gocode.Adjacent)
}

func selfJoin(input, output string) {
	prefixes := group(readLines(input+"/itemsets.txt"), gocode.SplitLast)
	write(output, prefixes, func(prefix string, lastItems []string, emit func(gocode.Candidate)) {
		for c := range gocode.Candidates(prefix, slices.Values(lastItems)) {
			emit(c)
		}
	})
}

func rounds(input, output string) {
	links := group(readEdges(input+"/links.csv"), func(e gocode.Edge) iter.Seq2[int64, int64] {
		return func(yield func(int64, int64) bool) { yield(e.Src, e.Dst) }
	})
	var ranks table[int64, float64] // nil in the first round, in which every rank is 1
	shares := func(visit func(int, gocode.Ranked)) {
		onAllCores(func(core int) {
			for node, targets := range links[core] {
				rank := 1.0
				if ranks != nil {
					rank = ranks[core][node]
				}
				for target, share := range gocode.Shares(rank, targets) {
					visit(core, gocode.Ranked{Node: target, Rank: share})
				}
			}
		})
	}
	add := func(sums table[int64, float64], share gocode.Ranked) {
		sums.shard(share.Node)[share.Node] += share.Rank
	}
	for range gocode.RankRounds {
		ranks = fold(shares, add, sum)
		onAllCores(func(core int) {
			for node, received := range ranks[core] {
				ranks[core][node] = gocode.Damp(received)
			}
		})
	}
	write(output, ranks, func(node int64, rank float64, emit func(gocode.Ranked)) {
		emit(gocode.Ranked{Node: node, Rank: rank})
	})
}
