package state

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
)

// Token lets a person or program use the cluster. The state has only a hash of its secret.
type Token struct {
	ID      string
	Name    string // of the person or program
	Role    string // as in package trust
	Hash    []byte // SHA-256 of the secret
	Created time.Time
	Ends    time.Time
	By      string // who has created it
}

const (
	maxTokens = 10_000
	// tokenKept is how long a token stays in the list after it has expired.
	tokenKept = 30 * 24 * time.Hour
)

// AddToken adds a token.
type AddToken struct {
	Token Token
	At    time.Time
}

// RevokeToken invalidates a token immediately.
type RevokeToken struct {
	ID, User string
	At       time.Time
}

// ErrNoToken means that the command names a token that does not exist.
var ErrNoToken = errors.New("no such token")

func (c AddToken) apply(m *Machine) (Outcome, error) { //nolint:unparam // it is a command
	if i := m.token(c.Token.ID); i >= 0 {
		if known := m.tokens[i]; bytes.Equal(known.Hash, c.Token.Hash) {
			return Outcome{}, nil // the command was sent again
		}
		return Outcome{}, fmt.Errorf("there is another token with the ID %s", c.Token.ID)
	}
	kept := slices.DeleteFunc(slices.Clone(m.tokens), func(t Token) bool { return c.At.Sub(t.Ends) > tokenKept })
	if len(kept) >= maxTokens {
		return Outcome{}, fmt.Errorf("the cluster has %d tokens: revoke some", len(kept))
	}
	m.tokens = append(kept, c.Token)
	slices.SortFunc(m.tokens, func(a, b Token) int { return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.ID, b.ID)) })
	m.note(AuditEntry{User: c.Token.By, Action: "create token", Subject: fmt.Sprintf("%s for %s, who may %s", c.Token.ID, c.Token.Name, c.Token.Role), At: c.At})
	return Outcome{}, nil
}

func (c RevokeToken) apply(m *Machine) (Outcome, error) { //nolint:unparam // it is a command
	i := m.token(c.ID)
	if i < 0 {
		return Outcome{}, fault.WithClass(fault.Fenced, fmt.Errorf("token %.100s: %w", c.ID, ErrNoToken))
	}
	if !m.tokens[i].Ends.After(c.At) {
		return Outcome{}, nil
	}
	m.tokens = slices.Clone(m.tokens)
	m.tokens[i].Ends = c.At
	m.note(AuditEntry{User: c.User, Action: "revoke token", Subject: c.ID, At: c.At})
	return Outcome{}, nil
}

// token returns the index of a token, or -1.
func (m *Machine) token(id string) int {
	return slices.IndexFunc(m.tokens, func(t Token) bool { return t.ID == id })
}

// Tokens returns all tokens, the latest last. The returned list never changes.
func (m *Machine) Tokens() []Token { return m.tokens }
