// Package catalogcreds connects catalogs of tables with object stores, so that neither links the other. A catalog vends short-lived credentials for
// a table's files. Plans carry only a key, as the store option "vended". Every process that builds the job registers a Fetch under that key, and
// its stores get the credentials through Use. So they are only ever in memory. This package is not an API.
package catalogcreds

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"fletch/fault"
)

// Option is the store option whose value is a key of Register.
const Option = "vended"

const (
	// margin is how long before their expiry credentials are renewed.
	margin = 5 * time.Minute
	// minAge spares the catalog a request for each read if the clocks disagree, or if it vends credentials that are about to expire.
	minAge = 10 * time.Second
)

// SignV4 signs a request and its body for a service of AWS, with this process's own credentials. An empty region means that of the
// environment. Package s3 sets it when it is linked.
var SignV4 func(r *http.Request, body []byte, service, region string) error

// Credentials give access to the objects whose names begin with Prefix, such as s3://bucket/table.
type Credentials struct {
	Prefix        string
	KeyID, Secret string    // only for S3
	Token         string    // a session token of S3, an access token of Google or a SAS token of Azure
	Expires       time.Time // zero if unknown
}

// Fetch asks a catalog for a table's credentials. Of two with the same prefix, the first is used.
type Fetch func(context.Context) ([]*Credentials, error)

// source caches the credentials of a table.
type source struct {
	fetch Fetch

	lock    chan struct{} // guards the rest, and is held during a fetch; capacity 1, never closed
	current []*Credentials
	fetched time.Time
}

var sources sync.Map // a *source for each key

// Register says how the credentials for a key are fetched, and replaces what was known of it. current are those at hand, if any.
func Register(key string, fetch Fetch, current ...*Credentials) {
	sources.Store(key, &source{fetch: fetch, lock: make(chan struct{}, 1), current: current, fetched: time.Now()})
}

// Error is a failure to get credentials that the store accepts. It needs no explanation by the store's client.
type Error struct{ error }

func (e *Error) Unwrap() error { return e.error }

type contextKey struct{}

// Use calls request with a context that has the credentials for an object. If the store has refused them, it renews them and calls request once
// more. With an empty key, it only calls request.
func Use(ctx context.Context, key, object string, request func(context.Context) error, refused func(error) bool) error {
	if key == "" {
		return request(ctx)
	}
	s, ok := sources.Load(key)
	if !ok {
		return &Error{fault.WithClass(fault.Permanent, fmt.Errorf("%s=%s stands for no table of this job: don't write this option yourself, "+
			"and name the same catalog in every process", Option, key))}
	}
	var used *Credentials
	for range 2 {
		var err error
		if used, err = s.(*source).get(ctx, object, used); err != nil {
			return &Error{err}
		}
		if err = request(context.WithValue(ctx, contextKey{}, used)); err == nil || !refused(err) {
			return err
		}
	}
	// The store's error may quote the credentials.
	return &Error{fault.WithClass(fault.User, errors.New("the store refuses the credentials that the catalog vends, also new ones: check that the "+
		"file exists and that the catalog's role may read it, or "+OwnAdvice))}
}

// OwnAdvice says how to do without vended credentials.
const OwnAdvice = "add vending=false to the catalog's URL to use your own credentials for the store"

// In returns the credentials that Use has put into a context.
func In(ctx context.Context) *Credentials { return ctx.Value(contextKey{}).(*Credentials) }

// get returns credentials for an object. However many requests were refused with the same credentials, they are renewed once.
func (s *source) get(ctx context.Context, object string, refused *Credentials) (*Credentials, error) {
	select {
	case s.lock <- struct{}{}:
		defer func() { <-s.lock }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if needed := len(s.current) == 0 || slices.Contains(s.current, refused); needed || slices.ContainsFunc(s.current, s.isDueLocked) {
		if fresh, err := s.fetch(ctx); err == nil {
			s.current = fresh
		} else if needed { // otherwise the old ones serve until the store refuses them
			return nil, fmt.Errorf("get credentials: %w", err)
		}
		s.fetched = time.Now()
	}
	var best *Credentials
	for _, c := range s.current {
		if strings.HasPrefix(object, c.Prefix) && (best == nil || len(c.Prefix) > len(best.Prefix)) {
			best = c
		}
	}
	if best == nil {
		return nil, fault.WithClass(fault.Permanent, errors.New("the catalog vends no credentials for this file: "+OwnAdvice))
	}
	return best, nil
}

func (s *source) isDueLocked(c *Credentials) bool {
	life := c.Expires.Sub(s.fetched)
	return !c.Expires.IsZero() && time.Since(s.fetched) >= max(life-margin, life/2, minAge)
}
