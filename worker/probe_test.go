package worker

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"fletch/internal/cluster/api"
	"fletch/test/loopback"
)

func TestProbe(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	nameless := httptest.NewServer(http.NotFoundHandler())
	defer nameless.Close()
	for _, c := range []struct {
		order *api.ProbeOrder
		want  string
	}{
		{&api.ProbeOrder{Worker: b.worker.ID(), Address: b.worker.Address()}, ""},
		{&api.ProbeOrder{Worker: "other", Address: b.worker.Address()}, b.worker.ID()},
		{&api.ProbeOrder{Worker: "nameless", Address: nameless.Listener.Addr().String()}, "another service"},
		{&api.ProbeOrder{Worker: "closed", Address: loopback.Address()}, "refused"},
	} {
		got := ""
		eventually(t, "an answer in time", func() bool {
			s.send(&api.MasterMessage{Message: &api.MasterMessage_Probe{Probe: c.order}})
			got = s.beat("the answer", func(h *api.Heartbeat) bool { return len(h.GetProbed()) > 0 }).GetProbed()[0].GetError()
			return !strings.Contains(got, "no answer within")
		}, func() string { return got })
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%v: the error is %q, want %q", c.order, got, c.want)
		}
	}
}
