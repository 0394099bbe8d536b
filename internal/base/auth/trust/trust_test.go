package trust

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func newSecret(t *testing.T) *Secret {
	t.Helper()
	s, err := New()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func has(s *Secret) func() *Secret { return func() *Secret { return s } }

// connect runs a handshake, and returns the identity that each side sees.
func connect(t *testing.T, client, server *Credentials) (seen [2]Identity, err error) {
	t.Helper()
	a, b := net.Pipe()
	defer a.Close()
	defer b.Close()
	served := make(chan error, 1)
	go func() {
		c, err := server.Server(t.Context(), b)
		seen[0] = c.Peer()
		if err == nil {
			_, err = c.Write([]byte("x"))
		}
		b.Close()
		served <- err
	}()
	c, err := client.Client(t.Context(), a)
	seen[1] = c.Peer()
	if err == nil {
		_, err = c.Read(make([]byte, 1))
	}
	a.Close()
	return seen, errors.Join(err, <-served)
}

func TestHandshakes(t *testing.T) {
	first, other := newSecret(t), newSecret(t)
	master, worker := Identity{Master, "m1"}, Identity{Worker, "w 1/ä"}
	rotating := []*Secret{first}
	for range 3 {
		after, _, err := rotating[len(rotating)-1].Rotated()
		if err != nil {
			t.Fatal(err)
		}
		rotating = append(rotating, after)
	}
	for i := range rotating {
		for k := max(0, i-1); k < min(len(rotating), i+2); k++ {
			seen, err := connect(t, NewCredentials(worker, has(rotating[i])), NewCredentials(master, has(rotating[k])))
			if want := [2]Identity{worker, master}; err != nil || seen != want {
				t.Errorf("step %d connects to step %d: %v, %v", i, k, seen, err)
			}
		}
	}
	for i, secret := range rotating[1:] { // a job that begins after the first step goes on until the end
		tickets, servers := NewCredentials(worker, has(secret)).Tickets("job")
		for k, later := range rotating[1+i:] {
			to := NewCredentials(worker, has(later))
			if _, err := connect(t, Anonymous(servers...), to); err != nil || !to.VerifyTickets("job", tickets) {
				t.Errorf("a job of step %d gets nothing at step %d: %v", 1+i, 1+i+k, err)
			}
		}
	}
	if seen, err := connect(t, Anonymous(first.ServerName()), NewCredentials(master, has(rotating[2]))); err != nil || seen != [2]Identity{{}, master} {
		t.Errorf("an anonymous client: %v, %v", seen, err)
	}
	for name, client := range map[string]*Credentials{"another secret": NewCredentials(worker, has(other)), "an anonymous client of another cluster": Anonymous(other.ServerName())} {
		if _, err := connect(t, client, NewCredentials(master, has(first))); !errors.Is(err, errForeign) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := connect(t, NewCredentials(worker, has(first)), NewCredentials(master, has(other))); !errors.Is(err, errForeign) {
		t.Errorf("a foreign server: %v", err)
	}
}

// TestRemovedKey stays connected while the key that it has proved itself with is removed.
func TestRemovedKey(t *testing.T) {
	first := newSecret(t)
	now := first
	a, b := net.Pipe()
	defer a.Close()
	defer b.Close()
	connected := make(chan error, 1)
	var client *Conn
	go func() {
		var err error
		client, err = NewCredentials(Identity{Owner, "eve"}, has(first)).Client(t.Context(), a)
		connected <- err
	}()
	server, err := NewCredentials(Identity{Master, "m1"}, func() *Secret { return now }).Server(t.Context(), b)
	if err = errors.Join(err, <-connected); err != nil {
		t.Fatal(err)
	}
	for range 4 {
		go client.Write([]byte("x")) // the server says what has arrived
		n, err := server.Read(make([]byte, 1))
		if want := now.key(first.ServerName()) != nil; want != (err == nil && n == 1) || !want && !errors.Is(err, ErrKeyRemoved) {
			t.Errorf("%v: %d bytes, %v", now, n, err)
		}
		if now, _, err = now.Rotated(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestReplace keeps who may read the file, such as the group of the daemons' user.
func TestReplace(t *testing.T) {
	path := filepath.Join(t.TempDir(), "secret")
	if err := Create(path, newSecret(t)); err != nil {
		t.Fatal(err)
	}
	if err := Create(path, newSecret(t)); !errors.Is(err, fs.ErrExist) {
		t.Errorf("made again: %v", err)
	}
	mode, group := fs.FileMode(0o400), os.Getgid()
	if os.Geteuid() == 0 { // as docs/guide/deploy.md says
		mode, group = 0o640, 4321
	}
	if err := errors.Join(os.Chown(path, -1, group), os.Chmod(path, mode)); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(path); err != nil {
		t.Error(err)
	}
	if err := Replace(path, newSecret(t)); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if stat := info.Sys().(*syscall.Stat_t); info.Mode() != mode || int(stat.Gid) != group {
		t.Errorf("mode %v, group %d, want %v and %d", info.Mode(), stat.Gid, mode, group)
	}
}

// TestErrorsTellNoSecret puts secrets where they don't belong.
func TestErrorsTellNoSecret(t *testing.T) {
	s := newSecret(t)
	_, text, _ := strings.Cut(strings.TrimSpace(string(s.Encode())), "\n")
	token, err := NewCredentials(Identity{Owner, "ann"}, has(s)).NewToken()
	if err != nil {
		t.Fatal(err)
	}
	_, twice := Parse([]byte(text + " " + text))
	_, asPath := ForCommand(token.Text())
	_, ofDaemon := ForDaemon(Master, "m1", text, true, false, nil)
	for _, err := range []error{twice, asPath, ofDaemon} {
		if err == nil || strings.Contains(err.Error(), text) || strings.Contains(err.Error(), token.Text()) {
			t.Errorf("%v", err)
		}
	}
}

// TestSource changes the file of a process that runs.
func TestSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "secret")
		first, second := newSecret(t), newSecret(t)
		if err := Create(path, first); err != nil {
			t.Fatal(err)
		}
		var complaints []error
		source, err := Open(path, func(err error) { complaints = append(complaints, err) })
		if err != nil {
			t.Fatal(err)
		}
		for _, step := range []struct {
			name       string
			change     func() error
			want       *Secret
			complaints int
		}{
			{"nothing", func() error { return nil }, first, 0},
			{"missing", func() error { return os.Remove(path) }, first, 1},
			{"still missing", func() error { return nil }, first, 1},
			{"another", func() error { return Create(path, second) }, second, 1},
			{"damaged", func() error { return os.WriteFile(path, []byte("fletch"), 0o600) }, second, 2},
			{"repaired", func() error { return Replace(path, first) }, first, 2},
		} {
			if err := step.change(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * time.Second)
			if got := source.Secret(); got.ServerName() != step.want.ServerName() || len(complaints) != step.complaints {
				t.Errorf("%s: another secret counts, or it complains: %v", step.name, complaints)
			}
		}
	})
}

// TestClocks checks a certificate on machines whose clocks are off.
func TestClocks(t *testing.T) {
	secret, now := newSecret(t), time.Now()
	made, err := secret.keys[0].certificate(Identity{Worker, "w1"}, now)
	if err != nil {
		t.Fatal(err)
	}
	const day = 24 * time.Hour
	for off, want := range map[time.Duration]bool{-10 * time.Minute: true, 10 * time.Minute: true, -day: true, renewAfter + day: true, -2 * day: false, 3 * day: false} {
		_, err := identify([]*x509.Certificate{made.Leaf, secret.Authority()}, secret.accepts, x509.ExtKeyUsageClientAuth, now.Add(off))
		if (err == nil) != want || err != nil && !strings.Contains(err.Error(), "set the clock") {
			t.Errorf("off by %v: %v", off, err)
		}
	}
}

// recording is a connection that keeps what was written to it.
type recording struct {
	net.Conn
	sent bytes.Buffer
}

func (r *recording) Write(p []byte) (int, error) {
	r.sent.Write(p)
	return r.Conn.Write(p)
}

// TestReplay sends a server all that a client has sent it before.
func TestReplay(t *testing.T) {
	secret := newSecret(t)
	serve := func(client func(net.Conn)) error {
		a, b := net.Pipe()
		var talking sync.WaitGroup
		defer talking.Wait()
		defer b.Close()
		talking.Go(func() { client(a) })
		_, err := NewCredentials(Identity{Master, "m1"}, has(secret)).Server(t.Context(), b)
		return err
	}
	first := new(recording)
	if err := serve(func(c net.Conn) {
		first.Conn = c
		NewCredentials(Identity{Owner, "ann"}, has(secret)).Client(t.Context(), first) // the server says whether it has worked
	}); err != nil {
		t.Fatal(err)
	}
	if err := serve(func(c net.Conn) {
		go c.Write(first.sent.Bytes())
		io.Copy(io.Discard, c)
	}); err == nil {
		t.Error("the same bytes have proved something again")
	}
}

// TestNameIsText shows a certificate whose name can't be a label of metrics.
func TestNameIsText(t *testing.T) {
	secret := newSecret(t)
	if seen, err := connect(t, NewCredentials(Identity{Owner, "j\xfcrgen"}, has(secret)), NewCredentials(Identity{Master, "m1"}, has(secret))); err == nil {
		t.Errorf("%q is accepted", seen[0])
	}
}

// TestTokenFile names files that have no usable token.
func TestTokenFile(t *testing.T) {
	token, err := NewCredentials(Identity{Owner, "ann"}, has(newSecret(t))).NewToken()
	path := filepath.Join(t.TempDir(), "token")
	if err = errors.Join(err, os.WriteFile(path, []byte(token.Text()[:70]), 0o600)); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{path: "incomplete or damaged", filepath.Dir(path): "not a regular file"} {
		if _, err := ForCommand(path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// TestReplaceLinked replaces a secret by the name of a link. Others read it by its own name.
func TestReplaceLinked(t *testing.T) {
	path, link, next := filepath.Join(t.TempDir(), "secret"), filepath.Join(t.TempDir(), "link"), newSecret(t)
	if err := errors.Join(Create(path, newSecret(t)), os.Symlink(path, link), Replace(link, next)); err != nil {
		t.Fatal(err)
	}
	if got, err := Read(path); err != nil || got.ServerName() != next.ServerName() {
		t.Errorf("the file has the old key: %v", err)
	}
}

// TestRenewal uses the same credentials for a month.
func TestRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		secret := newSecret(t)
		master, worker := NewCredentials(Identity{Master, "m1"}, has(secret)), NewCredentials(Identity{Worker, "w1"}, has(secret))
		for range 30 {
			if _, err := connect(t, worker, master); err != nil {
				t.Fatalf("at %v: %v", time.Now(), err)
			}
			time.Sleep(23*time.Hour + 59*time.Minute)
		}
	})
}

func TestSecretFile(t *testing.T) {
	s, _, err := newSecret(t).Rotated()
	if err != nil {
		t.Fatal(err)
	}
	again, err := Parse(s.Encode())
	if err != nil || !bytes.Equal(again.Encode(), s.Encode()) || len(again.keys) != 2 {
		t.Errorf("%v, %v", again, err)
	}
	path := filepath.Join(t.TempDir(), "secret")
	for _, c := range []struct {
		text string
		mode os.FileMode
		want string
	}{
		{string(s.Encode()), 0o600, ""},
		{string(s.Encode()), 0o644, "chmod 600"},
		{"# nothing\n", 0o600, "it has no key"},
		{"\n" + prefix + "abc\n", 0o600, "line 2 is not a key"},
		{string(s.Encode()[:100]), 0o600, "line 2 is not a key"},
	} {
		if err := errors.Join(os.WriteFile(path, []byte(c.text), 0o600), os.Chmod(path, c.mode)); err != nil {
			t.Fatal(err)
		}
		_, err := Read(path)
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%q with mode %v: %v, want %q", c.text, c.mode, err, c.want)
		}
	}
}

func TestTickets(t *testing.T) {
	first, second := newSecret(t), newSecret(t)
	both := &Secret{keys: []*key{second.keys[0], first.keys[0]}}
	creds := func(s *Secret) *Credentials { return NewCredentials(Identity{Worker, "w1"}, has(s)) }
	tickets, servers := creds(first).Tickets("a")
	if !slices.Equal(servers, []string{first.ServerName()}) {
		t.Errorf("the servers are %s", servers)
	}
	of, _ := creds(both).Tickets("a")
	for _, c := range []struct {
		creds   *Credentials
		job     string
		tickets []string
		want    bool
	}{
		{creds(first), "a", tickets, true}, {creds(both), "a", tickets, true}, {creds(second), "a", tickets, false},
		{creds(first), "a", of, true}, {creds(second), "a", of, true},
		{creds(first), "b", tickets, false}, {creds(first), "a", nil, false}, {creds(first), "a", []string{"", "?"}, false}, {nil, "a", tickets, false},
	} {
		if got := c.creds.VerifyTickets(c.job, c.tickets); got != c.want {
			t.Errorf("job %s, tickets %q: %v", c.job, c.tickets, got)
		}
	}
}

// TestSilentClient ends a handshake in which the client says nothing.
func TestSilentClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := net.Pipe()
		defer a.Close()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := NewCredentials(Identity{Master, "m1"}, has(newSecret(t))).Server(ctx, b); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
	})
}
