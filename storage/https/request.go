package https

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/retry"
	"fletch/internal/base/files/object/transport"
)

// web sends the requests of this package.
var web = &http.Client{Transport: transport.New("https", nil), CheckRedirect: follow}

// maxRedirects is how many redirects are followed.
const maxRedirects = 5

func follow(next *http.Request, earlier []*http.Request) error {
	if len(earlier) > maxRedirects {
		return fault.Permanentf("the server redirects more than %d times", maxRedirects)
	}
	if earlier[len(earlier)-1].URL.Scheme == "https" && next.URL.Scheme != "https" {
		return fault.Permanentf("the server redirects from https to http, where anyone on the way could change the file: name the address to which it redirects, "+
			"if you trust the way there: http://%s%s", next.URL.Host, next.URL.Path)
	}
	return nil
}

// send sends a request for a file and returns the answer if its status is one of these. It does not try again. Its errors have no URL, because
// that to which a server redirects may contain a signature.
func send(ctx context.Context, name string, header http.Header, statuses ...int) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, name, nil)
	if err != nil {
		return nil, err
	}
	request.Header = header
	header.Set("Accept-Encoding", "identity") // sizes and ranges are those of the file
	header.Set("User-Agent", "Fletch")
	answer, err := web.Do(request)
	if err != nil {
		return nil, unreachable(request.URL.Host, err)
	}
	if slices.Contains(statuses, answer.StatusCode) {
		return answer, nil
	}
	answer.Body.Close() //nolint:errcheck // nothing was read
	return nil, refused(answer)
}

// serverOf returns the scheme and the host of a URL.
func serverOf(name string) string {
	u, err := url.Parse(name)
	if err != nil {
		return "" // send reports it
	}
	return u.Scheme + "://" + u.Host
}

// unreachable explains why there was no answer.
func unreachable(host string, err error) error {
	if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err
	}
	if fault.ClassOf(err) != fault.Retryable {
		return err
	}
	if dns, ok := errors.AsType[*net.DNSError](err); ok && dns.IsNotFound {
		return fault.OfMachine(fault.WithClass(fault.User, fmt.Errorf("this machine knows no host %s: check the name", dns.Name)))
	}
	return transport.Connection(fmt.Errorf("can't reach %s: %w", host, err))
}

// refused explains the answer to a request that has failed.
func refused(answer *http.Response) error {
	err := fmt.Errorf("the server answers %s", answer.Status)
	switch status := answer.StatusCode; {
	case transport.IsTransientStatus(status):
		return retry.Transient(err, transport.RetryAfter(answer.Header))
	case status == http.StatusPreconditionFailed, status == http.StatusRequestedRangeNotSatisfiable:
		return object.ErrChanged
	case status == http.StatusUnauthorized, status == http.StatusForbidden, status == http.StatusProxyAuthRequired:
		err = fmt.Errorf("%w: Fletch sends no credentials to web servers: download the file first, or copy it to an object store", err)
	}
	return fault.WithClass(fault.Permanent, err)
}

// find returns the version of a file. It asks for the first byte, because not all servers answer to HEAD as they do to GET.
func find(ctx context.Context, name string) (v version, err error) {
	err = retry.Do(ctx, serverOf(name), func(ctx context.Context) error {
		answer, err := send(ctx, name, http.Header{"Range": {"bytes=0-0"}}, http.StatusOK, http.StatusPartialContent, http.StatusRequestedRangeNotSatisfiable)
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		v = versionOf(answer.Header, answer.StatusCode == http.StatusOK, transport.FileSize(answer))
		if v.size < 0 {
			return fault.Permanentf("the server does not say how large the file is, so it can't be split into tasks: download it first, as with curl -o")
		}
		return nil
	})
	return v, err
}

// get returns the bytes of a file from an offset on, and at least the next length ones. It does not try again, and the reader may end too early.
func get(ctx context.Context, name string, v version, offset, length int64) (io.ReadCloser, error) {
	header := http.Header{}
	if !v.whole {
		header.Set("Range", fmt.Sprintf("bytes=%d-%d", offset, offset+length-1))
	}
	v.ask(header)
	answer, err := send(ctx, name, header, http.StatusOK, http.StatusPartialContent)
	if err != nil {
		return nil, err
	}
	begin := fmt.Sprintf("bytes %d-", offset)
	switch {
	case !v.matches(answer.Header, transport.FileSize(answer)):
		return nil, errors.Join(object.ErrChanged, answer.Body.Close())
	case answer.StatusCode == http.StatusOK: // some servers send the whole file, for example until their cache has it
		if _, err := io.CopyN(io.Discard, answer.Body, offset); err != nil {
			return nil, errors.Join(cut(err), answer.Body.Close())
		}
	case !strings.HasPrefix(answer.Header.Get("Content-Range"), begin):
		return nil, errors.Join(fault.Permanentf("the server sends another part of the file than it is asked for"), answer.Body.Close())
	}
	return answer.Body, nil
}

// cut marks the error of an answer that ended too early.
func cut(err error) error {
	if err == nil {
		return nil
	}
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return transport.Connection(fmt.Errorf("the server's answer was cut off: %w", err))
}
