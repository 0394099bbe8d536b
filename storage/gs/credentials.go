package gs

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"sync"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google"

	"fletch/fault"
	"fletch/internal/base/files/object/retry"
	"fletch/internal/base/files/object/transport"
)

const (
	// scope is what the tokens are good for.
	scope = "https://www.googleapis.com/auth/devstorage.read_write"
	logIn = "log in again with gcloud auth application-default login, or renew the key, and check the clock of this machine"
)

// credentials are those of this process. They are looked up when the first request needs them, and again after they were refused: a user may
// have logged in since then.
type credentials struct {
	mu        sync.Mutex
	tokens    oauth2.TokenSource
	project   string // which pays for requests, if the credentials name one
	transient bool   // whether the last token request failed transiently
}

// sign adds a token to a request.
func (c *credentials) sign(r *http.Request) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.tokens == nil {
		if err := c.find(); err != nil {
			return fault.OfMachine(err)
		}
	}
	c.transient = false
	token, err := c.tokens.Token()
	if err != nil {
		if !c.transient {
			c.tokens = nil
		}
		return c.explain(err)
	}
	token.SetAuthHeader(r)
	if c.project != "" {
		r.Header.Set(projectHeader, c.project)
	}
	return nil
}

// forget makes the next request look for credentials again.
func (c *credentials) forget() {
	c.mu.Lock()
	c.tokens = nil
	c.mu.Unlock()
}

// explain returns the error of a request for a token. Its text may come from anywhere, so that secrets are taken out and nothing is wrapped.
func (c *credentials) explain(err error) error {
	text := errors.New(redact(err.Error()))
	if c.transient {
		return retry.Transient(fmt.Errorf("get a token: %w", text), 0)
	}
	if _, ok := errors.AsType[*noAccount](err); ok {
		return fault.OfMachine(err)
	}
	return fault.OfMachine(fault.Permanentf("the credentials are refused (%w): %s", text, logIn))
}

// find looks for credentials where Google's own tools do.
func (c *credentials) find() error {
	path := os.Getenv("GOOGLE_APPLICATION_CREDENTIALS")
	named := path != ""
	if !named {
		path = loginFile()
	}
	text, err := os.ReadFile(path)
	switch {
	case err == nil:
		return c.read(path, text)
	case named:
		return fault.Permanentf("read the file that GOOGLE_APPLICATION_CREDENTIALS names: %w", err)
	case !errors.Is(err, fs.ErrNotExist):
		return fault.Permanentf("read the credentials of gcloud: %w", err)
	}
	c.tokens = oauth2.ReuseTokenSource(nil, &metadataSource{credentials: c})
	c.project = os.Getenv("GOOGLE_CLOUD_QUOTA_PROJECT")
	return nil
}

// loginFile is what gcloud auth application-default login writes.
func loginFile() string {
	dir := cmp.Or(os.Getenv("CLOUDSDK_CONFIG"), filepath.Join(os.Getenv("HOME"), ".config", "gcloud"))
	return filepath.Join(dir, "application_default_credentials.json")
}

// read takes the credentials from a file. The file belongs to whoever runs this process, so the addresses in it may be trusted.
func (c *credentials) read(path string, text []byte) error {
	var file struct {
		Type    google.CredentialsType
		Project string `json:"quota_project_id"`
	}
	if json.Unmarshal(text, &file) != nil {
		return fault.Permanentf("%s: this is not a file with credentials: it has to be JSON, as gcloud writes it", path)
	}
	// Tokens are fetched for as long as the process runs, whatever becomes of the request that was the first.
	ctx := context.WithValue(context.Background(), oauth2.HTTPClient, &http.Client{Transport: c, Timeout: tryTimeout})
	found, err := google.CredentialsFromJSONWithTypeAndParams(ctx, text, file.Type, google.CredentialsParams{Scopes: []string{scope}})
	if err != nil {
		return fault.Permanentf("%s: %w", path, errors.New(redact(err.Error())))
	}
	c.tokens = found.TokenSource
	c.project = cmp.Or(os.Getenv("GOOGLE_CLOUD_QUOTA_PROJECT"), file.Project)
	return nil
}

// RoundTrip sends a request for a token. It records whether a failure is transient, because the token source's errors don't show that.
func (c *credentials) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := http.DefaultTransport.RoundTrip(r)
	c.transient = err != nil || transport.IsTransientStatus(answer.StatusCode)
	return answer, err
}
