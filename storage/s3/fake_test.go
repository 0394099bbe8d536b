package s3

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"
)

const (
	accessKey = "AKIDOFTHETESTS"
	secretKey = "secret-of-the-tests"
	token     = "token-of-the-tests"
)

// environment sets static credentials, and keeps the test from finding others.
func environment(t *testing.T) {
	t.Helper()
	for name, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": accessKey, "AWS_SECRET_ACCESS_KEY": secretKey, "AWS_SESSION_TOKEN": token, "AWS_REGION": "", "AWS_DEFAULT_REGION": "",
		"AWS_PROFILE": "", "AWS_ENDPOINT_URL": "", "AWS_ENDPOINT_URL_S3": "", "AWS_CA_BUNDLE": "", "AWS_WEB_IDENTITY_TOKEN_FILE": "",
		"AWS_REQUEST_CHECKSUM_CALCULATION": "", "AWS_CONTAINER_CREDENTIALS_FULL_URI": "", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "",
		"AWS_EC2_METADATA_DISABLED": "true", "AWS_CONFIG_FILE": "/dev/null", "AWS_SHARED_CREDENTIALS_FILE": "/dev/null",
	} {
		t.Setenv(name, value)
	}
}

// answering is a store that lives in the test. It talks to no network.
type answering func(*http.Request) (*http.Response, error)

func (a answering) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body != nil {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			return nil, err
		}
	}
	return a(r)
}

// asked returns a client whose requests go to a function. The environment must be set.
func asked(t *testing.T, options url.Values, answer answering) *client {
	t.Helper()
	c, err := open(t.Context(), "bucket", options)
	if err != nil {
		t.Fatal(err)
	}
	c.http = answer
	return c
}

// answer returns an answer whose headers are pairs of names and values.
func answer(status int, body string, headers ...string) *http.Response {
	r := &http.Response{
		StatusCode: status, Header: http.Header{"Date": {time.Now().UTC().Format(http.TimeFormat)}},
		Body: io.NopCloser(strings.NewReader(body)), ContentLength: int64(len(body)),
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	return r
}

// refusal returns an answer with an error.
func refusal(status int, code, message string, headers ...string) *http.Response {
	return answer(status, fmt.Sprintf("<Error><Code>%s</Code><Message>%s</Message></Error>", code, message), headers...)
}
