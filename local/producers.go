package local

import (
	"slices"

	"fletch/master/state"
	"fletch/shuffle"
)

// producers is what the attempts of a stage read. They share it, and nobody changes it.
type producers struct {
	byExchange map[int][]shuffle.Producer

	// The list is valid while these stay the same. The state replaces a stage when it changes.
	parents      []*state.Stage
	firstAttempt int
}

// producersOf returns what a stage reads. The list is made once, and again after a loss and in each round of a loop. A list for each attempt
// would cost the event loop more than all its other work.
func (l *loop) producersOf(stage int) map[int][]shuffle.Producer {
	job := l.job()
	p := producers{firstAttempt: job.Stages[stage].FirstAttempt}
	for _, parent := range job.Stages[stage].Parents {
		p.parents = append(p.parents, job.Stages[parent])
	}
	if known, ok := l.producers[stage]; ok && known.firstAttempt == p.firstAttempt && slices.Equal(known.parents, p.parents) {
		return known.byExchange
	}
	p.byExchange = map[int][]shuffle.Producer{}
	for exchange, all := range job.Producers(stage) {
		for _, producer := range all {
			p.byExchange[exchange] = append(p.byExchange[exchange], shuffle.Producer{Attempt: producer.Attempt.String()})
		}
	}
	l.producers[stage] = p
	return p.byExchange
}
