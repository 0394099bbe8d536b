package trust

import (
	"crypto/hmac"
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

const pagePrefix = "fletch-page-1-"

// PageKey returns a key with which a browser can open the dashboard as who, until it expires. Masters verify it with the secret, and store nothing.
// It is empty if c has no secret.
func (c *Credentials) PageKey(who Identity, until time.Time) string {
	if !c.hasSecret() {
		return ""
	}
	text := fmt.Sprintf("%d.%s.%s", until.Unix(), who.Role, base64.RawURLEncoding.EncodeToString([]byte(who.Name)))
	return pagePrefix + text + "." + base64.RawURLEncoding.EncodeToString(mac(c.secret().keys[0].pages, "page "+text))
}

func (c *Credentials) hasSecret() bool {
	return c != nil && c.secret != nil && !c.secret().isForWorkers()
}

// VerifyPageKey returns the identity in a key from PageKey, if the key is valid.
func (c *Credentials) VerifyPageKey(pageKey string, now time.Time) (who Identity, ok bool) {
	text, ok := strings.CutPrefix(pageKey, pagePrefix)
	parts := strings.Split(text, ".")
	if !ok || len(parts) != 4 || !c.hasSecret() {
		return who, false
	}
	until, err := strconv.ParseInt(parts[0], 10, 64)
	name, bad := base64.RawURLEncoding.DecodeString(parts[2])
	sum, wrong := base64.RawURLEncoding.DecodeString(parts[3])
	if err != nil || bad != nil || wrong != nil || now.Unix() >= until {
		return who, false
	}
	signed := "page " + strings.Join(parts[:3], ".")
	if !slices.ContainsFunc(c.secret().keys, func(k *key) bool { return hmac.Equal(sum, mac(k.pages, signed)) }) {
		return who, false
	}
	return Identity{Role: Role(parts[1]), Name: string(name)}, true
}
