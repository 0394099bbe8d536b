// Package httpcall makes HTTP requests for the function of an engine.Call, and marks their errors so that the call is retried, paused or
// given up as the response says. It is a separate package so that other jobs do not link net/http.
package httpcall

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"fletch/engine"
	"fletch/engine/internal/operator/call"
	"fletch/internal/base/text/truncate"
)

const (
	maxBody    = 64 << 20
	maxExcerpt = 300
	// defaultPause follows a 429 that does not say how long to wait.
	defaultPause = time.Second
)

// client keeps a connection for each call in flight. The default one keeps two for each host, and so would open a new connection for almost
// every call, until the machine runs out of ports.
var client = &http.Client{CheckRedirect: checkRedirect, Transport: &http.Transport{
	Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: 30 * time.Second}).DialContext, ForceAttemptHTTP2: true,
	MaxIdleConns: 20_000, MaxIdleConnsPerHost: 20_000, IdleConnTimeout: 30 * time.Second, TLSHandshakeTimeout: 30 * time.Second,
	HTTP2: &http.HTTP2Config{SendPingTimeout: 15 * time.Second}, // otherwise all retries would use a connection that has died silently
}}

// Do sends a request, which should have the call's context, and returns the body of a successful response, of at most 64 MiB. Other responses
// give the error of Check. A broken connection is retried. A malformed URL, an unknown host and an untrusted certificate are final. Errors
// omit the URL, which may contain a key.
//
// A GET or HEAD follows up to 10 redirects. Another origin gets only standard headers that can't hold credentials, such as Accept and
// User-Agent. Other methods follow only 303, 307 and 308, within their origin. A redirect that is not followed is a final error, and so is one
// that leads to an HTML page where data is expected, which is usually a login page.
func Do(req *http.Request) ([]byte, error) {
	if scheme := req.URL.Scheme; scheme != "http" && scheme != "https" || req.URL.Host == "" {
		return nil, engine.Final(errors.New("the URL must begin with http:// or https:// and a host"))
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, classify(err)
	}
	defer resp.Body.Close()
	if err := Check(resp); err != nil {
		return nil, err
	}
	if err := checkTarget(req, resp); err != nil {
		return nil, err
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxBody+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("read the response: %w", err)
	case len(body) > maxBody:
		return nil, engine.Final(errors.New("the response has more than 64 MiB: use a client of your own, with httpcall.Check"))
	}
	return body, nil
}

// classify marks the error of a request that got no response.
func classify(err error) error {
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err
	}
	dns, isDNS := errors.AsType[*net.DNSError](err)
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted || isDNS && dns.IsNotFound || errors.Is(err, http.ErrSchemeMismatch) {
		return engine.Final(err)
	}
	return err
}

// StatusError is a response whose status is not 2xx.
type StatusError struct {
	Code int
	Body string // its beginning
}

func (e *StatusError) Error() string {
	text := strings.TrimSpace(fmt.Sprintf("HTTP %d %s", e.Code, http.StatusText(e.Code)))
	if body := strings.Join(strings.Fields(e.Body), " "); body != "" {
		text += ": " + body
	}
	return text
}

// Check returns nil for a response with a status of 2xx. Otherwise it reads the beginning of the body, which the caller still has to
// close, and returns an error that wraps a *StatusError:
//
//   - 429 pauses the calls (engine.RetryAfter). So do 403 and 503 with a header Retry-After or Retry-After-Ms, or with headers that say that a
//     rate limit is used up, such as X-RateLimit-Remaining: 0;
//   - 408, 425 and all 5xx but 501 and 505 are retried;
//   - 409 is retried if the request has an idempotency key. If the response mentions idempotency, the service is probably still working on an
//     earlier attempt, and retries use up no attempts for as long as the call's Timeout;
//   - all others are final.
func Check(resp *http.Response) error {
	code := resp.StatusCode
	if code/100 == 2 {
		return nil
	}
	body, _ := io.ReadAll(io.LimitReader(resp.Body, 16<<10)) //nolint:errcheck // the status is the error; a body read to its end frees the connection
	err := &StatusError{Code: code, Body: truncate.Prefix(string(body), maxExcerpt)}
	switch pause, asked := retryAfter(resp.Header); {
	case asked && (code == http.StatusTooManyRequests || code == http.StatusForbidden || code == http.StatusServiceUnavailable):
		return engine.RetryAfter(err, pause)
	case code == http.StatusTooManyRequests:
		return engine.RetryAfter(err, defaultPause)
	case code == http.StatusConflict && bytes.Contains(bytes.ToLower(body), []byte("idempoten")):
		return &call.InProgressError{Err: err}
	case code == http.StatusConflict && (asked || hasIdempotencyKey(resp.Request)):
		return err
	case code == http.StatusUnauthorized:
		return &call.Error{Err: err, Final: true, Unauthorized: true}
	case code == http.StatusNotFound || code == http.StatusGone || code == http.StatusUnprocessableEntity: // some services answer a bad key with 400
		return &call.Error{Err: err, Final: true, OfRequest: true}
	case code == http.StatusRequestTimeout || code == http.StatusTooEarly:
		return err
	case code/100 == 5 && code != http.StatusNotImplemented && code != http.StatusHTTPVersionNotSupported:
		return err
	}
	return engine.Final(err)
}

// hasIdempotencyKey reports whether a request, which may be nil, has a header such as Idempotency-Key or X-Idempotency-Token.
func hasIdempotencyKey(req *http.Request) bool {
	if req != nil {
		for name := range req.Header {
			if strings.Contains(strings.ToLower(name), "idempoten") {
				return true
			}
		}
	}
	return false
}
