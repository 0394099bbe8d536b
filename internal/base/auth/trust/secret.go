// Package trust authenticates the processes of a cluster to each other. They share a secret, from which each derives the same certificate authority
// (CA) and issues itself a certificate with its role and name. So there is one file to copy, and no CA to run. Certificates of an external CA can be
// used instead. Workers need only a worker credential, which is derived from the secret and proves no other role.
//
// Clients without the secret authenticate inside a connection that is encrypted to a verified server: users with tokens, and the code of jobs with
// tickets. This package knows neither what a role may do nor how requests look.
package trust

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// Secret is what the processes of a cluster share. It has one or more keys. The first one signs, and all of them are accepted. A certificate from an
// external CA takes the place of the keys.
type Secret struct {
	keys []*key
	ca   externalCA
}

// key is one key with what is derived from it.
type key struct {
	encoded   []byte // what the file has of it: the seed, except in a worker credential
	state     keyState
	authority *x509.Certificate
	server    string           // the name by which clients ask for a certificate of this authority
	tickets   []byte           // signs tickets
	worker    *tls.Certificate // nil except in a worker credential, which lacks the fields below

	signer     ed25519.PrivateKey
	pages      []byte // signs page keys
	encryption []byte // encrypts the secrets of jobs
}

// keyState is a key's position in a rotation.
type keyState string

const (
	next keyState = "next" // it will sign after the next step
	old  keyState = "old"  // it will be removed; until then it is accepted even beside an external CA
)

const (
	seedBytes = 32
	// maxFile limits how much of a file is read, in bytes.
	maxFile = 64 << 10
	prefix  = "fletch-secret-1-"
	warning = "# Whoever has this file " // begins the first line
)

// New returns a secret with a new key.
func New() (*Secret, error) {
	k, err := randomKey()
	return &Secret{keys: []*key{k}}, err
}

func randomKey() (*key, error) {
	seed := make([]byte, seedBytes)
	rand.Read(seed) // never fails
	return newKey(seed)
}

// derive returns 32 bytes that depend on the seed and on what they are for.
func derive(seed []byte, purpose string) []byte {
	key, err := hkdf.Key(sha256.New, seed, nil, "fletch "+purpose, 32)
	if err != nil {
		panic(err) // impossible: it refuses only other lengths and hashes
	}
	return key
}

var errKeyFormat = errors.New("its format is invalid")

func newKey(seed []byte) (k *key, err error) {
	if len(seed) != seedBytes {
		return nil, errKeyFormat
	}
	k = &key{
		encoded: seed, signer: ed25519.NewKeyFromSeed(derive(seed, "authority")),
		tickets: derive(seed, "tickets"), pages: derive(seed, "pages"), encryption: derive(seed, "secrets of jobs"),
	}
	if k.authority, err = newAuthority(k.signer); err != nil {
		return nil, err
	}
	k.server = serverName(k.authority)
	return k, nil
}

// String omits the keys, so that they never reach a log.
func (s *Secret) String() string { return fmt.Sprintf("a secret with %d keys", len(s.keys)) }

// GoString is String.
func (s *Secret) GoString() string { return s.String() }

// Encode returns the secret as the text of a file.
func (s *Secret) Encode() []byte {
	var text strings.Builder
	kind, power := prefix, "controls the cluster"
	if s.isForWorkers() {
		kind, power = workerPrefix, "can join the cluster as a worker"
	}
	text.WriteString(warning + power + ".\n")
	for _, k := range s.keys {
		text.WriteString(strings.TrimSpace(kind+base64.RawURLEncoding.EncodeToString(k.encoded)+" "+string(k.state)) + "\n")
	}
	text.Write(s.ca.text)
	return []byte(text.String())
}

// Parse reads a secret that Encode has written. People may add comments, and certificates and a private key in PEM.
func Parse(text []byte) (*Secret, error) {
	s := new(Secret)
	inPEM := false
	n := 0
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		n++
		switch {
		case strings.HasPrefix(line, "-----"):
			inPEM = strings.HasPrefix(line, "-----BEGIN ")
			continue
		case inPEM || line == "" || strings.HasPrefix(line, "#"):
			continue
		}
		k, err := parseKey(line)
		if err != nil {
			return nil, fmt.Errorf("line %d is not a key of a cluster: %w", n, err)
		}
		s.keys = append(s.keys, k)
		if s.isForWorkers() != (k.worker != nil) {
			return nil, errors.New("it mixes the cluster's secret with a worker credential: keep them in separate files")
		}
	}
	if len(s.keys) == 0 {
		return nil, errors.New("it has no key: fletch secret create makes one")
	}
	var err error
	s.ca, err = parseExternalCA(text)
	return s, err
}

func parseKey(line string) (*key, error) {
	if strings.HasPrefix(line, tokenPrefix) {
		return nil, errors.New("it is a token, which only commands can use: masters need the secret itself, workers need that or a worker credential, and FLETCH_SECRET may name another file")
	}
	text, state, _ := strings.Cut(line, " ")
	kind, decode := prefix, newKey
	if strings.HasPrefix(text, workerPrefix) {
		kind, decode = workerPrefix, newWorkerKey
	}
	text, ok := strings.CutPrefix(text, kind)
	encoded, err := base64.RawURLEncoding.DecodeString(text)
	if !ok || err != nil {
		return nil, errKeyFormat
	}
	k, err := decode(encoded)
	if err != nil {
		return nil, err
	}
	k.state = keyState(strings.TrimSpace(state))
	if !slices.Contains([]keyState{"", next, old}, k.state) {
		return nil, errors.New("the text after the key is invalid") // it may be another key, so the error doesn't show it
	}
	return k, nil
}

// Read reads a secret from a file, which nobody else may be able to read. It refuses a worker credential.
func Read(path string) (*Secret, error) { return readAs(Owner, path) }

func readAs(role Role, path string) (*Secret, error) {
	text, err := readPrivate(path)
	if err != nil {
		return nil, err
	}
	s, err := Parse(text)
	if err != nil {
		return nil, fmt.Errorf("the cluster's secret %s: %w", path, err)
	}
	if s.isForWorkers() && role != Worker {
		return nil, fmt.Errorf("%s: %w", path, ErrWorkerOnly)
	}
	return s, nil
}

// readPrivate reads a file that only its owner, or only this container, may read.
func readPrivate(path string) ([]byte, error) {
	if err := checkPath(path); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("the cluster's secret: %w", err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("the cluster's secret: %w", err)
	}
	others := fs.FileMode(0o077)
	if info.Sys().(*syscall.Stat_t).Uid == 0 { // root may have given it to the group of the daemons
		others = 0o037
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file: name the file with the secret or token", path)
	}
	if mode := info.Mode(); mode.Perm()&others != 0 && !onReadOnlyVolume(f) {
		return nil, fmt.Errorf("the secret or token %s has mode %v: others may read it: chmod 600 %[1]s, and replace it if they may have done so", path, mode)
	}
	text, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if len(text) > maxFile {
		return nil, fmt.Errorf("%s is not the secret of a cluster: it has more than %d bytes", path, maxFile)
	}
	return text, err
}

// checkPath returns an error if a path is itself a secret or token. The errors about files would show it.
func checkPath(path string) error {
	isCredential := strings.HasPrefix(path, workerPrefix) && len(path) > unix.NAME_MAX // a file may be named after the host fletch-worker-1
	if isCredential || strings.HasPrefix(path, prefix) || strings.HasPrefix(path, warning) || strings.HasPrefix(path, tokenPrefix) {
		return errors.New("--secret and FLETCH_SECRET name a file: write the secret or token into one that only you may read")
	}
	return nil
}

// key returns the key with an authority of that name, or nil.
func (s *Secret) key(server string) *key {
	for _, k := range s.keys {
		if k.server == server {
			return k
		}
	}
	return nil
}

// accepts reports whether certificates of an authority are trusted.
func (s *Secret) accepts(server string) bool {
	if s.ca.authorities[server] != nil {
		return true
	}
	k := s.key(server)
	return k != nil && (s.ca.leaf == nil || k.state == old)
}

// ServerName returns the name of the authority whose certificate this process has, by which anonymous clients verify servers.
func (s *Secret) ServerName() string {
	if s.ca.leaf != nil {
		return s.ca.server
	}
	return s.keys[0].server
}

// servers returns the names of all trusted authorities, beginning with ServerName.
func (s *Secret) servers() []string {
	names := slices.Sorted(maps.Keys(s.ca.authorities))
	for _, k := range s.keys {
		names = append(names, k.server)
	}
	first := s.ServerName()
	return append([]string{first}, slices.DeleteFunc(names, func(name string) bool { return name == first || !s.accepts(name) })...)
}

// Authority returns the certificate of that authority.
func (s *Secret) Authority() *x509.Certificate {
	if s.ca.leaf != nil {
		return s.ca.authorities[s.ca.server]
	}
	return s.keys[0].authority
}
