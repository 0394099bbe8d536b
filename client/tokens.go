package client

import (
	"context"
	"time"

	"fletch/internal/cluster/api"
)

// Token lets a person or program use a cluster. Its secret is known only to its user.
type Token struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Role    string    `json:"role"` // read, submit or admin
	Created time.Time `json:"created"`
	Ends    time.Time `json:"ends"`
	By      string    `json:"by"`
}

// CreateToken makes a token for a person or program and returns its text, which can't be retrieved later.
func (c *Client) CreateToken(ctx context.Context, name, role string, valid time.Duration) (text string, err error) {
	t, err := c.creds.NewToken()
	if err != nil { // the cluster may have a secret that this user does not know
		if _, refused := c.Tokens(ctx); refused != nil {
			err = refused
		}
		return "", err
	}
	_, err = unary(ctx, c, api.ClusterClient.AddToken, &api.AddTokenRequest{
		Token: &api.Token{Id: t.ID, Name: api.Text(name), Role: role, Hash: t.Hash()}, ValidMillis: valid.Milliseconds(),
	})
	if err != nil {
		return "", err
	}
	return t.Text(), nil
}

// RevokeToken invalidates a token immediately.
func (c *Client) RevokeToken(ctx context.Context, id string) error {
	_, err := unary(ctx, c, api.ClusterClient.RevokeToken, &api.RevokeTokenRequest{Id: id})
	return err
}

// Tokens returns the tokens of a cluster, the latest first.
func (c *Client) Tokens(ctx context.Context) (tokens []Token, err error) {
	reply, err := unary(ctx, c, api.ClusterClient.ListTokens, &api.ListTokensRequest{})
	tokens = make([]Token, 0, len(reply.GetTokens()))
	for _, t := range reply.GetTokens() {
		tokens = append(tokens, Token{
			t.GetId(), t.GetName(), t.GetRole(), time.Unix(0, t.GetCreatedUnixNanos()).UTC(), time.Unix(0, t.GetEndsUnixNanos()).UTC(), t.GetBy(),
		})
	}
	return tokens, err
}
