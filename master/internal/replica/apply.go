package replica

import (
	"context"
	"fmt"
	"time"

	"fletch/fault"
	"fletch/master/state"
)

// Apply appends commands to the log. It returns the result of each one, once it is durable on a quorum and applied
// here. Commands are applied in this order, but others may come between them. An Outcome.Err is an *api.NotLeader or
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
	ended := r.awaitSnapshot(ctx)
	for _, p := range sent {
		if ended != nil { // a command must not reach the log in a later term
			p.answer(nil, ended)
		} else {
			r.committer.propose(p)
		}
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

// awaitSnapshot holds back new entries while a snapshot is due on a nearly full disk. Otherwise a burst could use up the reserve first, and
// raft-wal removes no file while it waits for the space of the next one. It fails only if ctx ends meanwhile.
func (r *Replica) awaitSnapshot(ctx context.Context) error {
	written := r.machine.growth.writing()
	if written == nil || !r.config.reserve.measure().tight() {
		return nil
	}
	select {
	case <-written:
	case <-r.stopped:
	case <-time.After(r.config.WriteDeadline):
	case <-ctx.Done():
	}
	return context.Cause(ctx)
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
