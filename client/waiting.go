package client

import (
	"context"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/cluster/api"
)

// A submission that takes longer than waitingAfter asks the leader why, every waitingInterval.
const (
	waitingAfter    = 6 * time.Second
	waitingInterval = time.Second
)

// reportWaiting calls s.Waiting with each new reason why the master has not answered yet, until stop is called.
func (s *Submission) reportWaiting(ctx context.Context, master api.ClusterClient) (stop func()) {
	if s.Waiting == nil {
		return func() {}
	}
	return backoff.Go(ctx, func(ctx context.Context) {
		for pause, last := waitingAfter, ""; backoff.Sleep(ctx, pause) == nil; pause = waitingInterval {
			// Submit reports what is wrong with the master.
			if j, err := master.GetJob(ctx, &api.GetJobRequest{Id: s.ID, Submission: true}); err == nil && j.GetWaits() != "" && j.GetWaits() != last {
				last = j.GetWaits()
				s.Waiting(last)
			}
		}
	})
}
