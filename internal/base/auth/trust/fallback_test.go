package trust

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

// TestNoFallbackAfterCrash connects to a server with a secret that was just killed during a handshake. After its restart, it refuses plaintext.
func TestNoFallbackAfterCrash(t *testing.T) {
	secret := newSecret(t)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client := NewCredentials(Identity{Owner, "ann"}, has(secret)).AllowPlaintext()
	dial := func(serve func(net.Conn)) (*Conn, error) {
		t.Helper()
		served := make(chan struct{})
		go func() {
			defer close(served)
			conn, err := l.Accept()
			if err != nil {
				t.Error(err)
				return
			}
			serve(conn)
			conn.Close()
		}()
		raw, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer raw.Close()
		conn, err := client.Client(t.Context(), raw)
		raw.Close()
		<-served
		return conn, err
	}
	crash := func(net.Conn) {}
	proves := func(c net.Conn) {
		NewCredentials(Identity{Master, "m1"}, has(secret)).Server(context.Background(), c) // the client says whether it has worked
	}
	for range 3 {
		if _, err := dial(crash); err == nil {
			t.Fatal("a crash is no error")
		}
		if conn, err := dial(proves); err != nil || conn.Peer().Role != Master {
			t.Fatalf("after a crash: %v, %v", conn.Peer(), err)
		}
	}
	// What never encrypts has no secret.
	for range 2 {
		if _, err := dial(crash); err == nil {
			t.Fatal("a server without encryption is no error")
		}
	}
	if conn, err := dial(crash); err != nil || conn.Peer().Role != Anyone {
		t.Errorf("a server without a secret: %v, %v", conn.Peer(), err)
	}
}

// TestDialerFallsBack reads a page of a process without a secret, such as the log of a worker, at its first try.
func TestDialerFallsBack(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	client := &http.Client{Transport: &http.Transport{
		DisableKeepAlives: true, DialContext: NewCredentials(Identity{Master, "m1"}, has(newSecret(t))).AllowPlaintext().Dialer(time.Minute),
	}}
	reply, err := client.Get(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	reply.Body.Close()
}

// TestOpenWithAnotherSecret has a user who once started a cluster, and so has a secret, use an open cluster with another one.
func TestOpenWithAnotherSecret(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	own, err := Own(nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		named      string
		open, want bool
	}{{"", true, true}, {"", false, false}, {own.path, true, false}} {
		server := NewCredentials(Identity{Master, "m1"}, has(newSecret(t)))
		if c.open {
			server.AllowPlaintext()
		}
		command, err := ForCommand(c.named)
		if err != nil {
			t.Fatal(err)
		}
		daemon, err := ForDaemon(Worker, "w1", c.named, false, true, nil)
		if err != nil {
			t.Fatal(err)
		}
		pipe, _ := net.Pipe() // all of them have the same address
		for _, client := range []*Credentials{command, daemon} {
			_, err = connect(t, client, server)
			if client.fallback.applies(pipe) != c.want || errors.Is(err, errForeign) == c.want {
				t.Errorf("%v with secret %q, open %v: %v", client.identity, c.named, c.open, err)
			}
		}
	}
}

// TestTicketsWhileOpen starts a job on the first worker that has got a secret. It has to read the blocks of workers that can't encrypt.
func TestTicketsWhileOpen(t *testing.T) {
	secret := newSecret(t)
	tickets, servers := NewCredentials(Identity{Worker, "w1"}, has(secret)).AllowPlaintext().Tickets("job")
	if len(servers) > 0 || !NewCredentials(Identity{Worker, "w2"}, has(secret)).VerifyTickets("job", tickets) {
		t.Errorf("the job encrypts for %q, or a worker that is closed already refuses it", servers)
	}
}
