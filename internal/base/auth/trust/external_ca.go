package trust

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// externalCA holds the certificates of a certificate authority that the operator runs. It is empty if the cluster has only keys.
type externalCA struct {
	text        []byte                       // in PEM
	authorities map[string]*x509.Certificate // by serverName; all of them are accepted
	leaf        *tls.Certificate             // of this process, with its chain; nil if the first key issues that
	server      string                       // the name of its authority
	role        Role                         // in leaf
}

// parseExternalCA reads the certificates and the private key in a file. The certificate of the private key is this process's.
func parseExternalCA(text []byte) (c externalCA, err error) {
	var private []byte
	var certificates []*x509.Certificate
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		encoded := pem.EncodeToMemory(block)
		c.text = append(c.text, encoded...)
		switch {
		case block.Type == "CERTIFICATE":
			certificate, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return c, err
			}
			certificates = append(certificates, certificate)
		case strings.HasSuffix(block.Type, "PRIVATE KEY") && private == nil:
			private = encoded
		default:
			return c, fmt.Errorf("it has too many blocks of type %q", block.Type)
		}
	}
	if begin := []byte("-----BEGIN "); bytes.Count(c.text, begin) != bytes.Count(text, begin) { // ignoring it would make the shared key valid again
		return c, errors.New("a certificate or private key in it is damaged, or its lines are indented")
	}
	c.authorities = map[string]*x509.Certificate{}
	var intermediates []*x509.Certificate
	var leaf *x509.Certificate
	for _, certificate := range certificates {
		switch {
		case !certificate.IsCA:
			leaf = certificate
		case bytes.Equal(certificate.RawIssuer, certificate.RawSubject):
			c.authorities[serverName(certificate)] = certificate
		default:
			intermediates = append(intermediates, certificate)
		}
	}
	if len(certificates) > 0 && len(c.authorities) == 0 {
		return c, errors.New("the certificate of the authority is missing: add the one that has signed the others")
	}
	if (leaf == nil) != (private == nil) {
		return c, errors.New("a private key and its certificate must be there together")
	}
	if leaf == nil {
		return c, nil
	}
	return c, c.setLeaf(leaf, intermediates, private)
}

// setLeaf verifies a certificate and makes it this process's.
func (c *externalCA) setLeaf(leaf *x509.Certificate, intermediates []*x509.Certificate, private []byte) error {
	who, err := identityOf(leaf)
	if err != nil {
		return err
	}
	roots, pool := poolOf(slices.Collect(maps.Values(c.authorities))), poolOf(intermediates)
	chains, err := leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: pool, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	if err != nil {
		return fmt.Errorf("the certificate of this process: %w", err)
	}
	var text []byte
	for _, certificate := range chains[0] {
		text = append(text, encodeCertificate(certificate)...)
	}
	own, err := tls.X509KeyPair(text, private)
	if err != nil {
		return fmt.Errorf("the certificate of this process: %w", err)
	}
	c.leaf, c.role, c.server = &own, who.Role, serverName(chains[0][len(chains[0])-1])
	return nil
}

func encodeCertificate(c *x509.Certificate) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
}
