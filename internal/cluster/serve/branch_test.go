package serve

import (
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
)

// sendfiles is a listener whose connections count what they send from files within the kernel.
type sendfiles struct {
	net.Listener
	sent atomic.Int64
}

type sendfileConn struct {
	*net.TCPConn
	sent *atomic.Int64
}

func (l *sendfiles) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return sendfileConn{conn.(*net.TCPConn), &l.sent}, nil
}

func (c sendfileConn) ReadFrom(r io.Reader) (int64, error) {
	n, err := c.TCPConn.ReadFrom(r)
	c.sent.Add(n)
	return n, err
}

// TestMuxSendsFiles serves a file as workers serve blocks: the kernel has to copy it.
func TestMuxSendsFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "blocks")
	const size = 1 << 20
	must(t, os.WriteFile(path, make([]byte, size), 0o600))
	l, err := Listen("127.0.0.1:0", false)
	must(t, err)
	counted := &sendfiles{Listener: l}
	m := NewMux(counted, nil)
	run(t, m.Run)
	served := make(chan struct{}) // the client may have the last byte before it was counted
	run(t, func(ctx context.Context) error {
		return HTTP(ctx, m.HTTP(), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			defer close(served)
			http.ServeFile(w, r, path)
		}))
	})
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	reply, err := client.Get("http://" + l.Addr().String())
	must(t, err)
	n, err := io.Copy(io.Discard, reply.Body)
	must(t, err)
	must(t, reply.Body.Close())
	<-served
	if sent := counted.sent.Load(); n != size || sent < size/2 {
		t.Errorf("%d of %d bytes were sent from the file", sent, n)
	}
}
