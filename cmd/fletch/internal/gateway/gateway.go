// Package gateway serves a cluster's dashboard on this machine, and proxies its requests with the user's credentials. So a browser needs neither
// the cluster's certificates nor a token. This package is not an API.
package gateway

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"time"

	"fletch/internal/cluster/serve"
)

// Gateway is a server for the browsers of one user.
type Gateway struct {
	// Key authenticates the page's requests, so that other users of this machine can't use the gateway.
	Key string

	listener net.Listener
	cluster  http.RoundTripper
}

// New returns a gateway that listens on an address of this machine. cluster sends requests to a master.
func New(listen string, cluster http.RoundTripper) (*Gateway, error) {
	if host, _, err := net.SplitHostPort(listen); err == nil && host != "localhost" && !net.ParseIP(host).IsLoopback() {
		return nil, fmt.Errorf("listen on %s: this page is not encrypted, so it stays on this machine: use 127.0.0.1, or open a master's page at https://HOST:PORT", listen)
	}
	listener, err := serve.Listen(listen, false)
	if err != nil {
		return nil, err
	}
	return &Gateway{Key: rand.Text(), listener: listener, cluster: cluster}, nil
}

// Address returns where the gateway listens.
func (g *Gateway) Address() string { return g.listener.Addr().String() }

// writeTimeout is how long the browser may take to read a chunk of a response.
const writeTimeout = 30 * time.Second

// Run serves until ctx ends.
func (g *Gateway) Run(ctx context.Context) error {
	proxy := &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: "master"})
			r.Out.Header.Del("Origin") // it names the gateway, and has been checked
		},
		Transport: g.cluster, FlushInterval: -1,
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			http.Error(w, err.Error(), http.StatusBadGateway)
		},
	}
	return serve.HTTP(ctx, g.listener, http.NewCrossOriginProtection().Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		presented := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
		if r.URL.Path != "/" && r.URL.Path != "/style.css" && r.URL.Path != "/page.js" && subtle.ConstantTimeCompare([]byte(presented), []byte(g.Key)) != 1 {
			http.Error(w, "this page belongs to whoever has started it: open the address that fletch dashboard has printed", http.StatusUnauthorized)
			return
		}
		proxy.ServeHTTP(serve.NewTimedWriter(w, writeTimeout), r)
	})))
}
