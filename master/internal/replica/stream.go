package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"fletch/internal/base/auth/trust"
)

// stream makes the connections between masters, as a raft.StreamLayer. Every connection starts with the preamble, so
// none of raft's bytes reach a master of another cluster.
type stream struct {
	net.Listener
	config     Config
	generation generation
	ctx        context.Context // cancels dials
	cancel     context.CancelFunc
	raft       atomic.Pointer[raft.Raft] // nil until it runs
	connect    func(ctx context.Context, network, address string) (net.Conn, error)

	mu struct {
		sync.Mutex
		open    map[*peerConn]struct{} // nil once closed
		refused time.Time              // when a refusal was last logged
		hidden  int                    // refusals that were not logged since then
	}
	handlers sync.WaitGroup // one for each accepted connection that raft has not closed
}

// refusalLogInterval is the shortest time between two log lines about refused connections. Anybody can connect, as often as
// they like.
const refusalLogInterval = time.Second

func newStream(c Config) *stream {
	s := &stream{Listener: c.Listener, config: c, connect: new(net.Dialer).DialContext}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.mu.open = make(map[*peerConn]struct{})
	return s
}

// address is this master's address in raft, which may differ from the listener's.
type address string

func (address) Network() string  { return "tcp" }
func (a address) String() string { return string(a) }

// Addr implements net.Listener.
func (s *stream) Addr() net.Addr { return address(s.config.Address) }

// Dial implements raft.StreamLayer.
func (s *stream) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	conn, _, err := s.dial(s.ctx, string(to), timeout)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// dial connects to a master and returns its ID.
func (s *stream) dial(ctx context.Context, to string, timeout time.Duration) (*peerConn, string, error) {
	deadline := time.Now().Add(timeout)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	raw, err := s.connect(ctx, "tcp", to)
	if err != nil {
		return nil, "", err
	}
	known, err := s.config.Credentials.Client(ctx, raw)
	if err == nil {
		err = isMaster(known.Peer())
	}
	if err != nil {
		return nil, "", errors.Join(fmt.Errorf("connect to master %s: %w", to, err), raw.Close())
	}
	conn := &peerConn{Conn: known, stream: s}
	if err := s.track(conn); err != nil {
		return nil, "", err
	}
	interrupt := context.AfterFunc(ctx, conn.interrupt)
	defer interrupt()
	id, last, err := sendPreamble(conn, s.config.Cluster, s.generation.number.Load(), deadline)
	if err != nil {
		if !time.Now().Before(deadline) { // the interrupted read reports only EOF
			err = fmt.Errorf("no answer within %v", timeout)
		}
		return nil, "", errors.Join(fmt.Errorf("connect to master %s: %w", to, err), conn.Close())
	}
	conn.last = last
	return conn, id, nil
}

// Accept implements net.Listener. The goroutine that raft starts for the connection reads the preamble, so a silent
// client blocks no other.
func (s *stream) Accept() (net.Conn, error) {
	raw, err := s.Listener.Accept()
	if err != nil {
		return nil, err
	}
	conn := &peerConn{Conn: raw, stream: s, accepted: true}
	return conn, s.track(conn)
}

// self returns what this master says about itself in the answer to a preamble.
func (s *stream) self() string {
	if running := s.raft.Load(); running != nil {
		return fmt.Sprint(s.config.ID, " ", running.LastIndex())
	}
	return s.config.ID
}

// track remembers a connection so that shutdown can close it.
func (s *stream) track(conn *peerConn) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.open == nil {
		return errors.Join(net.ErrClosed, conn.Conn.Close())
	}
	s.mu.open[conn] = struct{}{}
	if conn.accepted {
		s.handlers.Add(1)
	}
	return nil
}

func (s *stream) untrack(conn *peerConn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.mu.open, conn)
}

// shutdown closes every connection. It returns after raft has closed those that it had accepted.
func (s *stream) shutdown() error {
	s.cancel()
	err := s.Close()
	if errors.Is(err, net.ErrClosed) {
		err = nil
	}
	s.mu.Lock()
	open := s.mu.open
	s.mu.open = nil
	s.mu.Unlock()
	for conn := range open {
		conn.interrupt()
	}
	s.handlers.Wait()
	return err
}

// refuse logs that a connection was refused.
func (s *stream) refuse(from net.Addr, why error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.hidden++; time.Since(s.mu.refused) < refusalLogInterval {
		return
	}
	s.config.Log.LogAttrs(s.ctx, slog.LevelWarn, "refused a connection to this master's replica",
		slog.String("from", from.String()), slog.String("why", why.Error()), slog.Int("times", s.mu.hidden))
	s.mu.refused, s.mu.hidden = time.Now(), 0
}

// peerConn is a connection between two masters. An accepted one answers the preamble at its first Read.
type peerConn struct {
	net.Conn
	stream   *stream
	accepted bool
	last     int64     // only if dialled: what sendPreamble returned
	deadline time.Time // only if dialled: for the current message and its answer

	preambleRead bool   // only if accepted; used only by its reader
	generation   uint64 // of the preamble; likewise
	closeOnce    sync.Once
	closeErr     error
}

// Read implements net.Conn.
func (c *peerConn) Read(p []byte) (int, error) {
	if c.accepted && !c.preambleRead {
		c.preambleRead = true
		err := isMaster(peerOf(c.Conn))
		if err == nil {
			err = answerPreamble(c.Conn, c.stream.config.Cluster, c.stream.self(), c.admit, time.Now().Add(preambleTimeout))
		}
		if err != nil {
			c.stream.refuse(c.RemoteAddr(), err)
			return 0, io.EOF // raft would log any other error again
		}
	}
	n, err := c.Conn.Read(p)
	if c.preambleRead && c.generation != c.stream.generation.number.Load() {
		return 0, io.EOF // the other master has to introduce itself again
	}
	if errors.Is(err, net.ErrClosed) {
		err = io.EOF // the end of this replica is not an error of the connection
	}
	return n, err
}

func (c *peerConn) admit(generation uint64) error {
	c.generation = generation
	return c.stream.generation.admit(generation)
}

// peerOf returns who is at the other end of an accepted connection.
func peerOf(conn net.Conn) trust.Identity {
	if known, ok := conn.(interface{ Peer() trust.Identity }); ok {
		return known.Peer()
	}
	return trust.Identity{Role: trust.Anyone}
}

// isMaster returns an error unless somebody is a master, or anyone in a cluster without a secret.
func isMaster(who trust.Identity) error {
	if who.Role == trust.Master || who.Role == trust.Anyone {
		return nil
	}
	if who.Role == "" {
		return errors.New("it has not proved that it is a master: give it the cluster's secret")
	}
	return fmt.Errorf("%v is no master", who)
}

// minBytesPerSecond is the least speed at which a master must receive a message.
const minBytesPerSecond = 1 << 20

// SetDeadline implements net.Conn.
func (c *peerConn) SetDeadline(t time.Time) error {
	c.deadline = t
	return c.Conn.SetDeadline(t)
}

// Write implements net.Conn. Raft gives every message the same time, whatever its size, and writes it in portions. So
// each portion adds the time that its size needs. Otherwise a message that is too large for the time would be sent again
// forever, and nothing after it.
func (c *peerConn) Write(p []byte) (int, error) {
	if !c.deadline.IsZero() {
		if err := c.SetDeadline(c.deadline.Add(time.Duration(len(p)) * time.Second / minBytesPerSecond)); err != nil {
			return 0, err
		}
	}
	return c.Conn.Write(p)
}

// interrupt closes the connection while it is being used. Its user still has to call Close.
func (c *peerConn) interrupt() {
	c.closeOnce.Do(func() { c.closeErr = c.Conn.Close() })
}

// Close implements net.Conn. For an accepted connection it is the last thing that raft's goroutine does.
func (c *peerConn) Close() error {
	c.interrupt()
	c.stream.untrack(c)
	if c.accepted {
		c.accepted = false
		c.stream.handlers.Done()
	}
	return c.closeErr
}
