package master

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

var (
	tokenIDForm   = regexp.MustCompile(`^[0-9a-f]{12}$`)
	tokenNameForm = regexp.MustCompile(`^[A-Za-z0-9._@+-]{1,100}$`)
)

// maxTokenLifetime is how long a token may be valid.
const maxTokenLifetime = 10 * 366 * 24 * time.Hour

// AddToken adds a token.
func (s *clusterServer) AddToken(ctx context.Context, r *api.AddTokenRequest) (*api.AddTokenReply, error) {
	l, err := s.leader()
	if err != nil {
		return nil, err
	}
	if s.config.Credentials == nil {
		return nil, fault.WithClass(fault.Permanent, errors.New("this cluster has no secret, so everybody may use it: give it one first (fletch secret create)"))
	}
	if api.Caller(ctx).Role == trust.Anyone { // the token would still count when the cluster is closed
		return nil, fault.WithClass(fault.Permanent, errors.New("only those who prove who they are can create tokens: name the cluster's secret with --secret or FLETCH_SECRET"))
	}
	t, valid := r.GetToken(), time.Duration(r.GetValidMillis())*time.Millisecond
	switch {
	case !tokenIDForm.MatchString(t.GetId()) || len(t.GetHash()) != sha256.Size:
		err = errors.New("this is no token")
	case !tokenNameForm.MatchString(t.GetName()):
		err = fmt.Errorf("%q can't be the name of a token: use up to 100 letters, digits and . _ @ + -", t.GetName())
	case !slices.Contains([]trust.Role{trust.Reader, trust.Submitter, trust.Admin}, trust.Role(t.GetRole())):
		err = fmt.Errorf("there is no role %q: choose read, submit or admin", t.GetRole())
	case valid <= 0 || valid > maxTokenLifetime:
		err = errors.New("a token is valid for up to ten years")
	}
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	now := time.Now()
	return &api.AddTokenReply{}, l.apply(ctx, state.AddToken{At: now, Token: state.Token{
		ID: t.GetId(), Name: t.GetName(), Role: t.GetRole(), Hash: t.GetHash(), Created: now, Ends: now.Add(valid), By: userOf(ctx, ""),
	}})
}

// RevokeToken ends a token at once.
func (s *clusterServer) RevokeToken(ctx context.Context, r *api.RevokeTokenRequest) (*api.RevokeTokenReply, error) {
	l, err := s.leader()
	if err != nil {
		return nil, err
	}
	err = l.apply(ctx, state.RevokeToken{ID: r.GetId(), User: userOf(ctx, ""), At: time.Now()})
	if errors.Is(err, state.ErrNoToken) {
		err = &api.NotFound{What: "token " + r.GetId()}
	}
	return &api.RevokeTokenReply{}, err
}

// ListTokens returns all tokens, the latest first.
func (s *clusterServer) ListTokens(ctx context.Context, _ *api.ListTokensRequest) (*api.ListTokensReply, error) {
	if _, err := s.confirmedLeader(ctx); err != nil {
		return nil, err
	}
	reply := &api.ListTokensReply{}
	s.replica.Read(func(m *state.Machine) {
		for _, t := range slices.Backward(m.Tokens()) {
			reply.Tokens = append(reply.Tokens, &api.Token{
				Id: t.ID, Name: t.Name, Role: t.Role, CreatedUnixNanos: t.Created.UnixNano(), EndsUnixNanos: t.Ends.UnixNano(), By: t.By,
			})
		}
	})
	return reply, nil
}
