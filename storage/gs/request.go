package gs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"fletch/internal/base/auth/catalogcreds"
	"fletch/internal/base/files/object/retry"
	"fletch/internal/base/files/object/transport"
)

const (
	// maxAnswer is how large an answer may be that is read as a whole. The largest is a page of 1,000 names of 1,024 bytes.
	maxAnswer = 16 << 20
	// tryTimeout is how long a try may take, in addition to what the bytes that it sends need.
	tryTimeout = time.Minute
	// minBytesPerSecond is the lowest expected speed of an upload.
	minBytesPerSecond = 64 << 10
)

// projectHeader names the project that pays for a request.
const projectHeader = "X-Goog-User-Project"

// request is a request about a key, or about all keys with a prefix.
type request struct {
	method string
	path   string // below the endpoint, escaped
	query  url.Values
	header map[string]string
	body   []byte

	key    string // for messages
	right  string // the permissions that it needs
	absent error  // what the status 404 means; nil: there is no such bucket
}

// escape returns a name as a single element of a path.
func escape(name string) string { return strings.ReplaceAll(url.QueryEscape(name), "+", "%20") }

// call sends a request, retries transient failures, and returns the whole response.
func (c *client) call(ctx context.Context, r request) (body []byte, header http.Header, err error) {
	timeout := tryTimeout
	if retry.IsSlow(ctx) {
		timeout = retry.SlowTimeout
	}
	err = retry.Do(ctx, "gs://"+c.bucket, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, timeout+time.Duration(len(r.body)/minBytesPerSecond)*time.Second)
		defer cancel()
		answer, err := c.send(ctx, r)
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		header = answer.Header
		body, err = io.ReadAll(io.LimitReader(answer.Body, maxAnswer+1))
		if err != nil {
			return transport.Connection(err)
		}
		if len(body) > maxAnswer {
			return fmt.Errorf("the answer has more than %d bytes", maxAnswer)
		}
		return nil
	})
	return body, header, c.explain(r, err)
}

// get is call for an answer that is decoded: by json.Unmarshal in the JSON API, and by xml.Unmarshal in the XML API.
func (c *client) get(ctx context.Context, r request, unmarshal func([]byte, any) error, into any) error {
	body, _, err := c.call(ctx, r)
	if err != nil {
		return err
	}
	if err := unmarshal(body, into); err != nil {
		return fmt.Errorf("gs://%s/%s: the store's answer can't be read: %w", c.bucket, r.key, err)
	}
	return nil
}

// send is sendOnce, but renews a catalog's credentials if the store refuses them.
func (c *client) send(ctx context.Context, r request) (answer *http.Response, err error) {
	err = catalogcreds.Use(ctx, c.vendedKey, "gs://"+c.bucket+"/"+r.key, func(ctx context.Context) error {
		answer, err = c.sendOnce(ctx, r) //nolint:bodyclose // the caller closes it
		return err
	}, isRefusal)
	return answer, err
}

// sendOnce sends a request. An error response becomes an apiError.
func (c *client) sendOnce(ctx context.Context, r request) (*http.Response, error) {
	address, query := c.endpoint+r.path, url.Values{}
	maps.Copy(query, r.query)
	if c.billingProject != "" { // the JSON API documents the parameter, and the XML API the header
		query.Set("userProject", c.billingProject)
	}
	if len(query) > 0 {
		address += "?" + query.Encode()
	}
	h, err := http.NewRequestWithContext(ctx, r.method, address, bytes.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	for name, value := range r.header {
		h.Header.Set(name, value)
	}
	if c.vendedKey != "" {
		h.Header.Set("Authorization", "Bearer "+catalogcreds.In(ctx).Token)
	} else if c.credentials != nil {
		if err := c.credentials.sign(h); err != nil {
			return nil, err
		}
	}
	if c.billingProject != "" { // it replaces the project of the credentials
		h.Header.Set(projectHeader, c.billingProject)
	}
	answer, err := c.http.Do(h)
	if err != nil {
		return nil, transport.Connection(c.noAnswer(err))
	}
	if answer.StatusCode/100 == 2 {
		return answer, nil
	}
	defer answer.Body.Close()
	refused := readAPIError(answer)
	if refused.isTransient() {
		return nil, retry.Transient(refused, transport.RetryAfter(answer.Header))
	}
	if refused.status == http.StatusUnauthorized && c.credentials != nil {
		c.credentials.forget()
	}
	return nil, refused
}

// noAnswer says where there was no answer, without the whole request.
func (c *client) noAnswer(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		err = e.Err
	}
	where := c.endpoint
	if where != defaultEndpoint {
		where += ", where STORAGE_EMULATOR_HOST says that the store is"
	}
	return fmt.Errorf("no answer from %s: %w", where, err)
}
