package master

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"

	"fletch/api"
	"fletch/fault"
	"fletch/internal/backoff"
	"fletch/internal/trust"
	"fletch/master/state"
	"fletch/serve"
)

// identify returns whom the token in the headers of a call names, or the zero value if there is none.
func (m *Master) identify(ctx context.Context) (who trust.Identity, err error) {
	if shown, ok := api.TokenOf(ctx); ok {
		return m.holderOf(shown)
	}
	return who, nil
}

// holderOf returns whom a token names.
func (m *Master) holderOf(shown trust.Token) (who trust.Identity, err error) {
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
	case known.ID == "" || !shown.Proves(known.Hash):
		return who, fault.WithClass(fault.Permanent, errors.New("this cluster does not know your token: ask whoever runs it for another one"))
	case !time.Now().Before(known.Ends):
		return who, fault.WithClass(fault.Permanent, fmt.Errorf("your token ended on %s: ask whoever runs the cluster for another one", known.Ends.Format(time.DateTime)))
	}
	return trust.Identity{Role: trust.Role(known.Role), Name: known.Name}, nil
}

// recheckEvery is how often a call that goes on looks whether its token has ended.
const recheckEvery = time.Second

// whileValid calls f with a context that ends with a token. A call may follow a job's log for days.
func (m *Master) whileValid(ctx context.Context, shown trust.Token, f func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel(nil)
	watching.Go(func() {
		for backoff.Sleep(ctx, recheckEvery) == nil {
			if _, err := m.holderOf(shown); err != nil {
				cancel(err)
			}
		}
	})
	return f(ctx)
}

// rechecking returns an option for the server of guests, whose streams end with their tokens.
func (m *Master) rechecking() grpc.ServerOption {
	return grpc.ChainStreamInterceptor(func(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
		shown, _ := api.TokenOf(stream.Context()) // without one, the call was refused
		return m.whileValid(stream.Context(), shown, func(ctx context.Context) error { return handle(server, streamWithin{stream, ctx}) })
	})
}

// streamWithin is a stream with another context.
type streamWithin struct {
	grpc.ServerStream
	ctx context.Context
}

func (s streamWithin) Context() context.Context { return s.ctx }

// whileWelcome is whileValid for an HTTP request of a visitor, who may have shown no token.
func (m *Master) whileWelcome(ctx context.Context, r *http.Request, f func(context.Context) error) error {
	shown, ok := trust.ParseToken(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
	if !ok || api.Caller(ctx).Role == trust.Anyone {
		return f(ctx)
	}
	return m.whileValid(ctx, shown, f)
}

// visitor returns who has made an HTTP request: a member of the cluster, or whoever shows a token or a key for the page.
func (m *Master) visitor(r *http.Request) (who trust.Identity, err error) {
	peer := serve.PeerIn(r.Context())
	text, shown := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if peer.Role == trust.Anyone || peer.Role != "" && !shown {
		return peer.Identity, nil
	}
	token, isToken := trust.ParseToken(text)
	who, isKey := m.config.Credentials.OpenedBy(text, time.Now())
	switch {
	case !shown:
		return who, api.ErrUnproven
	case !peer.Encrypted && !peer.Near:
		return who, errors.New("this token was sent without encryption, so others may know it: revoke it, and send another one to https")
	case isToken:
		who, err = m.holderOf(token)
	case !isKey:
		return who, errors.New("this is not a token, or it has ended")
	}
	if err == nil {
		peer.Vouch()
	}
	return who, err
}

// forReaders refuses requests of those who may not read the cluster's metrics.
func (m *Master) forReaders(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, err := m.visitor(r)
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
