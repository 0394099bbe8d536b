package runsim

import (
	"slices"
	"strings"
	"testing"

	"fletch/test/runsim/internal/script"
)

// TestRediscovery shows that the generator finds each known failure without its script, and that it shrinks.
func TestRediscovery(t *testing.T) {
	const maxSeeds, maxShrunkEvents = 1_000_000, 12
	known := loadKnown(t)
	for i, k := range known {
		t.Run(k.name, func(t *testing.T) {
			p, others := newPlayer(t), slices.Concat(known[:i], known[i+1:])
			only := func(r result) bool { return k.matches(r) && others.explain(r) == "" }
			for seed := range uint64(maxSeeds) {
				s := generate(seed)
				if !k.mayMatch(s) || !only(p.play(s)) {
					continue
				}
				if s = p.shrink(s, only); len(s) <= maxShrunkEvents {
					t.Logf("seed %d shrinks to\n%v", seed, s)
					return
				}
			}
			t.Error("no history shrinks to it")
		})
	}
}

// mayMatch saves playing the histories that lack an event which the signature needs.
func (k knownFailure) mayMatch(s script.Script) bool {
	needed, present := result{facts: k.script.Words()}, result{facts: s.Words()}
	return !slices.ContainsFunc(k.signature, func(term string) bool {
		words := strings.Split(term, "|")
		return needed.happened(words...) && !present.happened(words...)
	})
}
