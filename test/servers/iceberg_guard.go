package servers

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

// What a Guard accepts. The store accepts neither secret.
const (
	CatalogToken = "Tk4mQ9zXw2Lp7Rv8"
	// CatalogClient and CatalogSecret are a client of OAuth2, and also an access key for the service glue in eu-west-1.
	CatalogClient = s3KeyID
	CatalogSecret = "Sc6hN3bYd5Jf1Gu0"
)

// Guard starts a proxy for the catalog, and returns its URL. It demands a token or a signature, issues tokens, and vends the store's credentials.
// The first that it vends are wrong, as if they had been revoked.
func (c *Catalog) Guard(t testing.TB) string {
	t.Helper()
	var vended atomic.Bool
	proxy := httputil.NewSingleHostReverseProxy(c.URL)
	proxy.ModifyResponse = func(answer *http.Response) error {
		r := answer.Request
		if answer.StatusCode != http.StatusOK || !strings.Contains(r.URL.Path, "/tables/") || r.Header.Get("X-Iceberg-Access-Delegation") != "vended-credentials" {
			return nil
		}
		if !vended.Swap(true) {
			return c.vend(answer, "revoked")
		}
		return c.vend(answer, S3Secret)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/v1/oauth/tokens" && r.PostFormValue("client_id") == CatalogClient && r.PostFormValue("client_secret") == CatalogSecret:
			fmt.Fprintf(w, `{"access_token": %q, "token_type": "bearer", "expires_in": 3600}`, CatalogToken)
		case r.Header.Get("Authorization") == "Bearer "+CatalogToken || isSigned(r):
			proxy.ServeHTTP(w, r)
		default:
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// vend adds the store and credentials to an answer with a table.
func (c *Catalog) vend(answer *http.Response, secret string) error {
	var table map[string]json.RawMessage
	if err := errors.Join(json.NewDecoder(answer.Body).Decode(&table), answer.Body.Close()); err != nil {
		return err
	}
	table["config"] = fmt.Appendf(nil, `{"s3.endpoint": %q, "client.region": "us-east-1"}`, c.Store.Endpoint)
	table["storage-credentials"] = fmt.Appendf(nil, `[{"prefix": "s3://%s/", "config": {"s3.access-key-id": %q, "s3.secret-access-key": %q}}]`,
		c.Store.Bucket, s3KeyID, secret)
	body, err := json.Marshal(table)
	answer.Body = io.NopCloser(bytes.NewReader(body))
	answer.Header.Del("Content-Length")
	return err
}

// isSigned signs a request again as it has arrived, and compares the signatures.
func isSigned(r *http.Request) bool {
	at, err := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date"))
	if err != nil {
		return false
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return false
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	_, names, _ := strings.Cut(r.Header.Get("Authorization"), "SignedHeaders=")
	names, _, _ = strings.Cut(names, ",")
	again := r.Clone(r.Context())
	again.Header = http.Header{}
	for name := range strings.SplitSeq(names, ";") {
		if name != "host" {
			again.Header.Set(name, r.Header.Get(name))
		}
	}
	key := aws.Credentials{AccessKeyID: CatalogClient, SecretAccessKey: CatalogSecret}
	err = v4.NewSigner().SignHTTP(r.Context(), key, again, fmt.Sprintf("%x", sha256.Sum256(body)), "glue", "eu-west-1", at)
	return err == nil && again.Header.Get("Authorization") == r.Header.Get("Authorization")
}
