package catalog

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"time"

	"fletch/fault"
)

// maxLifetime is how long a token is used at most, also if its server states no lifetime.
const maxLifetime = time.Hour

// sessions has a *session for each OAuth2 server, credential and scope. All tables of a process share them.
var sessions sync.Map

// session holds the latest token of a login.
type session struct {
	lock    chan struct{} // guards the rest, and is held during a login; capacity 1, never closed
	token   string
	renewAt time.Time
}

// variable returns the name of the variable with the TOKEN or the CREDENTIAL. Its fixed prefix keeps a URL from choosing an unrelated secret.
func (e *exchange) variable(kind string) string {
	if env := e.options.Get("env"); env != "" {
		kind = strings.ToUpper(strings.ReplaceAll(env, "-", "_")) + "_" + kind
	}
	return "ICEBERG_" + kind
}

// logIn sets the token, if there is to be one. It does not use the refused one again. All later requests
// go to the origin of the catalog's URL, so it is enough to check that one for encryption.
func (e *exchange) logIn(ctx context.Context, refused string) error {
	if e.options.Has("sigv4") {
		return e.checkEncrypted(e.base)
	}
	e.token = strings.TrimSpace(os.Getenv(e.variable("TOKEN")))
	credential := strings.TrimSpace(os.Getenv(e.variable("CREDENTIAL")))
	id, secret, ok := strings.Cut(credential, ":")
	switch {
	case credential == "" && e.token == "":
		return nil
	case credential == "":
		return e.checkEncrypted(e.base)
	case e.token != "":
		return fault.Permanentf("both %s and %s are set: unset one", e.variable("TOKEN"), e.variable("CREDENTIAL"))
	case !ok: // some servers take a secret alone
		id, secret = "", credential
	}
	e.clientSecret = secret
	form := url.Values{"grant_type": {"client_credentials"}, "client_id": {id}, "client_secret": {secret}, "scope": {cmp.Or(e.options.Get("scope"), "catalog")}}
	if id == "" {
		form.Del("client_id")
	}
	server := cmp.Or(e.options.Get("oauth2_server"), e.base+"/v1/oauth/tokens")
	if err := e.checkEncrypted(e.base, server); err != nil {
		return err
	}
	known, _ := sessions.LoadOrStore(server+"?"+form.Encode(), &session{lock: make(chan struct{}, 1)})
	s := known.(*session)
	select {
	case s.lock <- struct{}{}:
		defer func() { <-s.lock }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if e.reused = s.token != refused && time.Now().Before(s.renewAt); !e.reused {
		token, lifetime, err := e.requestToken(ctx, server, form)
		if err != nil {
			return err
		}
		s.token, s.renewAt = token, time.Now().Add(lifetime*9/10)
	}
	e.token = s.token
	return nil
}

// checkEncrypted refuses URLs at which credentials would cross a network in clear text, unless the job allows that.
func (t *Table) checkEncrypted(addresses ...string) error {
	if t.options.Get("allow_http") == "true" {
		return nil
	}
	for _, address := range addresses {
		u, _ := url.Parse(address)                                                          //nolint:errcheck // origin has accepted it
		isLoopback := u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback() // no proxy gets these
		if u.Scheme != "https" && !isLoopback {
			return fault.Permanentf("credentials would go unencrypted to http://%s: use https://, "+
				"or add allow_http=true to the catalog's URL if you trust the network", u.Host)
		}
	}
	return nil
}

// requestToken asks an OAuth2 server for a token.
func (e *exchange) requestToken(ctx context.Context, server string, form url.Values) (string, time.Duration, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, server, strings.NewReader(form.Encode()))
	if err != nil {
		return "", 0, err
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	advice := "check " + e.variable("CREDENTIAL") + " and the options scope and oauth2_server"
	body, err := e.send(r, maxOtherBytes, advice)
	if err != nil {
		return "", 0, fmt.Errorf("get a token from %s: %w", server, err)
	}
	var answer struct {
		Token   string          `json:"access_token"`
		Seconds json.RawMessage `json:"expires_in"` // some servers quote it
	}
	if json.Unmarshal(body, &answer) != nil || answer.Token == "" {
		return "", 0, fault.Permanentf("%s answers without a token: %s", server, advice)
	}
	lifetime, err := time.ParseDuration(strings.Trim(string(answer.Seconds), `"`) + "s")
	if err != nil || lifetime > maxLifetime {
		lifetime = maxLifetime
	}
	return answer.Token, lifetime, nil
}

// isUnauthorized reports whether a status may mean that the token has expired or was revoked.
func isUnauthorized(status int) bool {
	return status == http.StatusUnauthorized || status == http.StatusForbidden || status == statusExpired
}
