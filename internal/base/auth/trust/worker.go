package trust

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"maps"
	"math/big"
	"slices"
	"time"
)

// A worker credential is a Secret whose keys have no seed. Each has only the key of tickets, and one certificate with the role Worker. So it
// can't issue certificates, sign page keys or decrypt the secrets of jobs. Peers verify the certificate like any other, also those of versions
// without worker credentials. The format is in docs/format/secret.md.

const workerPrefix = "fletch-worker-1-"

// ErrWorkerOnly means that a master or a command was given a worker's file.
var ErrWorkerOnly = errors.New("it is a worker credential, which only fletch worker can use: masters and fletch secret need the cluster's " +
	"secret, and other commands need that or a token")

// ForWorkers returns the worker credential of a cluster's secret. It is the same at each call. It has the certificates of an external CA, but
// the certificate of this process and its private key only if they are a worker's.
func (s *Secret) ForWorkers() (*Secret, error) {
	out := &Secret{ca: s.ca}
	if s.ca.leaf != nil && s.ca.role != Worker {
		out.ca = externalCA{authorities: s.ca.authorities}
		for _, name := range slices.Sorted(maps.Keys(s.ca.authorities)) {
			out.ca.text = append(out.ca.text, encodeCertificate(s.ca.authorities[name])...)
		}
	}
	for _, k := range s.keys {
		limited, err := k.forWorkers()
		if err != nil {
			return nil, err
		}
		out.keys = append(out.keys, limited.as(k.state))
	}
	return out, nil
}

func (s *Secret) isForWorkers() bool { return s.keys[0].worker != nil }

func (k *key) forWorkers() (*key, error) {
	if k.worker != nil {
		return k, nil
	}
	private := derive(k.encoded, "workers")
	// It has no DNS name. Clients that check names instead of roles, such as Prometheus, would take its holder for a master.
	template := leafTemplate(Identity{Role: Worker}, time.Unix(0, 0), forever)
	template.SerialNumber = big.NewInt(2)
	leaf, err := x509.CreateCertificate(rand.Reader, template, k.authority, ed25519.NewKeyFromSeed(private).Public(), k.signer)
	if err != nil {
		return nil, err
	}
	return newWorkerKey(slices.Concat(k.tickets, private, leaf, k.authority.Raw))
}

func newWorkerKey(encoded []byte) (*key, error) {
	if len(encoded) < 2*seedBytes {
		return nil, errKeyFormat
	}
	tickets, private := encoded[:seedBytes], ed25519.NewKeyFromSeed(encoded[seedBytes:2*seedBytes])
	chain, err := x509.ParseCertificates(encoded[2*seedBytes:])
	if err != nil || len(chain) != 2 {
		return nil, errKeyFormat
	}
	leaf, authority := chain[0], chain[1]
	if !private.Public().(ed25519.PublicKey).Equal(leaf.PublicKey) || leaf.CheckSignatureFrom(authority) != nil {
		return nil, errKeyFormat
	}
	return &key{
		encoded: encoded, authority: authority, server: serverName(authority), tickets: tickets,
		worker: &tls.Certificate{Certificate: [][]byte{leaf.Raw, authority.Raw}, PrivateKey: private, Leaf: leaf},
	}, nil
}
