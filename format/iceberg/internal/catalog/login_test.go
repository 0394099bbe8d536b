package catalog

import (
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

func logins(requests []string) int {
	return strings.Count(strings.Join(requests, "\n"), "/oauth/tokens")
}

func TestTablesShareATokenWhileItLasts(t *testing.T) {
	for lifetime, want := range map[string]int{`3600`: 1, `"3600"`: 1, `null`: 1, `1e99`: 1, `0`: 4, `"0"`: 4} {
		tokens := answer(200, `{"access_token": "t", "expires_in": `+lifetime+`}`)
		address, requests := serve(t, routes{"tokens": tokens}, "ICEBERG_CREDENTIAL=a:b")
		var loads sync.WaitGroup
		for _, name := range []string{"a.a", "a.a", "a.b", "b.a"} {
			table := parsed(t, address, name)
			loads.Go(func() {
				if _, err := table.Load(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		if loads.Wait(); logins(requests()) != want {
			t.Errorf("a lifetime of %s takes %d logins, want %d", lifetime, logins(requests()), want)
		}
	}
}

func TestOtherLoginsShareNoToken(t *testing.T) {
	address, requests := serve(t, nil, "ICEBERG_CREDENTIAL=a:b", "ICEBERG_LAB_CREDENTIAL=a:c")
	for i, options := range []string{"", "?env=lab", "?scope=all"} {
		if _, err := parsed(t, address+options, "a.a").Load(t.Context()); err != nil || logins(requests()) != i+1 {
			t.Errorf("%q: %v after %q", options, err, requests())
		}
	}
}

func TestRevokedTokenIsReplacedOnce(t *testing.T) {
	for _, status := range []int{401, 403, 419} {
		var revoked atomic.Value // a prefix of tokens
		revoked.Store("none")
		address, requests := serve(t, routes{"orders": func(w http.ResponseWriter, r *http.Request) {
			if strings.HasPrefix(r.Header.Get("Authorization"), "Bearer "+revoked.Load().(string)) {
				w.WriteHeader(status)
			}
			io.WriteString(w, "{}")
		}}, "ICEBERG_CREDENTIAL=a:b")
		table := parsed(t, address, "sales.orders")
		for i, prefix := range []string{"none", "token1", "token"} {
			revoked.Store(prefix)
			if won, err := table.Commit(t.Context(), []byte("{}")); won != (i < 2) || logins(requests()) != i+1 {
				t.Errorf("%d for %s: %t, %v after %q", status, prefix, won, err, requests())
			}
		}
	}
}
