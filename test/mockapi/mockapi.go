// Package mockapi is an HTTP service on loopback that records its calls, for tests of jobs that call services. GET /item?id=X answers
// "item X". This package is not an API.
package mockapi

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/ipc"
)

// Call is a request that has arrived.
type Call struct {
	ID, Key string // Key is the header Idempotency-Key
	At      time.Time
}

// Service is a running service. Its methods may be called from any goroutine.
type Service struct {
	// URL has {} in place of the ID.
	URL string

	mu             sync.Mutex
	calls          []Call
	inFlight, peak int
	status         func(n int, id string) int
	retryAfter     string
	holdFrom       int           // the number of the first call that waits for released
	released       chan struct{} // nil if no call is held
}

// Start starts a service that ends with the test.
func Start(t *testing.T) *Service {
	s := new(Service)
	server := httptest.NewServer(s)
	t.Cleanup(func() {
		s.Release()
		server.Close()
	})
	s.URL = server.URL + "/item?id={}"
	return s
}

// ServeHTTP implements http.Handler.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	id, code := r.URL.Query().Get("id"), http.StatusOK
	s.mu.Lock()
	n, released := len(s.calls), s.released
	held := released != nil && n >= s.holdFrom
	s.calls = append(s.calls, Call{id, r.Header.Get("Idempotency-Key"), time.Now()})
	s.inFlight++
	if s.peak = max(s.peak, s.inFlight); s.status != nil {
		code = s.status(n, id)
	}
	if s.retryAfter != "" {
		w.Header().Set("Retry-After", s.retryAfter)
	}
	s.mu.Unlock()
	if held {
		select {
		case <-released:
		case <-r.Context().Done():
		}
	}
	s.mu.Lock()
	s.inFlight--
	s.mu.Unlock()
	w.Header().Set("Content-Type", "text/plain")
	w.WriteHeader(code)
	fmt.Fprint(w, "item "+id)
}

// SetStatus makes a function choose the status of each call, by its number and its ID. Nil answers all with 200.
func (s *Service) SetStatus(f func(n int, id string) int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status = f
}

// SetRetryAfter sets the header Retry-After of later responses.
func (s *Service) SetRetryAfter(value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.retryAfter = value
}

// Hold makes the calls from the nth on, counted from 0, wait for Release.
func (s *Service) Hold(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.holdFrom, s.released = n, make(chan struct{})
}

// Release answers the calls that wait, and holds no more.
func (s *Service) Release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.released != nil {
		close(s.released)
		s.released = nil
	}
}

// Calls returns the calls so far, in the order of their arrival.
func (s *Service) Calls() []Call {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.calls)
}

// InFlight returns how many calls are under way, and the most that have been.
func (s *Service) InFlight() (now, peak int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.inFlight, s.peak
}

// ResetPeak forgets how many calls have been under way before now.
func (s *Service) ResetPeak() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.peak = s.inFlight
}

// CheckRate checks that the calls in every period are at most those of a rate, and as many more as may be on their way. That holds however
// long a busy machine delays them.
func (s *Service) CheckRate(t *testing.T, perSecond float64, concurrency int) {
	t.Helper()
	calls := s.Calls()
	for from := range calls {
		for to := from + concurrency + 1; to < len(calls); to++ {
			if period := calls[to].At.Sub(calls[from].At); float64(to-from-concurrency) > perSecond*period.Seconds()+1 {
				t.Fatalf("%d calls within %v, from call %d on: the limit is %v a second", to-from+1, period, from, perSecond)
			}
		}
	}
}

// Input writes a file with the IDs 0 to n-1, and returns its path and the lines that examples/enrich makes of it.
func Input(t *testing.T, n int) (path, enriched string) {
	t.Helper()
	var in, out strings.Builder
	for i := range n {
		fmt.Fprintln(&in, i)
		fmt.Fprintf(&out, "{\"line\":\"%d\",\"body\":\"item %[1]d\"}\n", i)
	}
	path = filepath.Join(t.TempDir(), "ids.txt")
	if err := os.WriteFile(path, []byte(in.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	return path, out.String()
}

// Saved returns the keys of the results that are saved below a directory. It may miss some while a job merges their files.
func Saved(t *testing.T, dir string) map[string]bool {
	t.Helper()
	keys := map[string]bool{}
	pieces, err := filepath.Glob(filepath.Join(dir, "*", "*", "[^._]*.arrow"))
	for i := 0; i < len(pieces) && err == nil; i++ {
		if err = readKeys(pieces[i], keys); os.IsNotExist(err) {
			err = nil
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

func readKeys(path string, keys map[string]bool) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	r, err := ipc.NewFileReader(f)
	if err != nil {
		return err
	}
	defer r.Close()
	for i := range r.NumRecords() {
		rec, err := r.Record(i)
		if err != nil {
			return err
		}
		for row := range int(rec.NumRows()) {
			keys[strings.Clone(rec.Column(0).(*array.String).Value(row))] = true
		}
	}
	return nil
}
