package transfer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/pierrec/lz4/v4"

	"fletch/shuffle"
)

const (
	dialTimeout    = 5 * time.Second
	idleTimeout    = time.Minute
	idlePerWorker  = 16       // connections
	readBytes      = 64 << 10 // of a connection at once, unless a caller asks for more
	maxHeaderBytes = 16 << 10 // of an answer
	maxReasonBytes = 1 << 20  // of an answer that is not blocks
)

// Client is a shuffle.Fetcher for one job.
type Client struct {
	job       string
	access    atomic.Pointer[Access]
	transport *http.Transport
	fetched   atomic.Int64
}

var _ shuffle.Fetcher = (*Client)(nil)

// Access holds the credentials with which a client fetches the blocks of its job. The zero value is for a cluster without a secret.
type Access struct {
	Tickets []string // go with each request
	// Protect encrypts a new connection if necessary.
	Protect func(context.Context, net.Conn) (net.Conn, error)
}

// TicketHeader has the tickets of a request.
const TicketHeader = "Fletch-Ticket"

// dial connects to a worker.
func (a Access) dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	raw, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil || a.Protect == nil {
		return raw, err
	}
	conn, err := a.Protect(ctx, raw)
	if err != nil {
		return nil, errors.Join(err, raw.Close())
	}
	return conn, nil
}

// NewClient returns a Client. Close it after its last use.
func NewClient(job string, access Access) *Client {
	c := &Client{job: job}
	c.SetAccess(access)
	c.transport = &http.Transport{
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return c.access.Load().dial(ctx, network, address)
		},
		DisableCompression:     true,
		MaxIdleConnsPerHost:    idlePerWorker,
		IdleConnTimeout:        idleTimeout,
		MaxResponseHeaderBytes: maxHeaderBytes,
		ReadBufferSize:         readBytes,
	}
	return c
}

// SetAccess replaces the credentials for later requests and connections. It may be called at any time.
func (c *Client) SetAccess(access Access) { c.access.Store(&access) }

// Fetch implements shuffle.Fetcher.
func (c *Client) Fetch(ctx context.Context, worker string, q shuffle.Query) (io.ReadCloser, int64, error) {
	response, err := c.get(ctx, blocksURL(worker, c.job, q), q.Compress)
	if err != nil {
		return nil, 0, err
	}
	body, length := response.Body, response.ContentLength
	if response.Header.Get("Content-Encoding") == encoding {
		body = decompressed{lz4.NewReader(body), body}
		length, err = strconv.ParseInt(response.Header.Get(lengthHeader), 10, 64)
	}
	if response.StatusCode != http.StatusOK || length < 0 || err != nil {
		return nil, 0, responseError(response)
	}
	c.fetched.Add(length)
	return body, length, nil
}

// FetchedBytes returns the size of all that the client has fetched, without compression.
func (c *Client) FetchedBytes() int64 { return c.fetched.Load() }

// Verify implements shuffle.Fetcher.
func (c *Client) Verify(ctx context.Context, worker string, exchange, partition int, attempt string) error {
	q := shuffle.Query{Exchange: exchange, Lo: partition, Hi: partition + 1, Attempts: []string{attempt}}
	response, err := c.get(ctx, verifyURL(worker, c.job, q), false)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusNoContent {
		return responseError(response)
	}
	return response.Body.Close()
}

// WorkerHeader has the ID of the worker that answers.
const WorkerHeader = "Fletch-Worker"

// Identify connects to an address as a reader of blocks would, and returns the WorkerHeader of whatever answers.
func Identify(ctx context.Context, address string, access Access) (worker string, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, dialTimeout, fmt.Errorf("no answer within %v", dialTimeout))
	defer cancel()
	c := NewClient("", access)
	defer c.Close()
	response, err := c.get(ctx, (&url.URL{Scheme: "http", Host: address, Path: "/livez"}).String(), false)
	if err != nil {
		return "", err
	}
	return response.Header.Get(WorkerHeader), response.Body.Close()
}

// Close closes idle connections. Call it after all other calls have ended.
func (c *Client) Close() { c.transport.CloseIdleConnections() }

// get makes one request and follows no redirect.
func (c *Client) get(ctx context.Context, url string, compressed bool) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return nil, &shuffle.RefusedError{Reason: err.Error()}
	}
	if tickets := c.access.Load().Tickets; len(tickets) > 0 {
		request.Header[TicketHeader] = tickets
	}
	if compressed {
		request.Header.Set("Accept-Encoding", encoding)
	}
	return c.transport.RoundTrip(request)
}

// responseError returns the message of an unexpected response as an error, and closes the response.
func responseError(response *http.Response) error {
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxReasonBytes))
	if err != nil {
		return fmt.Errorf("it answers %s: %w", response.Status, err)
	}
	var said refusal
	if err := json.Unmarshal(body, &said); err != nil {
		// The answer is not from a Handler: a proxy or another service has this address.
		return fmt.Errorf("it answers %s: %.200q", response.Status, body)
	}
	switch {
	case len(said.Attempts) > 0:
		return &shuffle.GoneError{Attempts: said.Attempts, Reason: said.Reason}
	case response.StatusCode >= 400 && response.StatusCode < 500:
		return &shuffle.RefusedError{Reason: said.Reason}
	default:
		return fmt.Errorf("it answers %s: %s", response.Status, said.Reason)
	}
}
