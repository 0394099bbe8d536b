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

// Credentials is a process, as it shows itself to others. Connections are encrypted with TLS 1.3. It is safe for concurrent use. A nil Credentials is a
// process of a cluster without a secret, whose connections are neither encrypted nor authenticated.
type Credentials struct {
	who    Identity
	secret func() *Secret // nil or no secret: it proves nothing
	known  func(server string) bool
	asks   func() string // the name of the authority that a client asks for

	token string // goes with each call; empty if the party has none

	plain *plain // nil: every connection is encrypted
	// unnamed says that it has its user's own secret only because no other was named. So an open cluster with another secret is no mistake.
	unnamed bool

	foreign sync.Map // error, by address: why the last handshake with a server has failed for good

	mu    sync.Mutex
	certs map[string]*tls.Certificate // by the name of the authority
}

// NewCredentials returns a process that has the cluster's secret. secret is called for each connection, as the secret may change.
func NewCredentials(who Identity, secret func() *Secret) *Credentials {
	return &Credentials{
		who: who, secret: secret, certs: map[string]*tls.Certificate{},
		asks:  func() string { return secret().ServerName() },
		known: func(server string) bool { return secret().accepts(server) },
	}
}

// Mixed lets the process also use connections without encryption, with everybody who can't encrypt. So a cluster gets a secret one process after
// the other.
func (p *Credentials) Mixed() *Credentials {
	p.plain = &plain{}
	return p
}

// Guest returns a process that has no secret, but knows the names of the cluster's authorities. It can only be a client.
func Guest(servers ...string) *Credentials {
	return &Credentials{asks: func() string { return servers[0] }, known: func(s string) bool { return slices.Contains(servers, s) }}
}

func (p *Credentials) with(t Token) *Credentials {
	p.token = t.Text()
	return p
}

// Token returns the text of the token that goes with each call, or an empty string.
func (p *Credentials) Token() string {
	if p == nil {
		return ""
	}
	return p.token
}

// Conn is a connection whose ends know each other.
type Conn struct {
	net.Conn
	peer   Identity
	proven func() bool // whether what the peer has proved still counts; nil if that does not change
}

// Read implements net.Conn. It fails once the peer's key was removed: otherwise whoever has stolen it could stay connected for ever.
func (c *Conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err == nil && c.proven != nil && !c.proven() {
		return 0, errForeign
	}
	return n, err
}

// Peer returns who is at the other end: the zero value if that has proved nothing.
func (c *Conn) Peer() Identity { return c.peer }

// Accepts returns who is at the other end of a connection without encryption: Anyone if the cluster has no secret yet, or else the zero value.
func (p *Credentials) Accepts() Identity {
	if p == nil || p.plain != nil {
		return Identity{Role: Anyone}
	}
	return Identity{}
}

// openProtocol is what a server chooses in the handshake (ALPN) if it also accepts connections without encryption.
const openProtocol = "fletch-open"

// Server waits until the client has proved who it is, or has said that it won't.
func (p *Credentials) Server(ctx context.Context, conn net.Conn) (*Conn, error) {
	out := new(Conn)
	config := &tls.Config{
		MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true, ClientAuth: tls.RequestClientCert,
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) { return p.certificate(hello.ServerName) },
		VerifyConnection: func(state tls.ConnectionState) (err error) {
			if len(state.PeerCertificates) > 0 {
				out.peer, err = identify(state.PeerCertificates, p.known, x509.ExtKeyUsageClientAuth, time.Now())
				authority := serverName(state.PeerCertificates[len(state.PeerCertificates)-1])
				out.proven = func() bool { return p.known(authority) }
			}
			return err
		},
	}
	if p.plain != nil {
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

// Client proves who this process is, and checks the server. The connection's Peer is the server.
func (p *Credentials) Client(ctx context.Context, conn net.Conn) (*Conn, error) {
	if p == nil || p.plain.talksTo(conn) {
		return &Conn{Conn: conn, peer: Identity{Role: Anyone}}, nil
	}
	out := new(Conn)
	config := &tls.Config{
		MinVersion: tls.VersionTLS13, ServerName: p.asks(),
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection does it, for a name that is that of the authority
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if p.secret == nil {
				return new(tls.Certificate), nil
			}
			return p.certificate("")
		},
		VerifyConnection: func(state tls.ConnectionState) (err error) {
			out.peer, err = identify(state.PeerCertificates, p.known, x509.ExtKeyUsageServerAuth, time.Now())
			if errors.Is(err, errForeign) && state.NegotiatedProtocol == openProtocol {
				p.plain.note(conn, true)
				return errors.New("it has another secret, but is open to everybody")
			}
			if err == nil && out.peer.Role != Master && out.peer.Role != Worker { // a company's certificates are valid for servers, too
				err = fmt.Errorf("%v is no server", out.peer)
			}
			return err
		},
	}
	if p.unnamed && p.plain != nil {
		config.NextProtos = []string{openProtocol}
	}
	encrypted := tls.Client(conn, config)
	out.Conn = encrypted
	err := encrypted.HandshakeContext(ctx)
	if address := conn.RemoteAddr().String(); errors.Is(err, errForeign) {
		p.foreign.Store(address, err)
	} else {
		p.foreign.Delete(address)
	}
	if err == nil {
		p.plain.forget(conn)
	}
	_, text := errors.AsType[tls.RecordHeaderError](err)
	if text || errors.Is(err, io.EOF) || errors.Is(err, unix.ECONNRESET) {
		p.plain.note(conn, text)
		err = fmt.Errorf("%s does not encrypt its connections: it belongs to no cluster, or to one without a secret, whose masters and workers all need "+
			"insecure and whose users name no secret: %w", conn.RemoteAddr(), err)
	}
	return out, err
}

// certificate returns this process's certificate by the authority of that name, or by its first one.
func (p *Credentials) certificate(server string) (*tls.Certificate, error) {
	secret := p.secret()
	k := secret.key(server)
	if secret.company.own != nil && (k == nil || k.state != old) {
		return secret.company.own, nil
	}
	if k == nil {
		k = secret.keys[0]
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if c := p.certs[k.server]; c != nil && now.Sub(c.Leaf.NotBefore.Add(validBefore)).Abs() < renewAfter {
		return c, nil
	}
	c, err := k.certificate(p.who, now)
	if err == nil {
		p.certs[k.server] = c
	}
	return c, err
}

// Foreign returns why a server can't be this party's, or nil if that is not known.
func (p *Credentials) Foreign(address string) error {
	if p == nil {
		return nil
	}
	err, _ := p.foreign.Load(address)
	why, _ := err.(error)
	return why
}

// Dialer returns a function for http.Transport, whose connections prove who this process is.
func (p *Credentials) Dialer(within time.Duration) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, within)
		defer cancel()
		conn, err := p.dial(ctx, network, address)
		for tries := 0; err != nil && p != nil && p.plain != nil && tries < plainAfter; tries++ { // it may not encrypt
			conn, err = p.dial(ctx, network, address)
		}
		return conn, err
	}
}

func (p *Credentials) dial(ctx context.Context, network, address string) (net.Conn, error) {
	raw, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	conn, err := p.Client(ctx, raw)
	if err != nil {
		return nil, errors.Join(err, raw.Close())
	}
	return conn, nil
}

// Near reports whether both ends of a connection are on this machine: only there they can have the same address. What they exchange passes through
// its kernel alone.
func Near(conn net.Conn) bool {
	here, ok := conn.LocalAddr().(*net.TCPAddr)
	there, also := conn.RemoteAddr().(*net.TCPAddr)
	return ok && also && (here.IP.Equal(there.IP) || here.IP.IsLoopback() && there.IP.IsLoopback())
}

// Protect encrypts a connection unless both ends are processes of this user on this machine.
func (p *Credentials) Protect(ctx context.Context, conn net.Conn) (net.Conn, error) {
	if Near(conn) && isOwn(conn) {
		return conn, nil
	}
	return p.Client(ctx, conn)
}
