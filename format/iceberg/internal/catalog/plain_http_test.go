package catalog

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	"fletch/internal/base/auth/catalogcreds"
)

// anyHost answers for all hosts without a network, and records the requests.
type anyHost struct {
	bodies map[string]string // by the last element of the path
	urls   []string
}

func (h *anyHost) RoundTrip(r *http.Request) (*http.Response, error) {
	h.urls = append(h.urls, r.URL.String())
	w := httptest.NewRecorder()
	if body := h.bodies[path.Base(r.URL.Path)]; strings.HasPrefix(body, "http") {
		http.Redirect(w, r, body, http.StatusTemporaryRedirect)
	} else {
		w.WriteString(cmp.Or(body, `{"defaults": {}, "access_token": "t", `+inS3+"}"))
	}
	return w.Result(), nil
}

// loadFrom loads a table from anyHost, and returns the URLs of the requests.
func loadFrom(t *testing.T, address, variable string, bodies map[string]string) (string, error) {
	host, network := &anyHost{bodies: bodies}, web
	web = host
	catalogcreds.SignV4 = func(*http.Request, []byte, string, string) error { return nil }
	defer func() {
		web, catalogcreds.SignV4 = network, nil
		sessions.Clear()
	}()
	t.Setenv("ICEBERG_TOKEN", "")
	t.Setenv("ICEBERG_CREDENTIAL", "")
	if variable != "" {
		t.Setenv(variable, secret)
	}
	_, err := parsed(t, address, "sales.orders").Load(t.Context())
	return strings.Join(host.urls, " "), err
}

func TestCredentialsNeedEncryption(t *testing.T) {
	const token, credential = "ICEBERG_TOKEN", "ICEBERG_CREDENTIAL"
	for _, c := range []struct {
		address, variable string
		refused           bool
	}{
		{"http://c.test?", token, true},
		{"HTTP://c.test?", token, true},
		{"http://c.test?", credential, true},
		{"http://c.test?sigv4=glue", "", true},
		{"http://c.test?oauth2_server=https://login.test", credential, true},
		{"https://c.test?oauth2_server=http://login.test", credential, true},
		{"http://localhost?oauth2_server=http://login.test", credential, true},
		{"http://127.0.0.1.test?", token, true},
		{"http://192.0.2.1:8181?", token, true},
		{"http://c.test", "", false},
		{"https://c.test", credential, false},
		{"https://c.test?oauth2_server=http://login.test", token, false},
		{"http://localhost:8181", credential, false},
		{"http://127.0.0.2", token, false},
		{"http://[::1]:8181", token, false},
	} {
		t.Run(c.address, func(t *testing.T) {
			requests, err := loadFrom(t, c.address, c.variable, nil)
			if c.refused {
				if wantRefusal(t, err, "allow_http=true"); requests != "" {
					t.Errorf("it has requested %s", requests)
				}
				_, err = loadFrom(t, c.address+"&allow_http=true", c.variable, nil)
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
}

func TestCatalogCannotChoosePlainHTTP(t *testing.T) {
	for _, c := range []struct{ route, body, want string }{
		{"tokens", "http://c.test/tokens", "redirects are not followed"},
		{"orders", "http://c.test/orders", "redirects are not followed"},
		{"config", `{"overrides": {"uri": "http://c.test:443"}}`, "another server"},
		{"orders", `{"config": {"s3.endpoint": "http://store.test", ` + keys + "}, " + inS3 + "}", "allow_http=true"},
	} {
		requests, err := loadFrom(t, "https://c.test", "ICEBERG_CREDENTIAL", map[string]string{c.route: c.body})
		if wantRefusal(t, err, c.want); strings.Contains(requests, "http://") {
			t.Errorf("it has requested %s", requests)
		}
	}
}
