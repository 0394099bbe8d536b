package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"fletch/examples/internal/exampletest"
	"fletch/local"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// server is a site that counts its requests.
type server struct {
	*httptest.Server
	mu       sync.Mutex
	requests map[string]int
	before   func(path string) // is called for each request; may be nil
}

func serve(t *testing.T, pages map[string]string) *server {
	s := &server{requests: map[string]int{}}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		s.requests[r.URL.Path]++
		if s.before != nil {
			s.before(r.URL.Path)
		}
		s.mu.Unlock()
		text, ok := pages[r.URL.Path]
		if to, moved := strings.CutPrefix(text, "-> "); moved {
			http.Redirect(w, r, to, http.StatusFound)
		} else if ok {
			w.Header().Set("Content-Type", "text/html")
			fmt.Fprint(w, text)
		} else {
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(s.Close)
	return s
}

func (s *server) counts() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.requests)
}

func links(to ...string) string {
	return `<a href="` + strings.Join(to, `">x</a><a href="`) + `">x</a>`
}

func TestSite(t *testing.T) {
	other := serve(t, map[string]string{"/": "elsewhere"})
	s := serve(t, map[string]string{
		"/robots.txt":   "User-agent: *\nDisallow: /private\nAllow: /private/open\n",
		"/":             "<title> Home </title>" + links("a", "/a#top", "/private/plans", "/private/open", other.URL, "mailto:x@y", "/away"),
		"/a":            links("/", "b", "missing"),
		"/b":            links("too-deep"),
		"/away":         "-> " + other.URL + "/",
		"/private/open": "",
	})
	got := exampletest.Run(t, Job, local.Config{}, "--start", s.URL, "--depth", "2", "--rate", "1000", "--saved", t.TempDir()).Text("out")
	want := `{"url":"SITE/","depth":0,"status":200,"title":"Home","links":LINKS}
{"url":"SITE/a","depth":1,"status":200,"links":["SITE/","SITE/b","SITE/missing"]}
{"url":"SITE/away","depth":1,"status":302,"links":["OTHER/"]}
{"url":"SITE/b","depth":2,"status":200,"links":["SITE/too-deep"]}
{"url":"SITE/missing","depth":2,"status":404}
{"url":"SITE/private/open","depth":1,"status":200}
{"url":"SITE/private/plans","depth":1,"error":"robots.txt forbids it"}
`
	own := `"SITE/a","SITE/away","SITE/private/open","SITE/private/plans"`
	all := `["OTHER/",` + own + "]"
	if s.URL+"/" < other.URL+"/" {
		all = "[" + own + `,"OTHER/"]`
	}
	if got = strings.NewReplacer(s.URL+"/", "SITE/", other.URL+"/", "OTHER/").Replace(got); got != strings.Replace(want, "LINKS", all, 1) {
		t.Errorf("got\n%s", got)
	}
	once := map[string]int{"/robots.txt": 1, "/": 1, "/a": 1, "/b": 1, "/away": 1, "/missing": 1, "/private/open": 1}
	if !maps.Equal(s.counts(), once) || len(other.counts()) > 0 {
		t.Errorf("the site got %v, and the other one %v", s.counts(), other.counts())
	}
}

// TestContinues ends a job in the middle of a chain of pages. The next one fetches only the page that was under way again.
func TestContinues(t *testing.T) {
	pages := map[string]string{}
	for i := range 8 {
		pages[fmt.Sprint("/", i)] = links(fmt.Sprint(i + 1))
	}
	s, crash := serve(t, pages), errors.New("crash")
	ctx, cancel := context.WithCancelCause(t.Context())
	s.before = func(path string) {
		if path == "/4" {
			cancel(crash)
		}
	}
	args := []string{"--start", s.URL + "/0", "--depth", "20", "--rate", "1000", "--saved", t.TempDir()}
	job, err := Job(append(args, "--output", filepath.Join(t.TempDir(), "out")))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := local.Run(ctx, job, local.Config{}); !errors.Is(err, crash) {
		t.Fatal(err)
	}
	if got := exampletest.Run(t, Job, local.Config{}, args...).Text("out"); strings.Count(got, "\n") != 9 {
		t.Errorf("got\n%s", got)
	}
	for path, n := range s.counts() {
		if n > 1 && path != "/4" {
			t.Errorf("%s was fetched %d times", path, n)
		}
	}
}

func TestRobots(t *testing.T) {
	const text = "User-agent: *\nDisallow: /\n\nUser-agent: other\nuser-agent: Fletch-Crawl # us\nDisallow: /*.pdf$\nDisallow: /a\nAllow: /a/*/open\nDisallow:\n"
	s := site{Rules: parseRobots(text)}
	for path, want := range map[string]bool{"/": true, "/x.pdf": false, "/x.pdf?v=1": true, "/ab": false, "/a/1/open/x": true, "/a/open": false} {
		if s.allows(path) != want {
			t.Errorf("%s: want %t", path, want)
		}
	}
	if s := (site{Rules: parseRobots("User-agent: *\nDisallow: /\n")}); s.allows("/x") {
		t.Error("the rules for all crawlers are ignored")
	}
}

func FuzzRobots(f *testing.F) {
	f.Add("User-agent: *\nDisallow: /*a*$\n", "/ba")
	f.Fuzz(func(t *testing.T, text, path string) {
		s := site{Rules: parseRobots(text)}
		if !s.allows(path) && !strings.Contains(strings.ToLower(text), "disallow") {
			t.Errorf("%q forbids %q", text, path)
		}
	})
}

func TestStrayArgument(t *testing.T) {
	if _, err := Job([]string{"foo"}); err == nil || !strings.Contains(err.Error(), `unexpected argument "foo"`) {
		t.Error(err)
	}
}
