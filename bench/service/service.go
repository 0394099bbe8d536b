// Package service is a mock of an HTTP API that is slow, sometimes fails, and has a rate limit. It counts the calls that it gets.
package service

import (
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"time"
)

// Service answers GET /item?id=ID. GET /counts returns the Counts since the previous such request as JSON.
type Service struct {
	Latency   time.Duration // of a call that is admitted
	FailEvery int64         // every so many admitted calls, one gets a 503; zero: none
	Rate      int           // the most calls that are admitted in any second; others get a 429. Zero: no limit

	mu struct {
		sync.Mutex
		counts Counts
		first  time.Time   // when the first call was admitted
		recent []time.Time // when calls were admitted in the last second
		ids    map[string]bool
	}
}

// Counts says what has become of the calls.
type Counts struct {
	Answered, Failed, Refused int64
	Items                     int64   // different IDs among the answered calls
	Seconds                   float64 // from the first admitted call to the last one
}

func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/counts" {
		json.NewEncoder(w).Encode(s.take()) //nolint:errcheck // the client notices
		return
	}
	id := r.URL.Query().Get("id")
	status := s.admit(id, time.Now())
	if status == http.StatusTooManyRequests {
		w.Header().Set("Retry-After", "1")
	} else {
		time.Sleep(s.Latency)
	}
	w.WriteHeader(status)
	if status == http.StatusOK {
		fmt.Fprintf(w, `{"id":%q,"name":"a thing that the shop sells","price":%d,"tags":["new","in stock"]}`, id, 100+len(id))
	}
}

// admit counts a call, and returns the status of its response.
func (s *Service) admit(id string, now time.Time) int {
	m := &s.mu
	m.Lock()
	defer m.Unlock()
	if s.Rate > 0 {
		for len(m.recent) > 0 && now.Sub(m.recent[0]) >= time.Second {
			m.recent = m.recent[1:]
		}
		if len(m.recent) >= s.Rate {
			m.counts.Refused++
			return http.StatusTooManyRequests
		}
		m.recent = append(m.recent, now)
	}
	if m.ids == nil {
		m.ids, m.first = map[string]bool{}, now
	}
	m.counts.Seconds = now.Sub(m.first).Seconds()
	if s.FailEvery > 0 && (m.counts.Answered+m.counts.Failed+1)%s.FailEvery == 0 {
		m.counts.Failed++
		return http.StatusServiceUnavailable
	}
	m.counts.Answered++
	m.ids[id] = true
	return http.StatusOK
}

// take returns the counts and starts new ones.
func (s *Service) take() Counts {
	m := &s.mu
	m.Lock()
	defer m.Unlock()
	counts := m.counts
	counts.Items = int64(len(m.ids))
	m.counts, m.ids, m.recent = Counts{}, nil, nil
	return counts
}
