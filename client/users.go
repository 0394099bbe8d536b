package client

import (
	"context"

	"fletch/internal/cluster/api"
	"fletch/report"
)

// User is a user in a Status.
type User = report.User

// QuotaChange changes what a user may have. A limit of zero is none, except for MaxPriority.
type QuotaChange struct {
	Weight, MaxPriority, MaxJobs, MaxSlots *int32
	MaxUploadBytes, MaxDiskBytes           *int64
	// Reset returns the fields that are nil to the defaults. Otherwise they stay as they are.
	Reset bool
}

// SetQuota changes the quota of the user with a name, or the defaults if that is "*". user is who asks.
func (c *Client) SetQuota(ctx context.Context, name string, q QuotaChange, user string) error {
	_, err := unary(ctx, c, api.ClusterClient.SetQuota, &api.SetQuotaRequest{Replace: q.Reset, User: api.Text(user), Quota: &api.Quota{
		User: api.Text(name), Weight: q.Weight, MaxPriority: q.MaxPriority, MaxJobs: q.MaxJobs, MaxSlots: q.MaxSlots,
		MaxUploadBytes: q.MaxUploadBytes, MaxDiskBytes: q.MaxDiskBytes,
	}})
	return err
}
