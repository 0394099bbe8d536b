package object

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"sync"

	"fletch/internal/base/files/fileref"
	"fletch/internal/base/files/provider"
)

// Open returns a client for a bucket. It does not talk to the store yet.
type Open func(ctx context.Context, bucket string, options url.Values) (Client, error)

// Register makes the objects of a kind of store usable as inputs and outputs. Their names begin with scheme:// and may end in options, as in
// scheme://bucket/dir?region=eu-west-1. Every store also has the option single_writer.
func Register(scheme string, open Open, options ...string) {
	options = append(slices.Clone(options), fileref.SingleWriter)
	provider.Register(scheme, &store{
		open: open, options: options, clients: map[name]*opened{},
		shared: shared{tasks: map[identity]int{}}, prefetches: make(chan struct{}, maxPrefetches),
	})
}

// store is a publish.Store for all buckets of a scheme.
type store struct {
	open    Open
	options []string

	ends       ends
	shared     shared
	prefetches chan struct{} // has an element for each request that reads ahead; capacity maxPrefetches, never closed

	mu      sync.Mutex
	clients map[name]*opened // by bucket and options, without a key
}

// opened is the client for a bucket. It is nil until opening it has succeeded.
type opened struct {
	mu     sync.Mutex
	client Client
}

// locate parses a name or a pattern, and returns the client for its bucket.
func (s *store) locate(ctx context.Context, text string) (name, Client, error) {
	n, err := parse(text, s.options)
	if err != nil {
		return name{}, nil, err
	}
	c, err := s.client(ctx, n)
	return n, c, err
}

// client returns the client for the bucket of a name.
func (s *store) client(ctx context.Context, n name) (Client, error) {
	bucket := n.with("")
	s.mu.Lock()
	o := s.clients[bucket]
	if o == nil {
		o = new(opened)
		s.clients[bucket] = o
	}
	s.mu.Unlock()
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.client != nil {
		return o.client, nil
	}
	options, err := url.ParseQuery(n.options)
	if err == nil {
		o.client, err = s.open(context.WithoutCancel(ctx), n.bucket, options)
	}
	if err != nil { // not cached, because it may be transient
		o.client = nil
		return nil, fmt.Errorf("%s://%s: %w", n.scheme, n.bucket, err)
	}
	o.client = withProbe(o.client)
	return o.client, nil
}
