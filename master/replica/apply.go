package replica

import (
	"context"
	"fmt"

	"fletch/fault"
	"fletch/master/state"
)

// Apply appends commands to the log. It returns the result of each one, once it is durable on a quorum and applied
// here. Commands are applied in this order, but others may come between them. An Outcome.Err is a *NotLeaderError or
// ErrTooLarge if the command was not taken. It wraps ErrUnknown if nothing is known about the result. Otherwise it is
// the state's own answer.
func (r *Replica) Apply(ctx context.Context, commands ...state.Command) []Outcome {
	outcomes := make([]Outcome, len(commands))
	var sent []*proposal
	var places []int // indices of the sent commands among the outcomes
	for i, c := range commands {
		payload, err := encodeCommand(c)
		if err != nil {
			outcomes[i].Err = fault.WithClass(fault.Permanent, err)
			continue
		}
		places = append(places, i)
		if n := len(sent); n > 0 && sent[n-1].fits(payload) {
			sent[n-1].payload = append(sent[n-1].payload, payload...)
			sent[n-1].commands++
			continue
		}
		sent = append(sent, &proposal{payload: payload, commands: 1, done: make(chan struct{})})
	}
	for _, p := range sent {
		r.committer.propose(p)
	}
	for _, p := range sent {
		answers, err := r.await(ctx, p)
		for i, place := range places[:p.commands] {
			if err != nil {
				outcomes[place].Err = err
			} else {
				outcomes[place] = answers[i]
			}
		}
		places = places[p.commands:]
	}
	return outcomes
}

// fits reports whether another command fits into the proposal.
func (p *proposal) fits(payload []byte) bool {
	return p.commands < packCommands && len(p.payload)+len(payload) <= packBytes
}

// await waits for the answer to a proposal.
func (r *Replica) await(ctx context.Context, p *proposal) ([]Outcome, error) {
	select {
	case <-p.done:
		return p.outcomes, r.translate(p.err)
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w", ErrUnknown, context.Cause(ctx))
	}
}
