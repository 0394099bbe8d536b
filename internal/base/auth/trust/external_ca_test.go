package trust

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"math/big"
	"net/url"
	"strings"
	"testing"
	"time"
)

// authority is an external CA, or a certificate that it has issued.
type authority struct {
	t           *testing.T
	certificate *x509.Certificate
	private     crypto.Signer
	text        string // its certificate in PEM, after those that have signed it
}

// sign makes a certificate. uri is empty for an authority.
func (a *authority) sign(t *testing.T, name, uri string, ends time.Duration) *authority {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(ends),
		BasicConstraintsValid: true, IsCA: uri == "", KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if uri != "" {
		u, err := url.Parse(uri)
		if err != nil {
			t.Fatal(err)
		}
		template.URIs = []*url.URL{u}
	}
	parent, signer, above := template, crypto.Signer(private), ""
	if a != nil {
		parent, signer, above = a.certificate, a.private, a.text
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, private.Public(), signer)
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return &authority{t, certificate, private, above + string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))}
}

func (a *authority) key() string {
	der, err := x509.MarshalPKCS8PrivateKey(a.private)
	if err != nil {
		a.t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

// TestExternalCA moves a cluster from a shared key to an external CA.
func TestExternalCA(t *testing.T) {
	root := (*authority)(nil).sign(t, "Example", "", time.Hour)
	team := root.sign(t, "Team", "", time.Hour)
	shared := string(newSecret(t).Encode())
	marked := strings.TrimSpace(shared) + " old\n"
	certified := func(key, uri string) string {
		leaf := team.sign(t, uri, uri, time.Hour)
		return key + leaf.text + leaf.key()
	}
	steps := [][2]string{
		{shared, shared},
		{shared + root.text, shared + root.text},
		{certified(marked, "fletch://master/m1"), certified(marked, "fletch://worker/w1")},
		{certified(shared, "fletch://master/m1"), certified(shared, "fletch://worker/w1")},
	}
	creds := func(role Role, name, text string) *Credentials {
		s, err := Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if again, err := Parse(s.Encode()); err != nil || !bytes.Equal(again.Encode(), s.Encode()) {
			t.Errorf("written again: %v", err)
		}
		return NewCredentials(Identity{role, name}, has(s))
	}
	want := [2]Identity{{Worker, "w1"}, {Master, "m1"}}
	for i := range steps {
		for k := max(0, i-1); k < min(len(steps), i+2); k++ {
			if seen, err := connect(t, creds(Worker, "w1", steps[i][1]), creds(Master, "m1", steps[k][0])); err != nil || seen != want {
				t.Errorf("step %d connects to step %d: %v, %v", i, k, seen, err)
			}
			from, to := creds(Worker, "w1", steps[i][1]), creds(Worker, "w2", steps[k][1])
			tickets, servers := from.Tickets("job")
			if _, err := connect(t, Anonymous(servers...), to); err != nil || !to.VerifyTickets("job", tickets) {
				t.Errorf("the code of a job at step %d gets nothing at step %d: %v", i, k, err)
			}
		}
	}
	if _, err := connect(t, creds(Worker, "w1", shared), creds(Master, "m1", steps[3][0])); !errors.Is(err, errForeign) {
		t.Errorf("the key alone still proves something: %v", err)
	}

	for _, role := range []Role{Reader, Submitter, Admin, Owner} {
		server := creds(role, "ann", certified(shared, "fletch://"+string(role)+"/ann"))
		if _, err := connect(t, creds(Worker, "w1", steps[3][1]), server); err == nil || !strings.Contains(err.Error(), "is not a server") {
			t.Errorf("%s ann serves: %v", role, err)
		}
	}

	token, err := creds(Worker, "w1", shared).NewToken()
	if err != nil {
		t.Fatal(err)
	}
	leaf := team.sign(t, "w1", "fletch://worker/w1", time.Hour)
	for name, c := range map[string]struct{ text, want string }{
		"no role":        {certified(shared, "https://example.com"), "has no role in its URIs"},
		"no name":        {certified(shared, "fletch://submit"), "has no role in its URIs"},
		"lines":          {certified(shared, "fletch://submit/ann%0Aroot"), "can't be the name"},
		"unknown role":   {certified(shared, "fletch://king/w1"), "has no role in its URIs"},
		"no authority":   {shared + team.text[len(root.text):], "the certificate of the authority is missing"},
		"no private key": {shared + leaf.text, "must be there together"},
		"another's key":  {shared + leaf.text + team.key(), "does not match"},
		"expired":        {shared + team.sign(t, "w1", "fletch://worker/w1", -time.Minute).text + leaf.key(), "has expired"},
		"two keys":       {shared + leaf.text + leaf.key() + leaf.key(), "too many"},
		"indented":       {shared + strings.ReplaceAll(leaf.text+leaf.key(), "\n", "\n  ") + "\n", "is damaged"},
		"all indented":   {shared + "  " + strings.ReplaceAll(leaf.text+leaf.key(), "\n", "\n  ") + "\n", "is damaged"},
		"a token":        {token.Text() + "\n", "it is a token"},
		"no shared key":  {leaf.text + leaf.key(), "it has no key"},
	} {
		if _, err := Parse([]byte(c.text)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}
