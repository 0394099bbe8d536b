package client

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"fletch/internal/cluster/api"
)

// listingMaster gives its reasons in turn, and then knows the submission no more.
type listingMaster struct {
	api.ClusterClient
	reasons []string
}

func (m *listingMaster) GetJob(_ context.Context, r *api.GetJobRequest, _ ...grpc.CallOption) (j *api.Job, _ error) {
	if len(m.reasons) == 0 || !r.GetSubmission() {
		return nil, &api.NotFound{What: "job"}
	}
	j, m.reasons = &api.Job{Waits: m.reasons[0]}, m.reasons[1:]
	return j, nil
}

func TestWaiting(t *testing.T) {
	for took, want := range map[time.Duration][]string{time.Second: nil, 10 * time.Second: {"listing", "store"}} {
		synctest.Test(t, func(t *testing.T) {
			var got []string
			s := Submission{Waiting: func(reason string) { got = append(got, reason) }}
			stop := s.reportWaiting(t.Context(), &listingMaster{reasons: []string{"listing", "listing", "store"}})
			time.Sleep(took)
			if stop(); !slices.Equal(got, want) {
				t.Errorf("after %v: %q", took, got)
			}
		})
	}
}
