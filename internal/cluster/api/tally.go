package api

import "fletch/internal/base/diag/tally"

// TalliesOf returns the messages for counts, in a fixed order.
func TalliesOf(counts tally.Counts) []*Tally {
	return Each(counts.Keys(), func(k tally.Key) *Tally {
		return &Tally{
			Kind: uint32(k.Kind), Stage: narrow(k.Stage), Node: narrow(k.Node), By: narrow(k.By),
			Topics: Text(k.Topics), Text: Text(k.Text), Count: counts[k],
		}
	})
}

// Tallies returns the counts in messages, or nil if there are none. Their readers must check the stages and nodes.
func Tallies(list []*Tally) tally.Counts {
	if len(list) == 0 {
		return nil
	}
	counts := make(tally.Counts, len(list))
	for _, m := range list {
		key := tally.Key{
			Kind: tally.Kind(m.GetKind()), Stage: int(m.GetStage()), Node: int(m.GetNode()), By: int(m.GetBy()),
			Topics: m.GetTopics(), Text: m.GetText(),
		}
		counts[key] += m.GetCount()
	}
	return counts
}
