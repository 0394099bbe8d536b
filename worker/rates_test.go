package worker

import (
	"testing"
	"time"

	"fletch/internal/cluster/api"
)

func (s *session) grant(m *api.RateGrants) {
	s.t.Helper()
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Rates{Rates: m}})
}

// TestRates follows an executor's requests through a change of leader, to its death.
func TestRates(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.connected()
	s.job("plain", b.plugin, "ok", "ok") // it makes no calls, so it must get no RateGrants
	s.start("plain", "plain_0", 0)
	succeeded(t, s.end("plain_0"))
	s.grant(&api.RateGrants{Pauses: []*api.RatePause{{Bucket: 7, ForNanos: int64(time.Hour)}}})

	s.job("words", b.plugin, "ok", "ask 5", "exit 3")
	s.start("words", "words_0", 0)
	if m := receive(t, s.rates, "requests"); m.Job != "words" || m.WithdrawAll || len(m.Requests) != 1 || m.Requests[0].Id != 5 {
		t.Errorf("the leader gets %v", m)
	}
	b.logged("words", "granted [], 1 pauses, resend false")
	s.grant(&api.RateGrants{Job: "words", Ids: []uint64{5}, DelayNanos: []int64{0}})
	b.logged("words", "granted [5], 0 pauses, resend false")

	s.cut()
	s = b.master.connected()
	b.logged("words", "granted [], 1 pauses, resend true")
	s.job("words", b.plugin, "ok", "ask 5", "exit 3")
	s.start("words", "words_1", 1)
	if m := receive(t, s.rates, "the withdrawal"); m.Job != "words" || !m.WithdrawAll {
		t.Errorf("the leader gets %v", m)
	}
	s.job("plain", b.plugin, "ok", "ok")
	s.start("plain", "plain_1", 0)
	succeeded(t, s.end("plain_1"))
}

// TestRatesAreCapped has a leader, then an executor, that reads nothing for a while. What waits is capped, and the executor starts over.
func TestRatesAreCapped(t *testing.T) {
	a := &agent{Worker: &Worker{}}
	a.link = newLink(a)
	c := newChild("", "", "")
	c.job, a.children = &job{order: &api.JobOrder{Job: "words"}}, map[*child]bool{c: true}
	requests := (&api.RateRequests{Withdrawn: make([]uint64, 1000)}).Plain()
	for name, flood := range map[string]func(){
		"requests": func() { a.requested(c, requests) },
		"grants": func() {
			a.requested(c, (&api.RateRequests{}).Plain())
			a.granted(&api.RateGrants{})
		},
	} {
		for range 1000 {
			flood()
			a.checkRates()
		}
		if up, down := len(a.link.rates.Take()), len(c.out.Take()); up > maxQueuedRates/1000+1 || down > maxUnread+1 {
			t.Errorf("%s: %d messages wait for the leader, and %d for the executor", name, up, down)
		}
		a.checkRates()
		if up, down := a.link.rates.Take(), c.out.Take(); len(up) != 1 || !up[0].WithdrawAll || len(down) != 1 || !down[0].GetRates().Resend {
			t.Errorf("%s: the leader then gets %v, and the executor %v", name, up, down)
		}
	}
}
