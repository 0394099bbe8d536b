package master

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"fletch/fault"
	"fletch/internal/base/auth/trust"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/serve"
	"fletch/master/state"
)

// identify returns the identity of the token in the headers of a call, or the zero value if there is none.
func (m *Master) identify(ctx context.Context) (who trust.Identity, err error) {
	if shown, ok := api.TokenOf(ctx); ok {
		return m.tokenIdentity(shown)
	}
	return who, nil
}

// tokenIdentity verifies a token and returns its identity.
func (m *Master) tokenIdentity(shown trust.Token) (who trust.Identity, err error) {
	var known state.Token
	m.replica.Read(func(s *state.Machine) {
		tokens := s.Tokens()
		if i := slices.IndexFunc(tokens, func(t state.Token) bool { return t.ID == shown.ID }); i >= 0 {
			known = tokens[i]
		}
	})
	switch {
	case known.ID == "" && m.leading.Load() == nil: // this master may not know it yet
		return who, m.notLeader()
	case known.ID == "" || !shown.MatchesHash(known.Hash):
		return who, fault.WithClass(fault.Permanent, errors.New("this cluster does not know your token: ask whoever runs it for another one"))
	case !time.Now().Before(known.Ends):
		return who, fault.WithClass(fault.Permanent, fmt.Errorf("your token ended on %s: ask whoever runs the cluster for another one", known.Ends.Format(time.DateTime)))
	}
	return trust.Identity{Role: trust.Role(known.Role), Name: known.Name}, nil
}

// recheckInterval is how often a long call checks whether its token has expired or was revoked.
const recheckInterval = time.Second

// whileValid calls f with a context that ends when the token becomes invalid. A call may follow a job's log for days.
func (m *Master) whileValid(ctx context.Context, shown trust.Token, f func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stopWatching := backoff.Every(ctx, recheckInterval, func(context.Context) {
		if _, err := m.tokenIdentity(shown); err != nil {
			cancel(err)
		}
	})
	defer stopWatching()
	return f(ctx)
}

// rechecking returns an option for a server: a stream ends when its token becomes invalid.
func (m *Master) rechecking() grpc.ServerOption {
	return grpc.ChainStreamInterceptor(func(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
		shown, ok := api.TokenOf(stream.Context())
		if !ok || api.Caller(stream.Context()).Role == trust.Anyone {
			return handle(server, stream)
		}
		return m.whileValid(stream.Context(), shown, func(ctx context.Context) error { return handle(server, contextStream{stream, ctx}) })
	})
}

// contextStream is a stream with another context.
type contextStream struct {
	grpc.ServerStream
	ctx context.Context
}

func (s contextStream) Context() context.Context { return s.ctx }

// whileAuthorized is whileValid for an HTTP request, which may carry no token.
func (m *Master) whileAuthorized(ctx context.Context, r *http.Request, f func(context.Context) error) error {
	shown, ok := trust.ParseToken(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
	if !ok || api.Caller(ctx).Role == trust.Anyone {
		return f(ctx)
	}
	return m.whileValid(ctx, shown, f)
}

// authenticate returns the sender of an HTTP request, identified by a certificate, a token or a page key.
func (m *Master) authenticate(r *http.Request) (who trust.Identity, err error) {
	peer := serve.PeerIn(r.Context())
	text, shown := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if peer.Role == trust.Worker && !shown {
		return peer.Identity, fault.WithClass(fault.Permanent, errors.New("a worker may not read this: use a token"))
	}
	if peer.Role == trust.Anyone || peer.Role != "" && !shown {
		return peer.Identity, nil
	}
	token, isToken := trust.ParseToken(text)
	who, isKey := m.config.Credentials.VerifyPageKey(text, time.Now())
	switch {
	case !shown:
		return who, api.ErrUnproven
	case !peer.Encrypted && !peer.SameHost:
		return who, errors.New("this token was sent without encryption, so others may know it: revoke it, and send another one to https")
	case isToken:
		who, err = m.tokenIdentity(token)
	case !isKey:
		return who, errors.New("this is not a token, or it has ended")
	}
	if err == nil {
		peer.MarkAuthenticated()
	}
	return who, err
}

// requireAuth refuses unauthenticated requests for the metrics.
func (m *Master) requireAuth(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, err := m.authenticate(r)
		if errors.Is(err, api.ErrUnproven) {
			err = errors.New("only members of the cluster and users with tokens may read this: send one as \"Authorization: Bearer TOKEN\" to https, or read --metrics-listen")
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}
