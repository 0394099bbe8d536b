package worker

import (
	"maps"
	"strconv"
	"strings"
	"testing"
	"time"

	"fletch/internal/cluster/api"
)

// TestCounters passes on the counters of an attempt while it runs and when it has failed, without the job's secrets.
func TestCounters(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Job{Job: &api.JobOrder{
		Job: "j", Plugin: b.plugin, Args: []string{"ok", "count key opensesame"},
		Environment: &api.Environment{Secrets: [][]byte{[]byte("KEY=opensesame")}},
	}}})
	s.start("j", "j_0", 0)
	running := s.beat("with counters", func(h *api.Heartbeat) bool { return len(h.GetCounted()) > 0 }).GetCounted()[0]
	s.stop("j_0", "enough")
	for _, counted := range []*api.AttemptCounters{running, s.end("j_0").GetCounted()} {
		if counted.GetAttempt() != "j_0" || !maps.Equal(counted.GetCounters(), map[string]int64{"key ***": 3}) {
			t.Errorf("the counters are %v", counted)
		}
	}
}

// TestLargeCountersTakeTurns has more counters than fit into one heartbeat.
func TestLargeCountersTakeTurns(t *testing.T) {
	const attempts, perHeartbeat = 6, 2
	a := &agent{attempts: map[string]*attempt{}}
	large := map[string]int64{strings.Repeat("x", heartbeatBytes/perHeartbeat): 1}
	for i := range attempts {
		name := strconv.Itoa(i)
		a.attempts[name] = &attempt{counted: &api.AttemptCounters{Attempt: name, Counters: large}}
	}
	sent, now := map[string]bool{}, time.Now()
	for range attempts / perHeartbeat {
		now = now.Add(countersEvery)
		due := a.dueCounters(now)
		if len(due) > perHeartbeat {
			t.Errorf("a heartbeat has the counters of %d attempts", len(due))
		}
		for _, counted := range due {
			sent[counted.GetAttempt()] = true
		}
	}
	if len(sent) != attempts {
		t.Errorf("only the counters of %v were sent", sent)
	}
}
