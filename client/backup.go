package client

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"strings"
	"time"

	"google.golang.org/grpc"

	"fletch/internal/cluster/api"
)

// Backup returns a backup of the masters' state, as docs/guide/recover.md describes it. user is as for Cancel.
func (c *Client) Backup(ctx context.Context, user string) (backup []byte, err error) {
	reply, err := unary(ctx, c, api.ClusterClient.Backup, &api.BackupRequest{User: api.Text(user)})
	return reply.GetBackup(), err
}

// staleBackupTimeout is how long a master may take to replay its log and send the result.
const staleBackupTimeout = 10 * time.Minute

// StaleBackup is Backup for a cluster without a leader. It asks the only master of Config.Masters, which may lack the latest changes.
func (c *Client) StaleBackup(ctx context.Context, user string) ([]byte, error) {
	if len(c.configured) != 1 {
		return nil, fmt.Errorf("a stale backup is that of one master: name only one of %s", strings.Join(c.configured, ", "))
	}
	master, err := c.at(c.configured[0])
	if err != nil {
		return nil, err
	}
	connecting, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	if _, err := master.Ping(connecting, &api.PingRequest{}, grpc.WaitForReady(true)); err != nil {
		return nil, fmt.Errorf("master %s: %w", c.configured[0], err)
	}
	ctx, cancel = context.WithTimeout(ctx, staleBackupTimeout)
	defer cancel()
	reply, err := master.Backup(ctx, &api.BackupRequest{Stale: true, User: api.Text(user)})
	return reply.GetBackup(), err
}

// Restored describes what a backup had.
type Restored struct {
	Jobs       int   `json:"jobs"`
	Unfinished []Job `json:"unfinished"` // they count as failed, but may have published their outputs
	Tokens     int   `json:"tokens"`     // they are all revoked
}

// Restore loads a backup into a cluster that has had no jobs. All of its masters must be running. user is as for Cancel.
func (c *Client) Restore(ctx context.Context, backup io.Reader, user string) (r Restored, err error) {
	request := &api.RestoreRequest{Id: strings.ToLower(rand.Text()), User: api.Text(user)}
	if request.Backup, err = io.ReadAll(io.LimitReader(backup, api.MaxBackupBytes+1)); err != nil {
		return r, err
	}
	if len(request.GetBackup()) > api.MaxBackupBytes {
		return r, api.ErrNoBackup
	}
	reply, err := unary(ctx, c, api.ClusterClient.Restore, request)
	if err != nil {
		return r, err
	}
	r.Jobs, r.Tokens = int(reply.GetJobs()), int(reply.GetTokens())
	r.Unfinished, err = jobsOf(reply.GetUnfinished())
	return r, err
}
