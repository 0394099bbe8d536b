package join

import (
	"math/bits"
	"slices"

	"fletch/engine/exec"
	"fletch/internal/diag/joinrows"
)

// minTransferLog is the logarithm of the fewest bits of a transfer's set.
const minTransferLog = 18

// receive returns the stream that counts the records of an input, and passes them through the stage's transfers to their exchange.
func (j *Operator) receive(t *exec.Task, side int, to exec.Stream) exec.Stream {
	exchange, transfers := t.Program()[j.Node].Inputs[side], t.Transfers
	for _, transfer := range slices.Backward(transfers) {
		if transfer.To != exchange {
			continue
		}
		f := &keyFilter{task: t, node: exchange, other: transfer.From, size: transferSize(len(transfers))}
		f.in, f.of = j.SharedKeys(exchange, transfer.From)
		to = f.feed(to)
	}
	return counted(to, t.CountOf(joinrows.ID{Kind: joinrows.Input, Node: exchange}))
}

// transferSize returns the size of each of a stage's transfers. Together they take the memory of one other filter.
func transferSize(transfers int) filterSize {
	halvings := min(uint(bits.Len(uint(transfers-1))), partLog-minTransferLog)
	return filterSize{filterLog - halvings, partLog - halvings}
}

// results returns the stream that counts the join's results, and passes them on.
func (j *Operator) results(t *exec.Task, to exec.Stream) exec.Stream {
	return counted(to, t.CountOf(joinrows.ID{Kind: joinrows.Results, Node: j.Node}))
}

func counted(to exec.Stream, rows *int64) exec.Stream {
	consume := to.Consume
	to.Consume = func(v exec.Vector) bool {
		*rows += int64(len(v.Rows))
		return consume(v)
	}
	return to
}
