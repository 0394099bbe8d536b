package catalog

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"

	"fletch/fault"
	"fletch/internal/base/auth/catalogcreds"
	"fletch/internal/base/auth/mask"
	"fletch/internal/base/files/object/retry"
	"fletch/internal/base/files/object/transport"
)

const (
	maxTableBytes = 64 << 20 // of an answer with a table's metadata
	maxOtherBytes = 1 << 20

	// statusExpired is the protocol's status for an expired token.
	statusExpired = 419

	checkURL = "check that the URL is that of an Iceberg REST catalog, up to but without /v1, and that warehouse= names one of its warehouses"
)

// web is used without an http.Client, so no redirect takes a secret elsewhere.
var web = transport.New("catalog", nil)

// exchange is one try at a request: log in, get the configuration, send the request.
type exchange struct {
	*Table
	token, clientSecret string
	reused              bool // an earlier exchange has got the token
	settings            properties
	route               string // of the table
}

// do calls request with a new exchange until that has no transient error.
func (t *Table) do(ctx context.Context, request func(context.Context, *exchange) error) error {
	return retry.Do(ctx, t.base, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, retry.MaxElapsed)
		defer cancel()
		e := &exchange{Table: t}
		err := e.run(ctx, "", request)
		if e.reused && isUnauthorized(statusOf(err)) {
			return e.run(ctx, e.token, request)
		}
		return err
	})
}

func (e *exchange) run(ctx context.Context, refusedToken string, request func(context.Context, *exchange) error) (err error) {
	if err := e.logIn(ctx, refusedToken); err != nil {
		return err
	}
	if e.settings, err = e.config(ctx); err != nil {
		return err
	}
	if e.route, err = e.Table.route(e.settings); err != nil {
		return err
	}
	return request(ctx, e)
}

// load gets the table. query is appended to its route.
func (t *Table) load(ctx context.Context, query string) (r *result, _ error) {
	if err := t.do(ctx, func(ctx context.Context, e *exchange) error {
		body, err := e.call(ctx, e.route+query, nil, maxTableBytes, "check the names of the table, its namespace and the warehouse")
		if statusOf(err) == http.StatusNotFound {
			return NotFoundError{err}
		} else if err == nil {
			r, err = parseResult(body, e.settings)
		}
		return err
	}); err != nil {
		return nil, t.fail(err)
	}
	return r, nil
}

// NotFoundError says that the catalog does not have the table.
type NotFoundError struct{ error }

func (e NotFoundError) Unwrap() error { return e.error }

// statusError is the error for an answer.
type statusError struct {
	error
	status int
}

func (e statusError) Unwrap() error { return e.error }

// statusOf returns zero unless an error is that for an answer.
func statusOf(err error) int {
	e, _ := errors.AsType[statusError](err)
	return e.status
}

// config returns the catalog's defaults with its overrides.
func (e *exchange) config(ctx context.Context) (properties, error) {
	route := e.base + "/v1/config"
	if warehouse := e.options.Get("warehouse"); warehouse != "" {
		route += "?warehouse=" + escape(warehouse)
	}
	body, err := e.call(ctx, route, nil, maxOtherBytes, checkURL)
	if err != nil {
		return nil, err
	}
	var answer struct{ Defaults, Overrides properties }
	if json.Unmarshal(body, &answer) != nil || answer.Defaults == nil && answer.Overrides == nil {
		return nil, fault.Permanentf("the answer is not a catalog's configuration: %s", checkURL)
	}
	delete(answer.Defaults, "uri") // the client's own takes precedence
	return answer.Defaults.with(answer.Overrides), nil
}

// properties configure a catalog or a table. Any of them may be secret.
type properties map[string]string

func (p properties) with(overrides properties) properties {
	all := properties{}
	maps.Copy(all, p)
	maps.Copy(all, overrides)
	return all
}

// route returns the URL of the table. The prefix and the separator arrive escaped.
func (t *Table) route(config properties) (string, error) {
	base := strings.TrimRight(cmp.Or(config["uri"], t.base), "/")
	if origin(base) != origin(t.base) {
		return "", fault.Permanentf("it refers to another server, %.200q, which would get your credentials: name that one if you trust it", origin(base))
	}
	var levels []string
	for _, level := range t.levels {
		levels = append(levels, escape(level))
	}
	last := len(levels) - 1
	prefix := strings.ReplaceAll(strings.TrimLeft(config["prefix"], "/"), "|", "%7C") // a bare one makes package url drop the other escapes
	return strings.TrimRight(base+"/v1/"+prefix, "/") +
		"/namespaces/" + strings.Join(levels[:last], cmp.Or(config["namespace-separator"], "%1F")) + "/tables/" + levels[last], nil
}

// call is send for a route of the catalog, with authentication. It posts the body, if there is one.
func (e *exchange) call(ctx context.Context, route string, body []byte, maxBytes int64, advice string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, route, bytes.NewReader(body))
	if err != nil {
		return nil, fault.Permanentf("its prefix or its namespace separator can't be part of a URL: %s", checkURL)
	}
	if body != nil {
		r.Method = http.MethodPost
		r.Header.Set("Content-Type", "application/json")
	}
	if e.wantsVending() {
		r.Header.Set("X-Iceberg-Access-Delegation", "vended-credentials")
	}
	switch service := e.options.Get("sigv4"); {
	case service != "" && catalogcreds.SignV4 == nil:
		return nil, fault.Permanentf(`sigv4 needs the package for S3: add import _ "fletch/storage/s3" to the job`)
	case service != "":
		if err := catalogcreds.SignV4(r, body, service, e.options.Get("region")); err != nil {
			return nil, err
		}
	case strings.ContainsFunc(e.token, func(c rune) bool { return c <= ' ' || c > '~' }):
		return nil, fault.Permanentf("the token has spaces or special characters: set %s to the token alone, without Bearer", e.variable("TOKEN"))
	case e.token != "":
		r.Header.Set("Authorization", "Bearer "+e.token)
	}
	return e.send(r, maxBytes, advice)
}

// send sends a request once, and returns the body of the answer. advice is for refusals whose status suggests nothing better.
func (e *exchange) send(r *http.Request, maxBytes int64, advice string) ([]byte, error) {
	r.Header.Set("Accept", "application/json")
	answer, err := web.RoundTrip(r)
	if err != nil {
		return nil, transport.Connection(fmt.Errorf("no answer: check the URL, the network and the proxies: %w", err))
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return nil, statusError{e.explain(r, answer, advice), answer.StatusCode}
	}
	body, err := io.ReadAll(io.LimitReader(answer.Body, maxBytes+1))
	switch {
	case err != nil:
		return nil, transport.Connection(fmt.Errorf("read the answer: %w", err))
	case len(body) > maxTableBytes:
		return nil, fault.Permanentf("the table's metadata has more than %d MiB: expire old snapshots", maxBytes>>20)
	case int64(len(body)) > maxBytes:
		return nil, fault.Permanentf("the answer has more than %d MiB: %s", maxBytes>>20, advice)
	}
	return body, nil
}

// explain returns the error for an answer that is no success.
func (e *exchange) explain(r *http.Request, answer *http.Response, advice string) error {
	status := answer.StatusCode
	text := strings.TrimSpace(fmt.Sprint("it answers ", status, " ", http.StatusText(status)))
	if message := messageOf(answer.Body); message != "" { // it may quote the request
		_, signature, _ := strings.Cut(r.Header.Get("Authorization"), "Signature=")
		secrets := mask.New([]string{"=" + e.token, "=" + e.clientSecret, "=" + signature, "=" + r.Header.Get("X-Amz-Security-Token")})
		text += fmt.Sprintf(" (%.500q)", secrets.Text(message))
	}
	switch {
	case transport.IsTransientStatus(status):
		return retry.Transient(errors.New(text), transport.RetryAfter(answer.Header))
	case status/100 == 3:
		advice = "redirects are not followed, because requests carry credentials: name the final URL"
	case r.Method == http.MethodPost, !isUnauthorized(status):
	case e.options.Has("sigv4"): // another machine may have other credentials
		return fault.OfMachine(fault.Permanentf("%s: check the options sigv4 and region, and that this machine's AWS credentials may read the table", text))
	case e.token == "":
		advice = fmt.Sprintf("set %s or %s, and pass it to a cluster with --secret-env; for AWS, add the option sigv4", e.variable("TOKEN"), e.variable("CREDENTIAL"))
	case status == http.StatusForbidden:
		advice = "ask for the right to read the table and its data, or " + catalogcreds.OwnAdvice
	case e.clientSecret != "":
		advice = "check the options scope and oauth2_server"
	default:
		advice = "the token in " + e.variable("TOKEN") + " is wrong or has expired: get a new one"
	}
	return fault.Permanentf("%s: %s", text, advice)
}

// messageOf returns the message of an error of a catalog, of OAuth2 or of AWS, or "".
func messageOf(body io.Reader) string {
	var answer struct {
		Error       struct{ Message string }
		Description string `json:"error_description"`
		Message     string
	}
	json.NewDecoder(io.LimitReader(body, maxOtherBytes)).Decode(&answer) //nolint:errcheck // it fills the fields that fit
	return cmp.Or(answer.Error.Message, answer.Description, answer.Message)
}
