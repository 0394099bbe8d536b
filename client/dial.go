package client

import (
	"context"
	"io"
	"net"
	"time"
)

// lingerTime limits how long closing a connection waits for the other end.
const lingerTime = 200 * time.Millisecond

// dial connects to a master. A loopback address may be the entrance of a tunnel.
func dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil || !conn.RemoteAddr().(*net.TCPAddr).IP.IsLoopback() {
		return conn, err
	}
	return lingeringConn{conn.(*net.TCPConn), lingerTime}, nil
}

// lingeringConn reads the master's last bytes before it closes. The kernel would answer them with a reset, for which kubectl port-forward prints
// an error.
type lingeringConn struct {
	*net.TCPConn
	limit time.Duration
}

func (c lingeringConn) Close() error {
	if c.CloseWrite() == nil && c.SetReadDeadline(time.Now().Add(c.limit)) == nil {
		_, _ = io.Copy(io.Discard, c.TCPConn) //nolint:errcheck // nobody needs these bytes
	}
	return c.TCPConn.Close()
}
