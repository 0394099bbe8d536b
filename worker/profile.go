package worker

import (
	"context"
	"encoding/base64"
	"slices"

	"fletch/internal/cluster/api"
)

// expectProfile notes that an executor records a profile. So readers can tell that one is missing, even if this process is killed.
func (a *agent) expectProfile(c *child) {
	log, err := a.profiles.open(c.job.order.GetJob())
	a.warn("open the log of a job's profiles", err)
	log.add(api.ProfileBegun, "")
	c.profile.Store(log)
}

// PutProfile implements api.ExecutorsServer. It keeps one profile of an executor that was asked for it, and never parses it.
func (s *executorServer) PutProfile(_ context.Context, q *api.PutProfileRequest) (*api.PutProfileReply, error) {
	if log := s.child.profile.Swap(nil); log != nil && len(q.GetData()) <= api.MaxProfileBytes {
		for portion := range slices.Chunk(q.GetData(), base64.StdEncoding.DecodedLen(logTextBytes)) {
			log.add(api.ProfileData, base64.StdEncoding.EncodeToString(portion))
		}
	}
	return &api.PutProfileReply{}, nil
}
