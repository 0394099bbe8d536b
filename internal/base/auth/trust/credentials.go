package trust

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Credentials identify this process to its peers, and verify theirs. Connections are encrypted with TLS 1.3. Credentials are safe for concurrent use.
// A nil *Credentials stands for a cluster without a secret, whose connections are neither encrypted nor authenticated.
type Credentials struct {
	identity        Identity
	secret          func() *Secret           // nil for an anonymous client
	trusts          func(server string) bool // whether certificates of the authority with this name are accepted
	wantedAuthority func() string            // the name of the authority that a client asks for
	token           string                   // sent with each call; empty if there is none
	fallback        *plaintextFallback       // nil if every connection must be encrypted
	// implicit means that the secret is the user's default one, because none was named. An open cluster with another secret is then no error.
	implicit   bool
	mismatches sync.Map // error, by address: why the last handshake with a server failed permanently

	mu    sync.Mutex
	certs map[string]*tls.Certificate // by the name of the authority
}

// NewCredentials returns the credentials of a process that has the cluster's secret. secret is called for each connection, as it may change.
func NewCredentials(who Identity, secret func() *Secret) *Credentials {
	return &Credentials{
		identity: who, secret: secret, certs: map[string]*tls.Certificate{},
		wantedAuthority: func() string { return secret().ServerName() },
		trusts:          func(server string) bool { return secret().accepts(server) },
	}
}

// AllowPlaintext also permits unencrypted connections with peers that can't encrypt, so that a running cluster can get a secret one process at a
// time. It returns c.
func (c *Credentials) AllowPlaintext() *Credentials {
	c.fallback = &plaintextFallback{servers: map[string]failedHandshakes{}}
	return c
}

// Anonymous returns the credentials of a client without a secret. It verifies servers by the names of the cluster's authorities.
func Anonymous(servers ...string) *Credentials {
	return &Credentials{wantedAuthority: func() string { return servers[0] }, trusts: func(s string) bool { return slices.Contains(servers, s) }}
}

// Token returns the token that is sent with each call, or an empty string.
func (c *Credentials) Token() string {
	if c == nil {
		return ""
	}
	return c.token
}

// Conn is a connection with the identity of its peer.
type Conn struct {
	net.Conn
	peer         Identity
	stillTrusted func() bool // whether the peer's authority is still accepted; nil if that can't change
}

// ErrKeyRemoved ends a connection that is older than a key rotation. A peer that has the new key reconnects.
var ErrKeyRemoved = errors.New("the connection's key was removed from the cluster's secret")

// Read implements net.Conn. It fails once the peer's key was removed, so that a stolen key does not keep a connection open.
func (c *Conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err == nil && c.stillTrusted != nil && !c.stillTrusted() {
		return 0, ErrKeyRemoved
	}
	return n, err
}

// Peer returns the identity of the other end: the zero value if it is unauthenticated.
func (c *Conn) Peer() Identity { return c.peer }

// PlaintextPeer returns the identity that an unencrypted connection gets: Anyone if plaintext is allowed, and otherwise the zero value.
func (c *Credentials) PlaintextPeer() Identity {
	if c == nil || c.fallback != nil {
		return Identity{Role: Anyone}
	}
	return Identity{}
}

// openProtocol is what a server chooses in the handshake (ALPN) if it also accepts connections without encryption.
const openProtocol = "fletch-open"

// Server runs the server's side of the handshake. A client that sends no certificate is accepted as unauthenticated.
func (c *Credentials) Server(ctx context.Context, conn net.Conn) (*Conn, error) {
	out := new(Conn)
	config := &tls.Config{
		MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true, ClientAuth: tls.RequestClientCert,
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) { return c.certificate(hello.ServerName) },
		VerifyConnection: func(state tls.ConnectionState) (err error) {
			if len(state.PeerCertificates) > 0 {
				out.peer, err = identify(state.PeerCertificates, c.trusts, x509.ExtKeyUsageClientAuth, time.Now())
				authority := serverName(state.PeerCertificates[len(state.PeerCertificates)-1])
				out.stillTrusted = func() bool { return c.trusts(authority) }
			}
			return err
		},
	}
	if c.fallback != nil {
		open := config.Clone()
		open.NextProtos = []string{openProtocol}
		config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			if slices.Contains(hello.SupportedProtos, openProtocol) { // other clients would be refused for their protocols
				return open, nil
			}
			return nil, nil
		}
	}
	encrypted := tls.Server(conn, config)
	out.Conn = encrypted
	return out, encrypted.HandshakeContext(ctx)
}

// Client runs the client's side of the handshake, and verifies the server. The connection's Peer is the server.
func (c *Credentials) Client(ctx context.Context, conn net.Conn) (*Conn, error) {
	if c == nil || c.fallback.applies(conn) {
		return &Conn{Conn: conn, peer: Identity{Role: Anyone}}, nil
	}
	out := new(Conn)
	config := &tls.Config{
		MinVersion: tls.VersionTLS13, ServerName: c.wantedAuthority(),
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection does it, for a name that is that of the authority
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if c.secret == nil {
				return new(tls.Certificate), nil
			}
			return c.certificate("")
		},
		VerifyConnection: func(state tls.ConnectionState) (err error) {
			out.peer, err = identify(state.PeerCertificates, c.trusts, x509.ExtKeyUsageServerAuth, time.Now())
			if errors.Is(err, errForeign) && state.NegotiatedProtocol == openProtocol {
				c.fallback.recordFailure(conn, true)
				return errors.New("it has another secret, but is open to everybody")
			}
			if err == nil && out.peer.Role != Master && out.peer.Role != Worker { // an external CA's certificates for users are valid for servers, too
				err = fmt.Errorf("%v is not a server", out.peer)
			}
			return err
		},
	}
	if c.implicit && c.fallback != nil {
		config.NextProtos = []string{openProtocol}
	}
	encrypted := tls.Client(conn, config)
	out.Conn = encrypted
	err := encrypted.HandshakeContext(ctx)
	if address := conn.RemoteAddr().String(); errors.Is(err, errForeign) {
		c.mismatches.Store(address, err)
	} else {
		c.mismatches.Delete(address)
	}
	if err == nil {
		c.fallback.forget(conn)
	}
	_, text := errors.AsType[tls.RecordHeaderError](err)
	if text || errors.Is(err, io.EOF) || errors.Is(err, unix.ECONNRESET) {
		c.fallback.recordFailure(conn, text)
		err = fmt.Errorf("%s does not encrypt its connections: it belongs to no cluster, or to one without a secret, whose masters and workers all need "+
			"insecure and whose users name no secret: %w", conn.RemoteAddr(), err)
	}
	return out, err
}

// certificate returns this process's certificate, issued by the named authority, or by the first one if that is unknown.
func (c *Credentials) certificate(server string) (*tls.Certificate, error) {
	secret := c.secret()
	k := secret.key(server)
	if secret.ca.leaf != nil && (k == nil || k.state != old) {
		return secret.ca.leaf, nil
	}
	if k == nil {
		k = secret.keys[0]
	}
	if k.worker != nil {
		return k.worker, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	if cert := c.certs[k.server]; cert != nil && now.Sub(cert.Leaf.NotBefore.Add(validBefore)).Abs() < renewAfter {
		return cert, nil
	}
	cert, err := k.certificate(c.identity, now)
	if err == nil {
		c.certs[k.server] = cert
	}
	return cert, err
}

// Foreign returns an error if the last handshake showed that the server at address belongs to another cluster.
func (c *Credentials) Foreign(address string) error {
	if c == nil {
		return nil
	}
	err, _ := c.mismatches.Load(address)
	why, _ := err.(error)
	return why
}

// Dialer returns a dial function for http.Transport, whose connections are authenticated with c.
func (c *Credentials) Dialer(within time.Duration) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, within)
		defer cancel()
		conn, err := c.dial(ctx, network, address)
		for tries := 0; err != nil && c != nil && c.fallback != nil && tries < fallbackAfter; tries++ { // it may not encrypt
			conn, err = c.dial(ctx, network, address)
		}
		return conn, err
	}
}

// MasterDialer is Dialer for requests that only a master may see, because they carry a token or a page key.
func (c *Credentials) MasterDialer(within time.Duration) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := c.Dialer(within)(ctx, network, address)
		if err == nil && conn.(*Conn).peer.Role == Worker {
			return nil, errors.Join(fmt.Errorf("%s is a worker, not a master", address), conn.Close())
		}
		return conn, err
	}
}

func (c *Credentials) dial(ctx context.Context, network, address string) (net.Conn, error) {
	raw, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	conn, err := c.Client(ctx, raw)
	if err != nil {
		return nil, errors.Join(err, raw.Close())
	}
	return conn, nil
}

// SameHost reports whether both ends of a connection are on this machine, so that its data never leaves the kernel. Only then can they have the same
// IP address.
func SameHost(conn net.Conn) bool {
	here, ok := conn.LocalAddr().(*net.TCPAddr)
	there, also := conn.RemoteAddr().(*net.TCPAddr)
	return ok && also && (here.IP.Equal(there.IP) || here.IP.IsLoopback() && there.IP.IsLoopback())
}

// Protect encrypts a connection unless both ends are processes of this user on this machine.
func (c *Credentials) Protect(ctx context.Context, conn net.Conn) (net.Conn, error) {
	if SameHost(conn) && listenerIsSameUser(conn) {
		return conn, nil
	}
	return c.Client(ctx, conn)
}
