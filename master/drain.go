package master

import (
	"cmp"
	"context"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// defaultDrain is how long a worker may take to leave if the client doesn't say.
const defaultDrain = 10 * time.Minute

const (
	// drainPause is the wait before a worker is asked again that has not confirmed that it leaves.
	drainPause = 200 * time.Millisecond
	// drainReconnectTimeout is how long the worker may be disconnected. After a change of the leader all workers have to
	// reconnect.
	drainReconnectTimeout = 3 * time.Second
)

// DrainWorker asks a worker to leave until the worker confirms it. A single request may be lost, and the next leader
// would not know of it.
func (s *clusterServer) DrainWorker(ctx context.Context, r *api.DrainWorkerRequest) (*api.DrainWorkerReply, error) {
	l, err := s.leader()
	if err != nil {
		return nil, err
	}
	within := cmp.Or(time.Duration(r.GetForMillis())*time.Millisecond, defaultDrain)
	began := time.Now()
	for asked := false; ; {
		var leaving, known bool
		var refused error
		err := l.do(ctx, func() {
			leaving, refused = l.lead.Drain(r.GetId(), within)
			known = l.lead.Knows(r.GetId())
		})
		switch {
		case err != nil:
			return nil, err
		case refused != nil && (!known && !asked || time.Since(began) > drainReconnectTimeout):
			return nil, refused
		case leaving, !known: // or it has left already
			audit := state.Audit{User: userOf(ctx, r.GetUser()), Action: "drain worker", Subject: r.GetId(), At: time.Now()}
			return &api.DrainWorkerReply{}, l.apply(ctx, audit)
		}
		asked = asked || refused == nil
		if err := backoff.Sleep(ctx, drainPause); err != nil {
			return nil, err
		}
	}
}
