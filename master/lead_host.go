package master

import (
	"context"
	"errors"
	"net"
	"syscall"
	"time"

	"fletch/internal/base/diag/failpoint"
	"fletch/internal/driver/control/planlog"
	"fletch/master/lead"
	"fletch/master/state"
)

var _ lead.Host = (*leader)(nil)

// Read implements lead.Host.
func (l *leader) Read(f func(*state.Machine)) { l.replica.Read(f) }

// Propose implements lead.Host.
func (l *leader) Propose(c state.Command, then lead.Then) {
	if used := l.lead.FinalUsage(c); used.Usage.CPU > 0 {
		l.queue = append(l.queue, proposal{used, func(time.Time, state.Outcome, error) {}})
	}
	l.queue = append(l.queue, proposal{c, then})
}

// Plan implements lead.Host.
func (l *leader) Plan(work func(*planlog.Planner, time.Time) state.Command, then func(time.Time, state.Command)) {
	l.work.Go(func() {
		next := work(planlog.New(), time.Now())
		failpoint.Pass(failpoint.MasterPlanning)
		l.post(func() { then(time.Now(), next) })
	})
}

// probeTimeout is how long a worker's address may take to answer. If it does not answer at all, it does not refuse
// connections.
const probeTimeout = time.Second

// Probe implements lead.Host.
func (l *leader) Probe(address string, then func(now time.Time, refused bool)) {
	l.work.Go(func() {
		ctx, cancel := context.WithTimeout(l.ctx, probeTimeout)
		defer cancel()
		connection, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err == nil {
			err = connection.Close()
		}
		l.post(func() { then(time.Now(), errors.Is(err, syscall.ECONNREFUSED)) })
	})
}
