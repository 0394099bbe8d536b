// Package client is how programs use a cluster. A Client knows the addresses of some masters and finds the leader. If
// the leader changes, the Client finds the new one and repeats calls that got no answer. Every call may be sent twice,
// because the caller chooses the IDs that name its effect.
//
// One address is enough, also that of a tunnel or a TCP load balancer: the master that it reaches forwards calls to the leader.
//
// A call looks for a leader for up to Config.Timeout, and then fails with a NoLeaderError. While a leader answers, a
// call takes as long as its work: a Watch lasts as long as its job.
package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
)

// Config says where the cluster is.
type Config struct {
	// Masters are addresses (host:port) of some masters. The client learns the other masters from them.
	Masters []string
	// Secret is the file with the cluster's secret. Default: the one that FLETCH_SECRET names, or this user's default secret, if it exists.
	Secret string
	// Timeout is how long a call looks for the leader. Default: 10 s.
	Timeout time.Duration
}

// Client is a connection to a cluster. It is safe for concurrent use.
type Client struct {
	configured []string // addresses
	timeout    time.Duration
	creds      *trust.Credentials // of the user
	http       http.Transport

	mu struct {
		sync.Mutex
		addresses []string // of all known masters, those of the configuration first
		cluster   string   // its name, as a master at a configured address has said
		leader    route    // to the last known leader; zero if it is unknown
		conns     map[string]*grpc.ClientConn
	}
}

// New returns a client. It connects with its first call.
func New(config Config) (*Client, error) {
	if len(config.Masters) == 0 {
		return nil, errors.New("the address of a master is missing")
	}
	for _, address := range config.Masters {
		if host, port, err := net.SplitHostPort(address); err != nil || host == "" || port == "" {
			return nil, fmt.Errorf("%q is not the address of a master: use host:port", address)
		}
	}
	creds, err := trust.ForCommand(cmp.Or(config.Secret, os.Getenv("FLETCH_SECRET")))
	if err != nil {
		return nil, err
	}
	c := &Client{configured: slices.Clone(config.Masters), timeout: cmp.Or(config.Timeout, 10*time.Second), creds: creds}
	c.http = http.Transport{DialContext: creds.MasterDialer(c.timeout), IdleConnTimeout: time.Minute, MaxIdleConnsPerHost: 8}
	c.mu.addresses = slices.Clone(config.Masters)
	c.mu.conns = make(map[string]*grpc.ClientConn)
	return c, nil
}

// Dial returns a client that has found the leader.
func Dial(ctx context.Context, addresses []string) (*Client, error) {
	c, err := New(Config{Masters: addresses})
	if err != nil {
		return nil, err
	}
	s := search{client: c}
	if _, err := s.leader(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Close closes the connections.
func (c *Client) Close() error {
	c.http.CloseIdleConnections()
	c.mu.Lock()
	defer c.mu.Unlock()
	var errs []error
	for _, conn := range c.mu.conns {
		errs = append(errs, conn.Close())
	}
	clear(c.mu.conns)
	return errors.Join(errs...)
}

// at returns a client of the master at an address.
func (c *Client) at(address string) (api.ClusterClient, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	conn := c.mu.conns[address]
	if conn == nil {
		var err error
		conn, err = grpc.NewClient("passthrough:///"+address, append(api.DialOptions(c.creds), grpc.WithContextDialer(dial))...)
		if err != nil {
			return nil, fmt.Errorf("connect to master %s: %w", address, err)
		}
		c.mu.conns[address] = conn
	}
	return api.NewClusterClient(conn), nil
}

// reconnect closes the connections to the configured addresses, so that a load balancer can choose another master. Their calls are repeated.
func (c *Client) reconnect() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, address := range c.configured {
		if conn := c.mu.conns[address]; conn != nil && address != c.mu.leader.address {
			conn.Close() //nolint:errcheck // it fails only if it is closed already
			delete(c.mu.conns, address)
		}
	}
}
