package plan

import "slices"

// CountedElsewhere returns the nodes of a stage whose records another stage of the same root counts: an earlier pass or, for a sampling
// stage, the one that reads everything.
func CountedElsewhere(stages []Stage, s *Stage) []int {
	if s.Sampled {
		return s.Nodes
	}
	var again []int
	var written map[int]bool
	for i := range stages {
		if o := &stages[i]; o.Root == s.Root && o.Pass < s.Pass && !o.Sampled {
			if written == nil {
				written = outputsOf(stages)
			}
			again = append(again, sharedNodes(s, o, written)...)
		}
	}
	return again
}

// SharedNodes returns the nodes that the same records pass in two stages of one root.
func SharedNodes(stages []Stage, a, b int) []int {
	return sharedNodes(&stages[a], &stages[b], outputsOf(stages))
}

func outputsOf(stages []Stage) map[int]bool {
	outputs := map[int]bool{}
	for i := range stages {
		for _, out := range stages[i].Outputs {
			outputs[out] = true
		}
	}
	return outputs
}

// sharedNodes returns the nodes that the same records pass in two stages of one root. Once the stages have gone through different lookup
// joins, they have different records, even if a union leads them to the same nodes again.
func sharedNodes(a, b *Stage, written map[int]bool) (shared []int) {
	aLookups, bLookups := a.lookups(written), b.lookups(written)
	for len(aLookups) > 0 && len(bLookups) > 0 && aLookups[0] == bLookups[0] {
		aLookups, bLookups = aLookups[1:], bLookups[1:]
	}
	inB := b.nodesBefore(bLookups)
	for _, n := range a.nodesBefore(aLookups) {
		if slices.Contains(inB, n) {
			shared = append(shared, n)
		}
	}
	return shared
}

// lookups returns the large inputs of the stage's lookup joins, in order. They are the exchanges among its nodes that only other stages
// write, namely those of the shuffle variant.
func (s *Stage) lookups(written map[int]bool) (exchanges []int) {
	for _, n := range s.Nodes {
		if written[n] && n != s.Root && !slices.Contains(s.Outputs, n) {
			exchanges = append(exchanges, n)
		}
	}
	return exchanges
}

// nodesBefore returns the stage's nodes up to the first of some lookups, or all of them.
func (s *Stage) nodesBefore(lookups []int) []int {
	if len(lookups) == 0 {
		return s.Nodes
	}
	return s.Nodes[:slices.Index(s.Nodes, lookups[0])]
}
