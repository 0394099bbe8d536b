package s3

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/base/auth/catalogcreds"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/object"
)

// TestVendedCredentials has an empty store that accepts only the second token of a catalog, and only for one object.
func TestVendedCredentials(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if token := r.Header.Get("X-Amz-Security-Token"); token != "sig=2" || !strings.HasSuffix(r.URL.Path, "allowed") {
			http.Error(w, "<Error><Code>ExpiredToken</Code><Message>"+token+"</Message></Error>", http.StatusBadRequest)
			return
		}
		w.WriteHeader(http.StatusNotFound)
	}))
	defer server.Close()
	t.Setenv("AWS_ACCESS_KEY_ID", "own")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "own")
	fetches := 0
	catalogcreds.Register(t.Name(), func(context.Context) ([]*catalogcreds.Credentials, error) {
		fetches++
		return []*catalogcreds.Credentials{{Prefix: "s3://bucket/table/", KeyID: "id", Secret: "secret", Token: fmt.Sprint("sig=", fetches)}}, nil
	})
	c, err := open(t.Context(), "bucket", url.Values{catalogcreds.Option: {t.Name()}, "endpoint": {server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if _, err := c.Stat(t.Context(), "table/allowed"); !errors.Is(err, object.ErrNotFound) || fetches != 2 {
			t.Fatalf("after %d fetches: %v", fetches, err)
		}
	}
	_, err = c.Stat(t.Context(), "table/denied")
	faulttest.Want(t, err, fault.User, "bucket/table/denied", "refuses the credentials that the catalog vends")
	if strings.Contains(err.Error(), "sig=") {
		t.Errorf("the error has a token: %v", err)
	}
	_, err = c.Stat(t.Context(), "elsewhere")
	faulttest.Want(t, err, fault.Permanent, "bucket/elsewhere", "vends no credentials")
}
