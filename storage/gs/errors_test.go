package gs

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"golang.org/x/oauth2"

	"fletch/fault"
	"fletch/internal/base/files/object"
)

// reply makes the answer to a request.
type reply func(*http.Request) (*http.Response, error)

// answers is a store that gives one answer after another. It has no socket.
type answers []reply

func (a *answers) RoundTrip(r *http.Request) (*http.Response, error) {
	next := (*a)[0]
	if len(*a) > 1 {
		*a = (*a)[1:]
	}
	if err := r.Body.Close(); err != nil {
		return nil, err
	}
	return next(r)
}

// says returns an answer. Its header is made of pairs of lines.
func says(status int, body string, header ...string) reply {
	return func(r *http.Request) (*http.Response, error) {
		answer := &http.Response{StatusCode: status, Status: http.StatusText(status), Request: r, Header: http.Header{},
			ContentLength: int64(len(body)), Body: io.NopCloser(strings.NewReader(body))}
		for i := 0; i < len(header); i += 2 {
			answer.Header.Set(header[i], header[i+1])
		}
		return answer, nil
	}
}

func fails(err error) reply {
	return func(*http.Request) (*http.Response, error) { return nil, err }
}

// cut is an answer whose body ends too early.
func cut(r *http.Request) (*http.Response, error) {
	answer, err := says(200, `{"name"`)(r)
	answer.Body = io.NopCloser(io.MultiReader(answer.Body, failing{}))
	return answer, err
}

type failing struct{}

func (failing) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }

// secretToken is one that no error may show.
var secretToken = "ya29." + strings.Repeat("x1-_", 40)

// answering returns a client with credentials whose store gives these answers.
func answering(all ...reply) *client {
	tokens := oauth2.StaticTokenSource(&oauth2.Token{AccessToken: secretToken})
	return &client{bucket: "b", endpoint: defaultEndpoint, http: &http.Client{Transport: (*answers)(&all)}, credentials: &credentials{tokens: tokens}}
}

func TestErrors(t *testing.T) {
	list := func(ctx context.Context, c *client) error { _, err := c.List(ctx, "dir/", object.Cursor{}); return err }
	get := func(ctx context.Context, c *client) error {
		r, err := c.Get(ctx, "k", "7", 0, 10)
		if err == nil {
			err = r.Close()
		}
		return err
	}
	put := func(ctx context.Context, c *client) error {
		_, err := c.Put(ctx, "k", nil, object.Condition{Absent: true})
		return err
	}
	upload := func(ctx context.Context, c *client) error {
		_, err := c.Upload(ctx, "k", "id", 0, []byte("x"))
		return err
	}
	forbidden := `{"error":{"code":403,"message":"ann@example.com has no access.","errors":[{"reason":"forbidden"}]}}`
	for name, test := range map[string]struct {
		do        func(context.Context, *client) error
		answer    reply
		want      string
		class     fault.Class
		ofMachine bool
	}{
		"list": {list, says(403, forbidden),
			"gs://b/dir/: refused (ann@example.com has no access.): this needs storage.objects.list (as in the role Storage Object Viewer) on the bucket",
			fault.Permanent, false},
		"read": {get, says(403, forbidden),
			"gs://b/k: refused (ann@example.com has no access.): this needs storage.objects.get (as in the role Storage Object Viewer) on the bucket",
			fault.Permanent, false},
		"write": {put, says(403, forbidden),
			"gs://b/k: refused (ann@example.com has no access.): this needs storage.objects.create, and storage.objects.delete to replace an object " +
				"(as in the role Storage Object User) on the bucket", fault.Permanent, false},
		"upload": {upload, says(403, "<Error><Code>AccessDenied</Code><Message>Access denied.</Message><Details>ann may not.</Details></Error>"),
			"gs://b/k: refused (Access denied. ann may not.): this needs storage.objects.create and storage.multipartUploads.create " +
				"(as in the role Storage Object User) on the bucket", fault.Permanent, false},
		"expired": {get, says(401, `{"error":{"message":"Invalid Credentials"}}`),
			"gs://b/k: the store does not accept the credentials (Invalid Credentials): " + logIn, fault.Permanent, true},
		"a secret": {get, says(400, `{"error":{"message":"Bad token `+secretToken+`"}}`),
			"gs://b/k: the store answers 400: Bad token (hidden)", fault.Permanent, false},
		"not the store": {get, says(418, "<html>"), "gs://b/k: the store answers 418: I'm a teapot", fault.Permanent, false},
		"no bucket": {upload, says(404, "<Error><Code>NoSuchBucket</Code></Error>"),
			"gs://b: there is no such bucket: check its name", fault.Permanent, false},
		"no upload":             {upload, says(404, "<Error><Code>NoSuchUpload</Code></Error>"), "gs://b/k: it does not exist", fault.Retryable, false},
		"changed":               {get, says(412, ""), "gs://b/k: it has changed", fault.Retryable, false},
		"changed, from a cache": {get, says(206, "text", "X-Goog-Generation", "6"), "gs://b/k: it has changed", fault.Retryable, false},
		"no range":              {get, says(200, "more than ten bytes"), "gs://b/k: the store sends other bytes than the range that it was asked for", fault.Retryable, false},
		"not JSON":              {list, says(200, "<html>"), "gs://b/dir/: the store's answer can't be read: invalid character '<' looking for beginning of value", fault.Retryable, false},
		"unreachable": {list, fails(&net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}),
			"gs://b/dir/: no answer from https://storage.googleapis.com: dial tcp: connection refused (tried for ", fault.Retryable, false},
		"down": {put, says(503, "<html>"), "gs://b/k: Service Unavailable (tried for ", fault.Retryable, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				err := test.do(t.Context(), answering(test.answer))
				if err == nil || !strings.HasPrefix(err.Error(), test.want) || fault.ClassOf(err) != test.class || fault.IsOfMachine(err) != test.ofMachine {
					t.Errorf("%v, %s, of the machine: %v; want %s", err, fault.ClassOf(err), fault.IsOfMachine(err), test.want)
				}
			})
		})
	}
}

func TestAnonymousIsRefused(t *testing.T) {
	c := answering(says(401, `{"error":{"message":"Anonymous caller has no access."}}`))
	c.credentials = nil
	_, err := c.Stat(t.Context(), "k")
	want := "gs://b/k: not everybody may do this (Anonymous caller has no access.): leave out anonymous=true, so that Fletch uses your credentials"
	if err == nil || err.Error() != want || fault.ClassOf(err) != fault.Permanent {
		t.Errorf("%v, want %s", err, want)
	}
}

// TestListAfter begins with the key after one that exists. The store's own offset includes it.
func TestListAfter(t *testing.T) {
	c := answering(func(r *http.Request) (*http.Response, error) {
		if query := r.URL.Query(); query.Get("startOffset") != "a" || query.Has("pageToken") {
			t.Errorf("asked for %s", r.URL)
		}
		return says(200, `{"items":[{"name":"a","size":"1","generation":"1"},{"name":"b","size":"2","generation":"2"}],"nextPageToken":"n"}`)(r)
	})
	page, err := c.List(t.Context(), "", object.Cursor{Token: "t", After: "a"})
	if err != nil || len(page.Objects) != 1 || page.Objects[0] != (object.Object{Key: "b", Size: 2, Version: "2"}) || page.Next != "n" {
		t.Errorf("%+v, %v", page, err)
	}
}

// TestRetries lets a call meet each failure that passes, and then succeed.
func TestRetries(t *testing.T) {
	limited := says(403, `{"error":{"errors":[{"reason":"rateLimitExceeded"}]}}`)
	found := says(200, `{"name":"k","size":"3","generation":"7"}`)
	synctest.Test(t, func(t *testing.T) {
		c := answering(says(408, ""), says(429, "", "Retry-After", "30"), says(500, ""), says(502, ""), limited, cut, fails(io.EOF), found)
		is, err := c.Stat(t.Context(), "k")
		if want := (object.Object{Key: "k", Size: 3, Version: "7"}); err != nil || is != want {
			t.Errorf("%+v, %v; want %+v", is, err, want)
		}
	})
}

// TestLostAnswer stores an object whose answer is lost. The next try finds it there, and must not store it again.
func TestLostAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stored := false
		store := func(r *http.Request) (*http.Response, error) {
			if r.URL.Query().Get("ifGenerationMatch") != "0" {
				t.Errorf("asked for %s", r.URL)
			}
			if stored {
				return says(412, "")(r)
			}
			stored = true
			return nil, io.ErrUnexpectedEOF
		}
		if _, err := answering(store).Put(t.Context(), "k", []byte("x"), object.Condition{Absent: true}); !errors.Is(err, object.ErrChanged) {
			t.Error(err)
		}
	})
}

func TestChecksum(t *testing.T) {
	for _, test := range []struct {
		text, sum string
		ok        bool
	}{{"0123456789", "KAwGng==", true}, {"0123456788", "KAwGng==", false}} {
		c := answering(says(206, test.text, "Content-Range", "bytes 0-9/10", "X-Goog-Hash", "md5=x,crc32c="+test.sum))
		r, err := c.Get(t.Context(), "k", "", 0, 100)
		if err != nil {
			t.Fatal(err)
		}
		if text, err := io.ReadAll(r); (err == nil) != test.ok || string(text) != test.text {
			t.Errorf("%s: %q, %v", test.text, text, err)
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}
}
