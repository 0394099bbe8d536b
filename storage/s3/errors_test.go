package s3

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/object"
)

func list(t *testing.T, c *client) error {
	_, err := c.List(t.Context(), "dir/", object.Cursor{})
	return err
}

func read(t *testing.T, c *client) error {
	_, err := c.Get(t.Context(), "x", "", 0, 10)
	return err
}

func stat(t *testing.T, c *client) error {
	_, err := c.Stat(t.Context(), "x")
	return err
}

func write(t *testing.T, c *client) error {
	_, err := c.Put(t.Context(), "x", []byte("text"), object.Condition{})
	return err
}

func reserve(t *testing.T, c *client) error {
	_, err := c.Put(t.Context(), "x", []byte("text"), object.Condition{Absent: true})
	return err
}

// TestErrors sees that errors name what is missing and what to do, and repeat no secret that a store sends back.
func TestErrors(t *testing.T) {
	const echo = "you sent " + accessKey + " " + secretKey + " " + token + " 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
	tests := []struct {
		name    string
		call    func(*testing.T, *client) error
		refusal func() *http.Response
		want    []string
		class   fault.Class
		machine bool
	}{
		{"no bucket", list, func() *http.Response { return refusal(404, "NoSuchBucket", echo) }, []string{`no bucket "bucket"`, "make the bucket"}, fault.Permanent, false},
		{"list", list, func() *http.Response { return refusal(403, "AccessDenied", echo) }, []string{`lack the right s3:ListBucket on the bucket "bucket"`}, fault.User, true},
		{"read", read, func() *http.Response { return refusal(403, "AccessDenied", echo) }, []string{"s3:GetObject", "s3://bucket/x", "s3:ListBucket"}, fault.User, true},
		{"stat", stat, func() *http.Response { return refusal(403, "AccessDenied", echo) }, []string{"s3:GetObject", "the store says: AccessDenied"}, fault.User, true},
		{"write", write, func() *http.Response { return refusal(403, "AccessDenied", echo) }, []string{"s3:PutObject"}, fault.User, true},
		{"expired", read, func() *http.Response { return refusal(400, "ExpiredToken", echo) }, []string{"credentials", "have expired: log in again"}, fault.User, true},
		{"unknown key", read, func() *http.Response { return refusal(403, "InvalidAccessKeyId", echo) }, []string{"does not accept the credentials"}, fault.User, true},
		{"wrong secret", stat, func() *http.Response { return refusal(403, "SignatureDoesNotMatch", echo) }, []string{"does not accept the credentials"}, fault.User, true},
		{"region", read, func() *http.Response { return refusal(400, "AuthorizationHeaderMalformed", echo) }, []string{"not in the region us-east-1", "?region="}, fault.Permanent, false},
		{"clock", read, func() *http.Response { return refusal(403, "RequestTimeTooSkewed", echo) }, []string{"clock", "timedatectl"}, fault.User, true},
		{"console", list, func() *http.Response { return answer(200, "<html></html>", "Content-Type", "text/html") }, []string{"a web page", "check that the endpoint"}, fault.Permanent, false},
		{"other server", list, func() *http.Response { return answer(404, "no such page") }, []string{"404 Not Found", "check that the endpoint"}, fault.Permanent, false},
		{"no conditions", reserve, func() *http.Response { return refusal(501, "NotImplemented", echo) }, []string{"no conditional writes"}, fault.Permanent, false},
		{"unknown", write, func() *http.Response { return refusal(400, "Odd", echo) }, []string{"s3:PutObject failed (the store says: ", "Odd: you sent ... ... ... ..."}, fault.Retryable, false},
	}
	environment(t)
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				err := test.call(t, asked(t, nil, func(r *http.Request) (*http.Response, error) {
					a := test.refusal()
					if r.Method == http.MethodHead {
						a.Body = http.NoBody
					}
					return a, nil
				}))
				if err == nil || fault.ClassOf(err) != test.class || fault.IsOfMachine(err) != test.machine {
					t.Fatalf("class %v, of the machine %v: %v", fault.ClassOf(err), fault.IsOfMachine(err), err)
				}
				text := err.Error()
				for _, want := range test.want {
					if !strings.Contains(text, want) {
						t.Errorf("%q lacks %q", text, want)
					}
				}
				for _, secret := range []string{accessKey, secretKey, token, "0123456789abcdef"} {
					if strings.Contains(text, secret) {
						t.Errorf("%q contains %q", text, secret)
					}
				}
			})
		})
	}
}

func TestMissingCredentials(t *testing.T) {
	environment(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	c := asked(t, nil, func(*http.Request) (*http.Response, error) { return nil, errors.New("a request without credentials") })
	err := read(t, c)
	if err == nil || !strings.Contains(err.Error(), "s3://bucket/x: this machine has no credentials for S3: set AWS_ACCESS_KEY_ID") || !fault.IsOfMachine(err) {
		t.Error(err)
	}
}

// TestOldListing lists the objects of a store that answers as to the first version of the request.
func TestOldListing(t *testing.T) {
	environment(t)
	err := list(t, asked(t, nil, func(*http.Request) (*http.Response, error) {
		return answer(200, "<ListBucketResult><IsTruncated>true</IsTruncated><Contents><Key>a</Key></Contents></ListBucketResult>"), nil
	}))
	faulttest.Want(t, err, fault.Permanent, "s3://bucket/", "ListObjectsV2")
}

// TestIgnoredCondition reads from a store that answers with whatever version it has.
func TestIgnoredCondition(t *testing.T) {
	environment(t)
	for etag, want := range map[string]error{`"b2"`: object.ErrChanged, `"a1"`: nil, `A1`: nil, `W/"a1"`: nil, "": nil} {
		c := asked(t, nil, func(*http.Request) (*http.Response, error) { return answer(200, "text", "ETag", etag), nil })
		if _, err := c.Get(t.Context(), "x", "a1", 0, 4); !errors.Is(err, want) {
			t.Errorf("ETag %s: %v, want %v", etag, err, want)
		}
	}
}

// TestAnonymous reads a bucket that is open to everybody, with and without credentials on the machine.
func TestAnonymous(t *testing.T) {
	environment(t)
	for _, key := range []string{accessKey, ""} {
		t.Setenv("AWS_ACCESS_KEY_ID", key)
		c := asked(t, url.Values{"anonymous": {"true"}}, func(r *http.Request) (*http.Response, error) {
			if r.Method != http.MethodGet || r.Header.Get("Authorization") != "" {
				return refusal(403, "AccessDenied", "no"), nil
			}
			return answer(200, "text"), nil
		})
		if err := read(t, c); err != nil {
			t.Error(err)
		}
		faulttest.Want(t, write(t, c), fault.Permanent, "s3:PutObject", "leave out anonymous=true")
	}
}
