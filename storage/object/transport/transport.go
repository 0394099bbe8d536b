// Package transport is the HTTP transport of all object store clients. It pools connections for many parallel range reads, detects stalled
// ones, and counts each store's traffic. It knows HTTP, not what a store means by it. This package is not an API.
package transport

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"time"
)

const (
	// stallTimeout is how long a connection may be silent during a request or a response. Stores send something at least every few seconds, even
	// while they put a large object together.
	stallTimeout = time.Minute
	// idle is how long a connection waits for the next request. Stores close theirs after about as long.
	idle = 20 * time.Second
	// connections is how many idle ones are kept for each host: about as many as a process has ranges and pieces under way.
	connections = 256
)

// New returns a transport that counts its requests under the name of a store, such as "s3". It has a separate connection pool.
// Proxies come from the environment. trust says which certificates are accepted; nil: those that the system trusts.
func New(store string, trust *tls.Config) http.RoundTripper {
	dialer := &net.Dialer{Timeout: 10 * time.Second, KeepAlive: 15 * time.Second}
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true) // HTTP/2 would send all ranges through one connection, which limits their speed
	return &counting{
		counts: countsOf(store),
		next: &http.Transport{
			Proxy: http.ProxyFromEnvironment,
			DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
				c, err := dialer.DialContext(ctx, network, address)
				if err != nil {
					return nil, err
				}
				return &conn{c}, nil
			},
			TLSClientConfig:     trust,
			TLSHandshakeTimeout: 10 * time.Second,
			Protocols:           protocols,
			MaxIdleConnsPerHost: connections,
			IdleConnTimeout:     idle,
			DisableCompression:  true, // ranges and sizes are those of the stored bytes
		},
	}
}

// conn is a connection that fails once it has carried nothing for too long. Time between two reads does not count.
type conn struct{ net.Conn }

func (c *conn) Read(b []byte) (int, error) {
	if err := c.SetReadDeadline(time.Now().Add(stallTimeout)); err != nil {
		return 0, err
	}
	return c.Conn.Read(b)
}

// Write also extends the deadline of the read that waits for the response. That read began when the connection became idle.
func (c *conn) Write(b []byte) (int, error) {
	if err := c.SetDeadline(time.Now().Add(stallTimeout)); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}
