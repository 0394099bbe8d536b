package trust

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func mustParse(t testing.TB, text string) *Secret {
	t.Helper()
	s, err := Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// workerText returns the file with the worker credential of a secret.
func workerText(t testing.TB, s *Secret) string {
	t.Helper()
	credential, err := s.ForWorkers()
	if err != nil {
		t.Fatal(err)
	}
	return string(credential.Encode())
}

// TestWorkerCredentialRotation connects a worker with peers that are at any step of a rotation.
func TestWorkerCredentialRotation(t *testing.T) {
	steps := []*Secret{newSecret(t)}
	for i := range 3 {
		after, _, err := steps[i].Rotated()
		if err != nil {
			t.Fatal(err)
		}
		steps = append(steps, after)
	}
	for _, test := range []struct {
		worker, peer int
		works        bool
	}{{0, 0, true}, {0, 1, true}, {1, 0, true}, {1, 2, true}, {2, 1, true}, {2, 3, true}, {3, 2, true}, {0, 3, false}} {
		// The role that it asks for has no effect.
		worker := NewCredentials(Identity{Master, "m1"}, has(mustParse(t, workerText(t, steps[test.worker]))))
		for _, secret := range []*Secret{steps[test.peer], mustParse(t, workerText(t, steps[test.peer]))} {
			peer := NewCredentials(Identity{Worker, "w2"}, has(secret))
			own, _ := worker.Tickets("job")
			tickets, servers := peer.Tickets("job")
			if peer.VerifyTickets("job", own) != test.works || worker.VerifyTickets("job", tickets) != test.works {
				t.Errorf("%+v: tickets", test)
			}
			if seen, err := connect(t, worker, peer); (err == nil) != test.works || err == nil && seen[0] != (Identity{Role: Worker}) {
				t.Errorf("%+v: as a client: %v, %v", test, seen, err)
			}
			for _, client := range []*Credentials{peer, Anonymous(servers...)} {
				if seen, err := connect(t, client, worker); (err == nil) != test.works || err == nil && seen[1] != (Identity{Role: Worker}) {
					t.Errorf("%+v: as a server: %v, %v", test, seen, err)
				}
			}
		}
	}
}

// TestWorkerCredentialLimits uses each private part of a credential in place of those that only the secret has.
func TestWorkerCredentialLimits(t *testing.T) {
	secret, now := newSecret(t), time.Now()
	master := NewCredentials(Identity{Master, "m1"}, has(secret))
	encrypted, err := master.Encrypt("job", []byte("password"))
	if err != nil {
		t.Fatal(err)
	}
	full, held := secret.keys[0], mustParse(t, workerText(t, secret)).keys[0]
	for i, private := range [][]byte{full.encoded, full.signer.Seed(), full.pages, full.encryption} {
		if bytes.Contains(held.encoded, private) {
			t.Errorf("it has private key %d", i)
		}
	}
	signer := held.worker.PrivateKey.(ed25519.PrivateKey)
	for _, part := range [][]byte{held.tickets, signer.Seed()} {
		holder := NewCredentials(Identity{}, has(&Secret{keys: []*key{{tickets: part, pages: part, encryption: part}}}))
		if _, ok := master.VerifyPageKey(holder.PageKey(Identity{Owner, "eve"}, now.Add(time.Hour)), now); ok {
			t.Error("it signs page keys")
		}
		if _, _, err := holder.Decrypt("job", encrypted); err == nil {
			t.Error("it decrypts the secrets of jobs")
		}
	}
	issued, err := (&key{authority: held.worker.Leaf, signer: signer, server: held.server}).certificate(Identity{Master, "m1"}, now)
	if err != nil {
		t.Fatal(err)
	}
	chain := []*x509.Certificate{issued.Leaf, held.worker.Leaf, held.authority}
	if who, err := identify(chain, secret.accepts, x509.ExtKeyUsageServerAuth, now); !errors.Is(err, errForeign) {
		t.Errorf("it issues certificates: %v, %v", who, err)
	}
	if held.worker.Leaf.VerifyHostname(secret.ServerName()) == nil {
		t.Error("Prometheus would send it a token")
	}
}

func TestWorkerCredentialWithExternalCA(t *testing.T) {
	root := (*authority)(nil).sign(t, "Example", "", time.Hour)
	shared := string(newSecret(t).Encode())
	m1, w1 := root.sign(t, "m1", "fletch://master/m1", time.Hour), root.sign(t, "w1", "fletch://worker/w1", time.Hour)
	secret := mustParse(t, shared+m1.text+m1.key())
	bare := workerText(t, secret)
	if strings.Contains(bare, "PRIVATE KEY") || !strings.HasSuffix(bare, root.text) {
		t.Fatalf("the credential from a master's file:\n%s", bare)
	}
	path := filepath.Join(t.TempDir(), "secret")
	createErr := Create(path, mustParse(t, shared+w1.text+w1.key()))
	if _, err := ForCommand(path); !errors.Is(err, ErrWorkerOnly) {
		t.Errorf("a command with a worker's certificate: %v, %v", createErr, err)
	}
	for text, name := range map[string]string{bare: "", bare + w1.text + w1.key(): "w1", workerText(t, mustParse(t, shared+w1.text+w1.key())): "w1"} {
		seen, err := connect(t, NewCredentials(Identity{}, has(mustParse(t, text))), NewCredentials(Identity{}, has(secret)))
		if (err == nil) != (name != "") || seen[0].Name != name {
			t.Errorf("%v, %v, want the name %q", seen, err, name)
		}
	}
}

// TestWorkerCredentialReplacesSecret changes the file of running processes. The worker takes the credential, and the master keeps the secret.
func TestWorkerCredentialReplacesSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		secret, path := newSecret(t), filepath.Join(t.TempDir(), "secret")
		createErr := Create(path, secret)
		var warned error
		master, masterErr := ForDaemon(Master, "m1", path, true, false, func(err error) { warned = err })
		worker, workerErr := ForDaemon(Worker, "w1", path, true, false, nil)
		if err := errors.Join(createErr, masterErr, workerErr, os.WriteFile(path, []byte(workerText(t, secret)), 0o600)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * checkEvery)
		if seen, err := connect(t, worker, master); err != nil || seen != [2]Identity{{Worker, ""}, {Master, "m1"}} || !errors.Is(warned, ErrWorkerOnly) {
			t.Errorf("%v, %v, warning %v", seen, err, warned)
		}
	})
}

func TestWorkerCredentialText(t *testing.T) {
	secret := newSecret(t)
	text := workerText(t, secret)
	if text != workerText(t, secret) {
		t.Error("it differs at each call")
	}
	line := strings.Split(text, "\n")[1]
	wrong := []string{text + string(secret.Encode()), string(secret.Encode()) + text}
	for n := range len(line) {
		wrong = append(wrong, line[:n])
	}
	for _, text := range wrong {
		if _, err := Parse([]byte(text)); err == nil || strings.Contains(err.Error(), workerPrefix) {
			t.Errorf("%q: %v", text, err)
		}
	}
	for _, path := range []string{text, line} {
		if _, err := Read(path); err == nil || strings.Contains(err.Error(), workerPrefix) {
			t.Errorf("as a path: %v", err)
		}
	}
}

func FuzzWorkerKey(f *testing.F) {
	f.Add(mustParse(f, workerText(f, mustParse(f, prefix+strings.Repeat("A", 43)))).keys[0].encoded)
	f.Fuzz(func(t *testing.T, encoded []byte) {
		if k, err := newWorkerKey(encoded); err == nil && mustParse(t, workerText(t, &Secret{keys: []*key{k}})).ServerName() != k.server {
			t.Error("it has changed in a file")
		}
	})
}
