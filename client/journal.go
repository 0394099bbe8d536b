package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"fletch/internal/base/auth/trust"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/cluster/api"
)

// Journal returns what has happened to a job, as lines of JSON: its journal, and what it has logged so far. docs/format/journal.md has the
// format.
func (c *Client) Journal(ctx context.Context, id string) (lines []byte, err error) {
	err = c.call(ctx, func(ctx context.Context, master api.ClusterClient) error {
		var all bytes.Buffer
		stream, err := master.JobJournal(ctx, &api.JobJournalRequest{Id: id})
		for err == nil {
			var portion *api.JournalPiece
			portion, err = stream.Recv()
			all.Write(portion.GetData())
		}
		if !errors.Is(err, io.EOF) {
			return err
		}
		lines = all.Bytes()
		return nil
	})
	return lines, err
}

// PageKey returns a key with which this user opens the cluster's page in a browser until a time. It is empty if the user does not have the cluster's
// secret: then the user's token opens the page, or the cluster has no secret.
func (c *Client) PageKey(user string, until time.Time) string {
	return c.creds.PageKey(trust.Identity{Role: trust.Owner, Name: user}, until)
}

// RoundTrip sends an HTTP request to a master, which passes it on to the leader, as this user. The host in the request's URL does not matter. If the
// leader changes, a request that only reads is sent again.
func (c *Client) RoundTrip(r *http.Request) (*http.Response, error) {
	s := search{client: c}
	for {
		leader, err := s.leader(r.Context())
		if err != nil {
			return nil, err
		}
		answer, err := c.http.RoundTrip(c.sendTo(leader.address, r))
		gone := err != nil || answer.StatusCode == http.StatusServiceUnavailable
		if gone {
			c.forget(leader)
		}
		if !gone || r.Method != http.MethodGet || r.Context().Err() != nil {
			return answer, err
		}
		if err == nil {
			err = errors.Join(errors.New(answer.Status), answer.Body.Close())
		}
		c.http.CloseIdleConnections() // a load balancer may choose another master
		if end := s.recordFailure(fmt.Errorf("master %s: %w", leader.address, err)); end != nil {
			return nil, end
		}
		if err := backoff.Sleep(r.Context(), searchInterval); err != nil {
			return nil, err
		}
	}
}

// sendTo returns a request as this user sends it to a master.
func (c *Client) sendTo(master string, r *http.Request) *http.Request {
	sent := r.Clone(r.Context())
	sent.URL.Scheme, sent.URL.Host = "http", master // the dialer encrypts the connection
	sent.Host = "localhost"                         // a master without a secret refuses names that it does not know, such as a load balancer's
	sent.Header.Del("Authorization")
	if token := c.creds.Token(); token != "" {
		sent.Header.Set("Authorization", "Bearer "+token)
	}
	return sent
}
