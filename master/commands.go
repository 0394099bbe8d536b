package master

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/master/internal/replica"
	"fletch/master/lead"
	"fletch/master/state"
)

// commands holds the loop's proposals. One batch is applied at a time. Proposals that arrive meanwhile form the next
// batch, so batches grow with the load.
type commands struct {
	queue    []proposal
	applying bool
}

type proposal struct {
	command state.Command
	then    lead.Then // called on the loop
}

func commandsOf(batch []proposal) []state.Command {
	commands := make([]state.Command, len(batch))
	for i, p := range batch {
		commands[i] = p.command
	}
	return commands
}

// flush applies the waiting proposals as one batch, or returns when they are due.
func (l *leader) flush(now time.Time) (due time.Time) {
	if l.applying || len(l.queue) == 0 {
		return time.Time{}
	}
	if due = l.lead.PrepareBatch(now, planlog.New(), commandsOf(l.queue)); !due.IsZero() {
		return due
	}
	batch := l.queue
	l.queue, l.applying = nil, true
	l.work.Go(func() {
		commands := commandsOf(batch)
		pass[state.Published](commands, failpoint.MasterPublished)
		failpoint.Pass(failpoint.MasterApplying)
		began := time.Now()
		outcomes := l.replica.Apply(l.ctx, commands...)
		l.metrics.applied.Observe(time.Since(began).Seconds())
		failpoint.Pass(failpoint.MasterApplied)
		pass[state.Publish](commands, failpoint.MasterPublishing)
		if slices.ContainsFunc(outcomes, func(o replica.Outcome) bool { return undecided(o.Err) }) {
			backoff.Sleep(l.ctx, undecidedPause) //nolint:errcheck // the batch is finished in either case
		}
		l.post(func() { l.finishBatch(batch, outcomes) })
	})
	return time.Time{}
}

// pass passes a failpoint if there is a command of type C.
func pass[C state.Command](commands []state.Command, p failpoint.Point) {
	if slices.ContainsFunc(commands, func(c state.Command) bool { _, is := c.(C); return is }) {
		failpoint.Pass(p)
	}
}

// undecidedPause is the wait before a command is proposed again.
const undecidedPause = 50 * time.Millisecond

// finishBatch passes on the results of a batch. Commands with an unknown result are proposed again, because they are
// idempotent. This matters if the term has not ended, as after a failed transfer of leadership: callers still wait.
func (l *leader) finishBatch(batch []proposal, outcomes []replica.Outcome) {
	l.applying = false
	var again []proposal
	for i, p := range batch {
		if undecided(outcomes[i].Err) {
			again = append(again, p)
			continue
		}
		p.then(time.Now(), outcomes[i].Outcome, outcomes[i].Err)
	}
	l.queue = append(again, l.queue...)
}

// undecided reports whether the result of a command is unknown. Usually the term has ended, and the next leader finds
// out.
func undecided(err error) bool {
	var notLeader *api.NotLeader
	return errors.As(err, &notLeader) || errors.Is(err, replica.ErrUnknown) || errors.Is(err, context.Canceled)
}

// apply applies a command for a caller outside of the loop.
func (l *leader) apply(ctx context.Context, c state.Command) error {
	result := make(chan error, 1)
	if err := l.do(ctx, func() { l.Propose(c, func(_ time.Time, _ state.Outcome, err error) { result <- err }) }); err != nil {
		return err
	}
	refusal, err := await(ctx, l, result)
	return cmp.Or(err, refusal)
}
