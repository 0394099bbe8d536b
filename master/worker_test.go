package master

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/internal/replica"
	"fletch/master/state"
)

// onLoop runs f on the leader's loop.
func onLoop(t *testing.T, l *leader, f func()) {
	t.Helper()
	if err := l.do(t.Context(), f); err != nil {
		t.Fatal(err)
	}
}

// holdCommands keeps the leader from applying proposals until the returned function is called.
func holdCommands(t *testing.T, l *leader) (release func()) {
	t.Helper()
	eventually(t, "no command is being applied", func() (held bool) {
		onLoop(t, l, func() {
			if held = !l.applying; held {
				l.applying = true
			}
		})
		return held
	})
	return func() { onLoop(t, l, func() { l.applying = false }) }
}

// hangs is a worker's function that finishes the first stage but no task of the second. It counts the latter.
func hangs(seconds *atomic.Int32) func(context.Context, *api.JobOrder, *api.StartOrder) *api.AttemptEnded {
	return func(ctx context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
		if start.GetTask().GetStage() == 0 {
			return succeed(ctx, job, start)
		}
		seconds.Add(1)
		return nil
	}
}

func TestUndecidedCommandsAreProposedAgain(t *testing.T) {
	c := newCluster(t, 1)
	l := c.leader().master.leading.Load()
	outcomes := make(chan error, 3)
	batch := []proposal{
		{state.Audit{User: "u", Action: "a"}, func(_ time.Time, _ state.Outcome, err error) { outcomes <- err }},
		{state.Audit{User: "u", Action: "b"}, func(_ time.Time, _ state.Outcome, err error) { outcomes <- err }},
	}
	release := holdCommands(t, l)
	onLoop(t, l, func() {
		l.finishBatch(batch, []replica.Outcome{{Err: replica.ErrUnknown}, {Err: &api.NotLeader{}}})
	})
	release()
	for range batch {
		select {
		case err := <-outcomes:
			if err != nil {
				t.Errorf("outcome %v", err)
			}
		case <-time.After(testTimeout):
			t.Fatal("the result of a command was lost because its first outcome was unknown")
		}
	}
	l.replica.Read(func(s *state.Machine) {
		if a := s.Audit(); len(a) != 2 || a[0].Action != "a" || a[1].Action != "b" {
			t.Errorf("audit log %v", a)
		}
	})
}
