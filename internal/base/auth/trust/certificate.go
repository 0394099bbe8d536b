package trust

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"
)

// Role is the function of a process or user in a cluster.
type Role string

// The roles.
const (
	Master Role = "master"
	Worker Role = "worker"
	// Reader, Submitter and Admin are people and programs with tokens.
	Reader    Role = "read"
	Submitter Role = "submit"
	Admin     Role = "admin"
	// Owner is a command that is run with the cluster's secret.
	Owner Role = "owner"
	// Anyone is the role of every peer in a cluster without a secret. It may do everything.
	Anyone Role = "anyone"
)

// Identity is the role and name of a peer. The zero value is an unauthenticated peer.
type Identity struct {
	Role Role
	Name string // of the process, or of the user who has started the command; empty with a worker credential
}

func (i Identity) String() string { return strings.TrimSuffix(string(i.Role)+" "+i.Name, " ") }

// Each process issues its certificates on demand. They are backdated and renewed early, to tolerate clock skew.
const (
	validBefore = 25 * time.Hour
	validAfter  = 49 * time.Hour
	renewAfter  = 24 * time.Hour
)

var authorityName = pkix.Name{CommonName: "Fletch cluster"}

// forever is the expiry date of an authority, which is valid until its key is removed.
var forever = time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)

// newAuthority returns the authority's certificate.
func newAuthority(signer ed25519.PrivateKey) (*x509.Certificate, error) {
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: authorityName, NotBefore: time.Unix(0, 0), NotAfter: forever,
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, signer.Public(), signer)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

const suffix = ".fletch" // of the names of authorities

// serverName returns the TLS server name that identifies an authority. It reveals nothing about the secret.
func serverName(authority *x509.Certificate) string {
	sum := sha256.Sum256(authority.RawSubjectPublicKeyInfo)
	return hex.EncodeToString(sum[:16]) + suffix
}

// nameForm is compiled at its first use, because the long repetition would slow down the start of every process.
var nameForm = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[^\x00-\x1f\x7f]{0,200}$`) })

// certificate makes a certificate for a process.
func (k *key) certificate(who Identity, now time.Time) (*tls.Certificate, error) {
	if !nameForm().MatchString(who.Name) {
		return nil, fmt.Errorf("%q can't be the name of a process", who.Name)
	}
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	template := leafTemplate(who, now.Add(-validBefore), now.Add(validAfter))
	template.DNSNames = []string{k.server}
	der, err := x509.CreateCertificate(rand.Reader, template, k.authority, public, k.signer)
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(der)
	return &tls.Certificate{Certificate: [][]byte{der, k.authority.Raw}, PrivateKey: crypto.PrivateKey(private), Leaf: leaf}, err
}

func leafTemplate(who Identity, from, until time.Time) *x509.Certificate {
	return &x509.Certificate{ // CreateCertificate chooses a random serial number
		Subject:   pkix.Name{CommonName: string(who.Role)},
		URIs:      []*url.URL{{Scheme: "fletch", Host: string(who.Role), Path: "/" + who.Name}},
		NotBefore: from, NotAfter: until, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
}

// errForeign says that a certificate comes from another cluster.
var errForeign = errors.New("it does not belong to this cluster, or has another secret")

// identify verifies a chain and returns the identity in its first certificate. The last one is the authority, which must be trusted.
func identify(chain []*x509.Certificate, trusts func(server string) bool, usage x509.ExtKeyUsage, now time.Time) (Identity, error) {
	if len(chain) < 2 || !trusts(serverName(chain[len(chain)-1])) {
		return Identity{}, errForeign
	}
	leaf, last := chain[0], len(chain)-1
	_, err := leaf.Verify(x509.VerifyOptions{
		Roots: poolOf(chain[last:]), Intermediates: poolOf(chain[1:last]),
		CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{usage},
	})
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return Identity{}, fmt.Errorf("its certificate is valid from %s to %s, but this machine's clock says %s: set the clock, or renew the certificate",
			leaf.NotBefore.Format(time.RFC3339), leaf.NotAfter.Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	}
	if err != nil {
		return Identity{}, errForeign
	}
	return identityOf(leaf)
}

func poolOf(certificates []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range certificates {
		pool.AddCert(c)
	}
	return pool
}

// identityOf returns the identity in a certificate.
func identityOf(leaf *x509.Certificate) (Identity, error) {
	for _, u := range leaf.URIs {
		role, name := Role(u.Host), strings.TrimPrefix(u.Path, "/")
		isProcess := role == Master || role == Worker
		if u.Scheme != "fletch" || !isProcess && (name == "" || !slices.Contains([]Role{Reader, Submitter, Admin, Owner}, role)) {
			continue // without a name, the user could choose one with each request
		}
		if !nameForm().MatchString(name) || !utf8.ValidString(name) { // it becomes a label of metrics
			return Identity{}, fmt.Errorf("%q can't be the name of a process or user", name)
		}
		return Identity{role, name}, nil
	}
	return Identity{}, fmt.Errorf("the certificate of %q has no role in its URIs: use fletch://master/NAME, fletch://worker/NAME, fletch://owner/NAME, "+
		"or the role of a token", leaf.Subject)
}
