package worker

import (
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/internal/cluster/api"
	"fletch/test/loopback"
)

// TestSuspended stops an agent for a day, while one executor loads a job and another runs an attempt. No executor is
// blamed for that time. But an executor that does nothing while the agent runs is blamed.
func TestSuspended(t *testing.T) {
	w, err := New(Config{Dir: t.TempDir(), Masters: []string{loopback.Address()}})
	if err != nil {
		t.Fatal(err)
	}
	defer w.dir.close()
	defer w.listener.Close()
	now := time.Now()
	a := newAgent(t.Context(), w, &errgroup.Group{})
	a.spareAt = now.Add(1000 * time.Hour)
	busy, loading := newChild("", "", ""), newChild("", "", "")
	loading.loadBy = now.Add(a.config.waits.load)
	a.children[busy], a.children[loading] = true, true
	j := &job{order: &api.JobOrder{}, child: busy, attempts: map[string]*attempt{}}
	task := &attempt{name: "words_0", order: &api.StartOrder{}, job: j, sent: true, progressAt: now}
	a.attempts[task.name], j.attempts[task.name] = task, task

	a.tick(now)
	now = now.Add(24 * time.Hour)
	a.tick(now)
	if task.stuck || loading.killReason != nil {
		t.Errorf("the attempt is stuck: %v; the executor that loads its job is ended: %+v", task.stuck, loading.killReason)
	}
	for end := now.Add(a.config.StuckAfter + 2*time.Second); now.Before(end); now = now.Add(time.Second) {
		a.tick(now)
	}
	if !task.stuck || loading.killReason == nil {
		t.Errorf("the attempt is stuck: %v; the executor that loads its job is ended: %+v", task.stuck, loading.killReason)
	}
}
