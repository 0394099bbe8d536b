// Package transport is the HTTP transport of all object store clients. It pools connections for many parallel range reads, repeats slow
// ones, sends fewer requests at once to a host that throttles, and counts each store's traffic. It knows HTTP, not what a store means by it.
package transport

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"time"

	"fletch/internal/base/diag/traffic"
	"fletch/internal/base/files/object/retry"
)

const (
	// stallTimeout is how long a connection may be silent during a request or a response. See retry.Slow for the exception.
	stallTimeout = time.Minute
	// idle is how long a connection waits for the next request. Stores close theirs after about as long.
	idle = 20 * time.Second
	// connections is how many idle ones are kept for each host: about as many as a process has ranges and chunks under way.
	connections = 1024
)

// New returns a transport that counts its requests under the name of a store, such as "s3". It has a separate connection pool.
// Proxies come from the environment. trust says which certificates are accepted; nil: those that the system trusts.
func New(store string, trust *tls.Config) http.RoundTripper {
	dialer := &net.Dialer{Timeout: 10 * time.Second, KeepAlive: 15 * time.Second}
	return newCounting(store, trust, dialer.DialContext)
}

type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

func newCounting(store string, trust *tls.Config, dial dialFunc) *counting {
	return &counting{counts: traffic.Of(store), next: newPool(trust, dial, stallTimeout), slow: newPool(trust, dial, retry.SlowTimeout)}
}

// newPool returns a transport whose connections may be silent for so long.
func newPool(trust *tls.Config, dial dialFunc, silence time.Duration) *http.Transport {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true) // HTTP/2 would send all ranges through one connection, which limits their speed
	return &http.Transport{
		Proxy: http.ProxyFromEnvironment,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return &conn{c, silence}, nil
		},
		TLSClientConfig:     trust.Clone(), // a transport changes it
		TLSHandshakeTimeout: 10 * time.Second,
		Protocols:           protocols,
		MaxIdleConnsPerHost: connections,
		IdleConnTimeout:     idle,
		DisableCompression:  true, // ranges and sizes are those of the stored bytes
	}
}

// conn is a connection that fails once it has carried nothing for too long. Time between two reads does not count.
type conn struct {
	net.Conn
	silence time.Duration
}

func (c *conn) Read(b []byte) (int, error) {
	if err := c.SetReadDeadline(time.Now().Add(c.silence)); err != nil {
		return 0, err
	}
	return c.Conn.Read(b)
}

// Write also extends the deadline of the read that waits for the response. That read began when the connection became idle.
func (c *conn) Write(b []byte) (int, error) {
	if err := c.SetDeadline(time.Now().Add(c.silence)); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}
