package az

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
		if token := r.URL.RawQuery + r.Header.Get("Authorization"); token != "sig=2" || !strings.HasSuffix(r.URL.Path, "allowed") {
			http.Error(w, token, http.StatusForbidden)
			return
		}
		w.Header().Set("X-Ms-Error-Code", "BlobNotFound")
		w.WriteHeader(http.StatusNotFound)
	}))
	defer server.Close()
	t.Setenv("AZURE_STORAGE_CONNECTION_STRING", "AccountName=lake;AccountKey=b3du;BlobEndpoint="+server.URL+"/lake")
	fetches := 0
	catalogcreds.Register(t.Name(), func(context.Context) ([]*catalogcreds.Credentials, error) {
		fetches++
		return []*catalogcreds.Credentials{{Prefix: "az://bucket/table/", Token: fmt.Sprint("sig=", fetches)}}, nil
	})
	c, err := open(t.Context(), "bucket", url.Values{catalogcreds.Option: {t.Name()}, "account": {"lake"}})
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
