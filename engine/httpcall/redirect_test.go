package httpcall

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"testing"
)

func TestRedirects(t *testing.T) {
	// The path /302/other/307/home/end redirects twice. The last response shows what has arrived.
	origins := map[string]string{}
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		segments := strings.SplitN(r.URL.Path, "/", 4)
		if code, err := strconv.Atoi(segments[1]); err == nil {
			http.Redirect(w, r, origins[segments[2]]+"/"+segments[3]+"?key=hunter2", code)
			return
		}
		if path, ok := strings.CutSuffix(r.URL.Path, "/"); ok {
			http.Redirect(w, r, path, http.StatusPermanentRedirect)
			return
		}
		if segments[1] == "page" {
			w.Header().Set("Content-Type", "text/html; charset=utf-8")
		}
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintf(w, "%s %s key=%t %s", r.Method, r.UserAgent(), strings.Contains(fmt.Sprint(r.Header), "hunter2"), body)
	})
	for _, name := range []string{"home", "other"} {
		server := httptest.NewServer(handler)
		defer server.Close()
		origins[name] = server.URL
	}
	for _, c := range []struct{ method, path, accept, want string }{
		{"GET", "/301/home/end", "", "GET crawler key=true "},
		{"GET", "/302/other/page", "", "GET crawler key=false "},
		{"GET", "/302/other/302/home/end", "", "GET crawler key=false "},
		{"GET", "/302/other/page", "*/*", "GET crawler key=false "},
		{"GET", "/302/other/page", "application/json", "final"},
		{"GET", strings.Repeat("/302/home", 10) + "/end", "", "GET crawler key=true "},
		{"GET", strings.Repeat("/302/home", 11) + "/end", "", "final"},
		{"POST", "/page", "", "POST crawler key=true data"},
		{"POST", "/301/home/end", "", "final"},
		{"POST", "/302/home/end", "", "final"},
		{"POST", "/303/home/end", "", "GET crawler key=true "},
		{"POST", "/303/home/page", "", "final"},
		{"POST", "/303/home/page", "text/html", "GET crawler key=true "},
		{"POST", "/303/other/end", "", "final"},
		{"POST", "/307/home/end", "", "POST crawler key=true data"},
		{"POST", "/307/home/page", "", "final"},
		{"POST", "/307/home/page", "text/html", "POST crawler key=true data"},
		{"POST", "/page/", "", "POST crawler key=true data"},
		{"PUT", "/308/other/end", "", "final"},
	} {
		var data io.Reader
		if c.method != http.MethodGet {
			data = strings.NewReader("data")
		}
		req, _ := http.NewRequestWithContext(t.Context(), c.method, origins["home"]+c.path+"?key=hunter2", data)
		req.Header = http.Header{"User-Agent": {"crawler"}, "Accept": {c.accept}, "X-Api-Key": {"hunter2"}, "Authorization": {"hunter2"}}
		body, err := Do(req)
		got := string(body)
		if err != nil {
			got = handling(err)
		}
		if got != c.want || strings.Contains(fmt.Sprint(err), "hunter2") {
			t.Errorf("%+v: %q, %v", c, got, err)
		}
	}
}

func TestSameOrigin(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"https://a.test", "https://A.test:443"}: true,
		{"http://a.test", "https://a.test"}:      true,
		{"https://a.test", "http://a.test"}:      false,
		{"https://a.test", "https://b.a.test"}:   false,
		{"http://a.test:81", "https://a.test"}:   false,
	} {
		from, _ := url.Parse(pair[0])
		to, _ := url.Parse(pair[1])
		if sameOrigin(from, to) != want {
			t.Errorf("%v: want %t", pair, want)
		}
	}
}
