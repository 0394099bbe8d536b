package join

import (
	"math/bits"
	"slices"

	"fletch/engine/exec"
	"fletch/internal/base/diag/tally"
	"fletch/internal/base/plan"
)

// minTransferLog is the logarithm of the fewest bits of a transfer's set.
const minTransferLog = 18

// receive returns the stream that counts the records of an input, and passes them through the stage's transfers to their exchange.
func (j *Operator) receive(t *exec.Task, side int, to exec.Stream) exec.Stream {
	exchange := t.Program()[j.Node].Inputs[side]
	for _, transfer := range slices.Backward(t.Transfers) {
		if transfer.To != exchange {
			continue
		}
		f := &keyFilter{task: t, node: exchange, other: transfer.From, size: j.transferSize(t.Stage())}
		f.in, f.of = j.SharedKeys(exchange, transfer.From)
		to = f.feed(to)
	}
	return counted(to, t.CountOf(tally.Key{Kind: tally.JoinInput, Node: exchange}))
}

// transferSize returns the size of each transfer that a stage has within the join's chain. Together they take the memory of one other
// filter. The size decides which records pass, so it must not depend on other parts of the job, which a checkpoint does not cover.
func (j *Operator) transferSize(s *plan.Stage) filterSize {
	transfers := 0
	for _, transfer := range s.Transfers {
		if j.Chain.Has(transfer.To) {
			transfers++
		}
	}
	halvings := min(uint(bits.Len(uint(transfers-1))), partLog-minTransferLog)
	return filterSize{filterLog - halvings, partLog - halvings}
}

// results returns the stream that counts the join's results, and passes them on.
func (j *Operator) results(t *exec.Task, to exec.Stream) exec.Stream {
	return counted(to, t.CountOf(tally.Key{Kind: tally.JoinResults, Node: j.Node}))
}

func counted(to exec.Stream, rows *int64) exec.Stream {
	consume := to.Consume
	to.Consume = func(v exec.Vector) bool {
		*rows += int64(len(v.Rows))
		return consume(v)
	}
	return to
}
