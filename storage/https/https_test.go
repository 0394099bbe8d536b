package https

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"fletch/fault"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/test/seed"
)

func TestMain(m *testing.M) {
	web.Transport = here{web.Transport}
	goleak.VerifyTestMain(m)
}

// here keeps requests on this machine, whatever a test or what it tests does wrong.
type here struct{ http.RoundTripper }

func (h here) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Hostname() != "127.0.0.1" {
		return nil, fmt.Errorf("a test sends a request to %s", r.URL.Host)
	}
	return h.RoundTripper.RoundTrip(r)
}

func (h here) CloseIdleConnections() {
	web := http.Client{Transport: h.RoundTripper}
	web.CloseIdleConnections()
}

// site is a web server with one file.
type site struct {
	mu      sync.Mutex
	content []byte
	etag    string
	written time.Time
	change  func(http.ResponseWriter, *http.Request) bool // it may answer the request itself, or change it; nil: no

	requests atomic.Int32
}

func (s *site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.requests.Add(1)
	if s.change != nil && s.change(w, r) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.etag != "" {
		w.Header().Set("ETag", s.etag)
	}
	http.ServeContent(w, r, "", s.written, bytes.NewReader(s.content))
}

func (s *site) start(t *testing.T) string {
	t.Helper()
	server := httptest.NewServer(s)
	t.Cleanup(func() {
		web.CloseIdleConnections()
		server.Close()
	})
	return server.URL + "/data.csv"
}

// text returns bytes that differ wherever a reader may mix places up.
func text(n int) []byte {
	b := make([]byte, 0, n+8)
	for len(b) < n {
		b = fmt.Appendf(b, "%07d\n", len(b))
	}
	return b[:n]
}

func find1(t *testing.T, name string) provider.Object {
	t.Helper()
	found, _, err := servers{}.Find(t.Context(), name, nil)
	if err != nil {
		t.Fatal(err)
	}
	return found[0]
}

func open(t *testing.T, o provider.Object) provider.File {
	t.Helper()
	f, err := servers{}.OpenRange(t.Context(), plan.FileRange{Path: o.Name, Length: o.Size, Size: o.Size, Stamp: o.Version})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	})
	return f
}

var written = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// withoutRanges makes a server send the whole file, like that of Python.
func withoutRanges(_ http.ResponseWriter, r *http.Request) bool {
	r.Header.Del("Range")
	return false
}

// TestRead reads parts of a file in any order, several at once.
func TestRead(t *testing.T) {
	content := text(300_000)
	for name, c := range map[string]struct {
		site  *site
		whole bool
	}{
		"ETag":                          {&site{etag: `"a+b"`, written: written}, false},
		"weak ETag":                     {&site{etag: `W/"1"`}, false},
		"time":                          {&site{written: written}, false},
		"nothing of the version":        {&site{}, true},
		"no ranges":                     {&site{etag: `"1"`, change: withoutRanges}, true},
		"an ETag that breaks the rules": {&site{etag: `a b`}, false},
		"empty":                         {&site{etag: `"1"`}, true},
		"the whole file instead of the second part": {&site{etag: `"1"`, change: func(w http.ResponseWriter, r *http.Request) bool {
			return r.Header.Get("Range") != "bytes=0-0" && withoutRanges(w, r)
		}}, false},
		"answers that are cut, and failures that pass": {&site{etag: `"1"`, change: cutting()}, false},
		"the whole file, cut":                          {&site{etag: `"1"`, change: cuttingOnce()}, true},
	} {
		t.Run(name, func(t *testing.T) {
			content := content
			if name == "empty" {
				content = nil
			}
			c.site.content = content
			o := find1(t, c.site.start(t))
			if o.Size != int64(len(content)) || o.Whole != c.whole || c.site.requests.Load() > 1 && c.site.change == nil {
				t.Fatalf("found %+v with %d requests, want %d bytes, whole %v", o, c.site.requests.Load(), len(content), c.whole)
			}
			f := open(t, o)
			base := seed.Get(t)
			var readers sync.WaitGroup
			for i := range 4 {
				readers.Go(func() {
					random := rand.New(rand.NewPCG(base, uint64(i)))
					for range 3 {
						at := random.Int64N(int64(len(content)) + 1)
						p := make([]byte, random.IntN(100_000)+1)
						n, err := f.ReadAt(p, at)
						want := content[at:min(at+int64(len(p)), int64(len(content)))]
						if !bytes.Equal(p[:n], want) || (n < len(p)) != errors.Is(err, io.EOF) || n == len(p) && err != nil {
							t.Errorf("read %d of %d bytes at %d: %v", n, len(p), at, err)
						}
					}
				})
			}
			readers.Wait()
		})
	}
}

// cutting answers each third request with 503, and cuts each third answer in half.
func cutting() func(http.ResponseWriter, *http.Request) bool {
	var n atomic.Int32
	return func(w http.ResponseWriter, r *http.Request) bool {
		switch n.Add(1) % 3 {
		case 0:
			http.Error(w, "busy", http.StatusServiceUnavailable)
			return true
		case 1:
			if r.Header.Get("Range") == "bytes=0-0" {
				return false
			}
			whole := httptest.NewRecorder()
			(&site{content: text(300_000), etag: `"1"`}).ServeHTTP(whole, r)
			maps.Copy(w.Header(), whole.Header())
			w.WriteHeader(whole.Code)
			w.Write(whole.Body.Bytes()[:whole.Body.Len()/2])
			panic(http.ErrAbortHandler)
		}
		return false
	}
}

// cuttingOnce sends the whole file, but at first only half of it.
func cuttingOnce() func(http.ResponseWriter, *http.Request) bool {
	var cut atomic.Bool
	return func(w http.ResponseWriter, r *http.Request) bool {
		if r.Header.Get("Range") != "" || cut.Swap(true) {
			return withoutRanges(w, r)
		}
		w.Header().Set("ETag", `"1"`)
		w.Header().Set("Content-Length", "300000")
		w.Write(text(150_000))
		panic(http.ErrAbortHandler)
	}
}

// TestChanged replaces a file after it was found.
func TestChanged(t *testing.T) {
	ignore := func(_ http.ResponseWriter, r *http.Request) bool {
		r.Header.Del("If-Match")
		r.Header.Del("If-Unmodified-Since")
		return false
	}
	for name, s := range map[string]*site{
		"ETag":                              {etag: `"1"`},
		"time":                              {written: written},
		"a server that knows no conditions": {etag: `"1"`, change: ignore},
		"no ranges":                         {etag: `"1"`, change: withoutRanges},
		"size":                              {change: ignore},
	} {
		t.Run(name, func(t *testing.T) {
			s.content = text(1000)
			o := find1(t, s.start(t))
			s.mu.Lock()
			s.content = append(s.content[:len(s.content):len(s.content)], 'x')
			if s.etag != "" {
				s.etag = `"2"`
			}
			if !s.written.IsZero() {
				s.written = s.written.Add(time.Hour)
			}
			s.mu.Unlock()
			_, err := open(t, o).ReadAt(make([]byte, 10), 0)
			if fault.ClassOf(err) != fault.User || !strings.Contains(fmt.Sprint(err), "was replaced or rewritten while the job ran") {
				t.Errorf("class %v: %v", fault.ClassOf(err), err)
			}
		})
	}
}

// TestRefused has names and answers that end the job at once.
func TestRefused(t *testing.T) {
	status := func(code int) *site {
		return &site{change: func(w http.ResponseWriter, _ *http.Request) bool {
			w.WriteHeader(code)
			return true
		}}
	}
	endless := &site{change: func(w http.ResponseWriter, _ *http.Request) bool {
		for range 3 {
			w.Write(text(10))
			http.NewResponseController(w).Flush()
		}
		return true
	}}
	host := strings.TrimSuffix((&site{}).start(t), "/data.csv")
	for _, c := range []struct{ name, want string }{
		{host + "/dir/", "is a directory"},
		{host, "is a directory"},
		{host + "/*.csv", "write %2A for *"},
		{host + "/a{b,c}", "instead of a glob"},
		{"https:///x", "has no host"},
		{host + "0port/x", "is not a valid URL"},
		{status(404).start(t), "the server answers 404 Not Found"},
		{status(403).start(t), "download the file first"},
		{endless.start(t), "does not say how large the file is"},
	} {
		_, _, err := servers{}.Find(t.Context(), c.name, nil)
		if fault.ClassOf(err) != fault.Permanent || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: class %v: %v, want %q", c.name, fault.ClassOf(err), err, c.want)
		}
	}
	if err := check("http://[::1]:80/a%2A.csv?sum=a*b"); err != nil {
		t.Error(err)
	}
}

func TestRedirects(t *testing.T) {
	plain := &site{content: text(10), etag: `"1"`}
	file := plain.start(t)
	redirect := func(to string) http.Handler { return http.RedirectHandler(to, http.StatusFound) }
	secure := httptest.NewTLSServer(redirect(file + "?sig=secret"))
	defer secure.Close()
	mux := http.NewServeMux()
	mux.Handle("/once", redirect(file+"?sig=secret"))
	mux.Handle("/loop", redirect("/loop"))
	server := httptest.NewServer(mux)
	defer server.Close()

	before := web.Transport
	web.Transport = here{secure.Client().Transport} // it trusts the server
	defer func() { web.Transport = before }()
	if o := find1(t, server.URL+"/once"); o.Size != 10 || o.Name != server.URL+"/once" {
		t.Errorf("found %+v", o)
	}
	for name, want := range map[string]string{server.URL + "/loop": "more than 5 times", secure.URL + "/x": "from https to http"} {
		_, _, err := servers{}.Find(t.Context(), name, nil)
		if fault.ClassOf(err) != fault.Permanent || !strings.Contains(fmt.Sprint(err), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: class %v: %v, want %q", name, fault.ClassOf(err), err, want)
		}
	}
	web.CloseIdleConnections()
}

func TestCancelled(t *testing.T) {
	s := &site{change: func(w http.ResponseWriter, _ *http.Request) bool {
		w.WriteHeader(http.StatusServiceUnavailable)
		return true
	}}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, _, err := (servers{}).Find(ctx, s.start(t), nil); !errors.Is(err, context.DeadlineExceeded) {
		t.Error(err)
	}
}

// TestSplits lets many tasks share a large file only if the server sends parts.
func TestSplits(t *testing.T) {
	for _, cut := range []plan.Cut{plan.CutText, plan.CutBlocks} {
		for _, whole := range []bool{false, true} {
			s := &site{content: text(10 << 20), etag: `"1"`}
			if whole {
				s.change = withoutRanges
			}
			g := &plan.Graph{Nodes: []plan.Node{{Kind: plan.Source, Source: &plan.Input{Patterns: []string{s.start(t) + "?a=b"}, Cut: cut}}}}
			splits, err := jobinput.Splits(t.Context(), g, []plan.Stage{{}})
			if err != nil {
				t.Fatal(err)
			}
			if n := len(splits[0]); whole != (n == 1) || whole != splits[0][0].Files[0].Whole {
				t.Errorf("cut %v, whole %v: %d splits, the first is %+v", cut, whole, n, splits[0][0])
			}
		}
	}
}
