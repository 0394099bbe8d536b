package master

import (
	"context"
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// checkIncarnation refuses a worker that comes from, or has moved on to, other masters of the same name. Epochs and terms can't show that,
// because every cluster counts them from 1. But incarnations are random, and a worker gets an epoch only after its incarnation is in the state.
func (l *leader) checkIncarnation(ctx context.Context, hello *api.Hello) error {
	var known state.Worker
	l.Read(func(s *state.Machine) { known, _ = s.Worker(hello.GetId()) })
	if slices.Contains(hello.GetFormer(), known.Incarnation) {
		return fault.WithClass(fault.Permanent, fmt.Errorf("worker %.100q has left these masters for rebuilt or restored ones: "+
			"stop these masters or, if they are the right ones, restart the worker", hello.GetId()))
	}
	if hello.GetEpoch() == 0 || known.Incarnation == hello.GetIncarnation() {
		return nil
	}
	if confirmed, err := l.confirmedLeader(ctx); err != nil || confirmed != l { // a successor may have registered it
		return l.notLeader()
	}
	return fault.WithClass(fault.Permanent, fmt.Errorf("worker %.100q: %w: it rejoins by itself", hello.GetId(), api.ErrNewMasters))
}
