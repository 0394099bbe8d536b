package trust

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"strings"
)

// Token is a bearer token of a user or program. It names the cluster's authority, so that its holder can verify the masters.
type Token struct {
	ID     string
	server string
	secret []byte
}

const tokenPrefix = "fletch-token-1-"

// NewToken returns a new token for the cluster that c belongs to.
func (c *Credentials) NewToken() (Token, error) {
	if c == nil {
		return Token{}, errors.New("this cluster has no secret, so everybody may use it: give it one first (fletch secret create)")
	}
	random := make([]byte, 6+32)
	_, err := rand.Read(random)
	return Token{ID: hex.EncodeToString(random[:6]), server: c.wantedAuthority(), secret: random[6:]}, err
}

// Hash returns what masters store of the token. The secret is random and long, so an unsalted hash is enough.
func (t Token) Hash() []byte {
	sum := sha256.Sum256(t.secret)
	return sum[:]
}

// MatchesHash reports whether hash is the token's Hash.
func (t Token) MatchesHash(hash []byte) bool { return subtle.ConstantTimeCompare(t.Hash(), hash) == 1 }

// Text returns the whole token. It must not be logged.
func (t Token) Text() string {
	return tokenPrefix + strings.TrimSuffix(t.server, suffix) + "-" + t.ID + "-" + base64.RawURLEncoding.EncodeToString(t.secret)
}

// String returns nothing secret.
func (t Token) String() string { return "token " + t.ID }

// ParseToken reads what Text has returned.
func ParseToken(text string) (t Token, ok bool) {
	rest, ok := strings.CutPrefix(strings.TrimSpace(text), tokenPrefix)
	parts := strings.SplitN(rest, "-", 3)
	if !ok || len(parts) != 3 || len(parts[0]) != 32 || len(parts[1]) != 12 {
		return t, false
	}
	secret, err := base64.RawURLEncoding.DecodeString(parts[2])
	return Token{parts[1], parts[0] + suffix, secret}, err == nil && len(secret) == 32
}
