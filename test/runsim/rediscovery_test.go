//go:build soak

package runsim

import (
	"slices"
	"strings"
	"testing"

	"fletch/test/runsim/internal/script"
)

// foundByHand names known failures that people have met with real jobs.
var foundByHand = []string{
	"rewritten-input", "one-more-output", "full-load", "archived-input", "gzipped-input", "compacted-upstream",
	"advice-rename-file", "advice-empty-state", "two-jobs", "restored-table", "removed-output", "late-partitions",
	"narrow-compaction", "others-file",
}

// TestRediscovery shows that the generator finds these failures without their scripts, and that they shrink.
func TestRediscovery(t *testing.T) {
	const maxSeeds, maxShrunkEvents = 10_000, 12
	known := loadKnown(t)
	for _, name := range foundByHand {
		t.Run(name, func(t *testing.T) {
			i := slices.IndexFunc(known, func(k knownFailure) bool { return k.name == name })
			if i < 0 {
				t.Fatal("it is no longer a known failure: remove it from foundByHand")
			}
			k := known[i]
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
		verbs := strings.NewReplacer("row-", "", "output-", "").Replace(term)
		words := strings.Split(term+"|"+verbs, "|")
		return needed.happened(words...) && !present.happened(words...)
	})
}
