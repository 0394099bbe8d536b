package dashboard

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

// TestNames checks that the modules can share a scope.
func TestNames(t *testing.T) {
	seen := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^(?:const|let|class|function|async function) (\w+)`).FindAllStringSubmatch(script(), -1) {
		if seen[m[1]] {
			t.Errorf("two modules declare %s", m[1])
		}
		seen[m[1]] = true
	}
}

// TestPolicy sees that each file of the page forbids other hosts, scripts within the page, and frames around it.
func TestPolicy(t *testing.T) {
	for _, path := range []string{"/", "/style.css", "/page.js"} {
		answer := httptest.NewRecorder()
		Page().ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, http.NoBody))
		got := answer.Header().Get("Content-Security-Policy")
		for _, want := range []string{"default-src 'none';", "script-src 'self';", "connect-src 'self';", "frame-ancestors 'none'"} {
			if answer.Code != http.StatusOK || !strings.Contains(got, want) {
				t.Errorf("%s: %d, and the policy %q lacks %q", path, answer.Code, got, want)
			}
		}
	}
}
