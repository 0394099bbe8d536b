package replica

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"fletch/internal/cluster/api"
)

// lines collects what is logged.
type lines struct {
	slog.Handler
	mu    sync.Mutex
	lines []string
}

func (l *lines) Enabled(context.Context, slog.Level) bool { return true }

func (l *lines) Handle(_ context.Context, r slog.Record) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := r.Level.String() + " " + r.Message
	r.Attrs(func(a slog.Attr) bool {
		text += " " + a.String()
		return true
	})
	l.lines = append(l.lines, text)
	return nil
}

func (l *lines) with(word string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var found []string
	for _, line := range l.lines {
		if strings.Contains(line, word) {
			found = append(found, line)
		}
	}
	return found
}

// A peer that is not a master of this cluster gets an answer and causes one line in the log, and the cluster continues.
func TestForeignConnections(t *testing.T) {
	tests := []struct {
		name, sends string
		answer, log string
	}{
		{"another cluster", ownPreamble + " production\n", `NO it belongs to cluster "production", and this master to "test"`, `it belongs to cluster "production"`},
		{"a lower protocol", "FLETCH-RAFT/0 test\n", "NO it has protocol", "stop all masters"},
		{"a higher protocol", "FLETCH-RAFT/1000 test\n", "NO it has protocol", "stop all masters"},
		{"no preamble", "\x00\x01\x02garbage\n", "NO it does not start", "does not start like a connection from a master"},
		{"an endless line", strings.Repeat("x", 10*maxLine), "", fmt.Sprint("no end within ", maxLine)},
		{"nothing", "", "", "EOF"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			c := newTCPCluster(t, 1)
			c.leader()
			c.stop("m1")
			log := &lines{}
			c.run("m1", Config{Log: slog.New(log)})
			c.leader()
			conn, err := net.Dial("tcp", c.masters["m1"].Address)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if _, err := io.WriteString(conn, test.sends); err != nil {
				t.Fatal(err)
			}
			if test.sends == "" {
				conn.(*net.TCPConn).CloseWrite()
			}
			conn.SetReadDeadline(time.Now().Add(testTimeout))
			answer, _ := bufio.NewReader(conn).ReadString('\n') // the rest is a reset, if bytes were left unread
			if !strings.Contains(answer, test.answer) {
				t.Errorf("answer %q, want %q", answer, test.answer)
			}
			if _, err := io.Copy(io.Discard, conn); errors.Is(err, context.DeadlineExceeded) {
				t.Error("the connection stays open")
			}
			if found := log.with("refused a connection"); len(found) != 1 || !strings.Contains(found[0], test.log) {
				t.Errorf("logged %q, want one line with %q", found, test.log)
			}
			if errors := log.with("ERROR"); len(errors) > 0 {
				t.Errorf("logged %q", errors)
			}
			c.must(submitOf("after", 1))
		})
	}
}

// Many connections do not fill the log.
func TestRefusalsAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := &lines{}
		s := newStream(Config{Log: slog.New(log)})
		defer s.cancel()
		for range 100 {
			s.refuse(address("10.0.0.1:1"), io.EOF)
		}
		s.mu.refused = time.Time{}
		s.refuse(address("10.0.0.1:1"), io.EOF)
		found := log.with("refused")
		if len(found) != 2 || !strings.Contains(found[1], "times=100") {
			t.Errorf("logged %q", found)
		}
	})
}

// After the preamble come bytes that raft never sends.
func TestGarbageAfterThePreamble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1)
		leader := c.leader()
		for _, garbage := range []string{"\xff", "\x00\xc1", "\x00\x81\xa4Term\xcf", strings.Repeat("\x00", 100), "\x03\xde\xff\xff"} {
			conn, id, err := leader.replica.stream.dial(c.context(), leader.Address, testTimeout)
			if err != nil || id != leader.ID {
				t.Fatalf("%q answers (%v)", id, err)
			}
			if _, err := io.WriteString(conn, garbage); err != nil {
				t.Fatal(err)
			}
			if err := conn.Close(); err != nil {
				t.Fatal(err)
			}
		}
		c.must(submitOf("after", 1))
	})
}

func TestDialErrors(t *testing.T) {
	l := listenTCP(t, "127.0.0.1:0")
	defer l.Close()
	var served sync.WaitGroup
	answer := func(text string) {
		served.Go(func() {
			conn, err := l.Accept()
			if err != nil {
				t.Error(err)
				return
			}
			_, _ = bufio.NewReader(conn).ReadString('\n')
			_, _ = io.WriteString(conn, text)
			conn.Close()
		})
	}
	s := newStream(Config{Cluster: "test", Listener: listenTCP(t, "127.0.0.1:0")})
	dial := func() error {
		_, err := s.Dial(raft.ServerAddress(l.Addr().String()), testTimeout)
		return err
	}
	answer("HTTP/1.1 400 Bad Request\r\n\r\n")
	if err := dial(); err == nil || !strings.Contains(err.Error(), "not that of a fletch master") {
		t.Errorf("a web server: %v", err)
	}
	answer("NO it belongs to cluster \"a\"\n")
	var refused *refusedError
	if err := dial(); !errors.As(err, &refused) || !strings.Contains(err.Error(), "refused: it belongs to cluster") {
		t.Errorf("a refusal: %v", err)
	}
	answer("")
	if err := dial(); !errors.Is(err, io.EOF) {
		t.Errorf("a connection that is closed: %v", err)
	}
	served.Wait()
	if err := s.shutdown(); err != nil {
		t.Fatal(err)
	}
	if err := dial(); err == nil {
		t.Error("a stream that is shut down dials")
	}
}

// script is a connection with prepared input.
type script struct {
	net.Conn
	in  *bytes.Reader
	out bytes.Buffer
}

func (s *script) Read(p []byte) (int, error)  { return s.in.Read(p) }
func (s *script) Write(p []byte) (int, error) { return s.out.Write(p) }
func (s *script) SetDeadline(time.Time) error { return nil }

// FuzzWelcome looks for a preamble that is accepted although it is not this cluster's, or after which too much is read.
func FuzzWelcome(f *testing.F) {
	f.Add([]byte(ownPreamble + " test\n"))
	f.Add([]byte(ownPreamble + " other\nrest"))
	f.Add([]byte(ownPreamble + " test 17\n"))
	f.Fuzz(func(t *testing.T, sent []byte) {
		good := ownPreamble + " test\n"
		conn := &script{in: bytes.NewReader(sent)}
		used := generation{blank: func() bool { return false }}
		err := answerPreamble(conn, "test", "m1", used.admit, time.Time{})
		if accepted := bytes.HasPrefix(sent, []byte(good)); accepted != (err == nil) {
			t.Errorf("%q: %v", sent, err)
		}
		if err == nil && conn.in.Len() != len(sent)-len(good) {
			t.Errorf("%q: %d bytes are left for raft", sent, conn.in.Len())
		}
		if n := bytes.Count(conn.out.Bytes(), []byte("\n")); n > 1 {
			t.Errorf("%q is answered with %d lines: %q", sent, n, conn.out.String())
		}
	})
}

// link is a stream layer with a single, existing connection.
type link struct {
	conn   net.Conn
	closed chan struct{}
}

func (l *link) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) { return l.conn, nil }
func (l *link) Addr() net.Addr                                           { return address("m1") }
func (l *link) Close() error                                             { close(l.closed); return nil }

func (l *link) Accept() (net.Conn, error) {
	<-l.closed
	return nil, net.ErrClosed
}

// TestLargeMessage sends an entry over a slow connection, which needs longer than raft gives a message, and over a
// connection that has stopped carrying data.
func TestLargeMessage(t *testing.T) {
	const size, pace = 24 << 20, 4 << 20
	send := func(t *testing.T, carries int64) (took time.Duration, err error) {
		here, there := net.Pipe()
		s := newStream(Config{})
		defer s.cancel()
		transport := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream: &link{&peerConn{Conn: here, stream: s}, make(chan struct{})}, Timeout: transportTimeout, Logger: newRaftLog(discard),
		})
		var other sync.WaitGroup
		other.Go(func() {
			for n := int64(1); n > 0 && carries > 0; carries -= n {
				n, _ = io.CopyN(io.Discard, there, pace/10)
				<-time.After(time.Second / 10)
			}
		})
		other.Go(func() { _, _ = io.WriteString(there, "\xa0\x80") }) // no error, and an empty answer
		began := time.Now()
		err = transport.AppendEntries("m2", "m2", &raft.AppendEntriesRequest{Entries: []*raft.Log{{Data: make([]byte, size)}}}, new(raft.AppendEntriesResponse))
		took = time.Since(began)
		if err := errors.Join(here.Close(), there.Close(), transport.Close()); err != nil {
			t.Error(err)
		}
		other.Wait()
		return took, err
	}
	synctest.Test(t, func(t *testing.T) {
		if took, err := send(t, 2*size); err != nil || took < size/pace*time.Second {
			t.Errorf("after %s: %v", took, err)
		}
		if took, err := send(t, pace); err == nil || !strings.Contains(err.Error(), "timeout") || took > 10*time.Second {
			t.Errorf("a connection that is dead was given up after %s: %v", took, err)
		}
	})
}

// ownPreamble begins a preamble of this protocol.
var ownPreamble = PreamblePrefix + strconv.Itoa(api.Protocol)
