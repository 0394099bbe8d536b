// Package distant makes an HTTP server on this machine behave like a remote one, through a proxy that delays each request, and
// may limit the rate of each connection.
//
// The proxy shares the cores with what is measured, so it does as little as it can: the kernel forwards the responses without copying them.
package distant

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Proxy listens on the loopback interface.
type Proxy struct {
	URL string

	server  string // its address
	latency time.Duration
	rate    float64 // of the responses on one connection, in bytes a second; zero: unlimited
	stop    context.CancelFunc
	running sync.WaitGroup
}

// Start starts a proxy for a server such as http://127.0.0.1:7070. Each of its connections returns at most rate bytes a
// second, unless that is 0. It runs until Close.
func Start(ctx context.Context, url string, latency time.Duration, rate float64) (*Proxy, error) {
	server, err := netip.ParseAddrPort(strings.TrimPrefix(url, "http://"))
	if err != nil || !server.Addr().IsLoopback() {
		return nil, fmt.Errorf("%s is not on the loopback interface", url)
	}
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p := &Proxy{URL: "http://" + l.Addr().String(), server: server.String(), latency: latency, rate: rate}
	ctx, p.stop = context.WithCancel(ctx)
	p.closeAfter(ctx, l)
	p.running.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			p.running.Go(func() { p.relay(ctx, client) })
		}
	})
	return p, nil
}

// Close ends the proxy and all connections.
func (p *Proxy) Close() {
	p.stop()
	p.running.Wait()
}

func (p *Proxy) closeAfter(ctx context.Context, c io.Closer) {
	p.running.Go(func() {
		<-ctx.Done()
		c.Close() //nolint:errcheck // the other end notices what was lost
	})
}

// relay connects a client with the server until one of them fails or hangs up. The other one then finds its connection closed.
func (p *Proxy) relay(ctx context.Context, client net.Conn) {
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	p.closeAfter(ctx, client)
	server, err := new(net.Dialer).DialContext(ctx, "tcp", p.server)
	if err != nil {
		return
	}
	p.closeAfter(ctx, server)
	var asked atomic.Pointer[time.Time]
	asked.Store(new(time.Time))
	p.running.Go(func() {
		defer hangUp()
		p.respond(client, server, &asked)
	})
	for from := bufio.NewReaderSize(client, 64<<10); err == nil; {
		err = p.forward(server, from, &asked)
	}
}

// respond forwards the responses of a connection until it fails. asked is when the server got the latest request.
func (p *Proxy) respond(to io.Writer, from io.Reader, asked *atomic.Pointer[time.Time]) {
	const chunkBytes = 256 << 10
	var due time.Time
	for {
		if _, err := io.CopyN(to, from, chunkBytes); err != nil {
			return
		}
		if p.rate > 0 {
			if began := *asked.Load(); began.After(due) { // an idle connection saves nothing up
				due = began
			}
			due = due.Add(time.Duration(chunkBytes / p.rate * float64(time.Second)))
			time.Sleep(time.Until(due))
		}
	}
}

// forward forwards one request, byte for byte. Clients wait for its response before they send the next one.
func (p *Proxy) forward(to io.Writer, from *bufio.Reader, asked *atomic.Pointer[time.Time]) error {
	if _, err := from.Peek(1); err != nil {
		return err
	}
	time.Sleep(p.latency)
	asked.Store(new(time.Now()))
	request, err := http.ReadRequest(bufio.NewReader(io.TeeReader(from, to)))
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, request.Body)
	return err
}
