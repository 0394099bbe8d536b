package master

import (
	"maps"
	"sync"
	"time"
)

// responseCache shares responses among the many pages that poll the same URLs.
type responseCache struct {
	mu    sync.Mutex
	known map[string]*cachedResponse
}

// cachedResponse is a response that may still be in the making.
type cachedResponse struct {
	ready chan struct{} // closed once text and err are set
	at    time.Time     // when it was requested
	text  []byte
	err   error
}

const (
	cacheTTL           = 500 * time.Millisecond
	responseTimeout    = 10 * time.Second // for computing one response
	maxCachedResponses = 1000
)

// get returns the cached response for a key, or computes it.
func (c *responseCache) get(key string, compute func() ([]byte, error)) ([]byte, error) {
	now := time.Now()
	c.mu.Lock()
	s := c.known[key]
	if s != nil && now.Sub(s.at) < cacheTTL {
		c.mu.Unlock()
		<-s.ready
		return s.text, s.err
	}
	s = &cachedResponse{ready: make(chan struct{}), at: now}
	maps.DeleteFunc(c.known, func(_ string, old *cachedResponse) bool { return now.Sub(old.at) >= cacheTTL })
	if c.known == nil || len(c.known) >= maxCachedResponses {
		c.known = map[string]*cachedResponse{}
	}
	c.known[key] = s
	c.mu.Unlock()
	defer close(s.ready)
	s.text, s.err = compute()
	return s.text, s.err
}
