package master

import (
	"context"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/test/fakeworker"
	"fletch/test/loopback"
)

// TestHistorySurvivesRestarts stops all masters and starts them again.
func TestHistorySurvivesRestarts(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 4, Attempt: succeed})
	output := filepath.Join(t.TempDir(), "out")
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(output, 10), User: "somebody"})
	before := c.wait("job-1")
	for _, m := range c.masters {
		m.stop()
	}
	for _, m := range c.masters {
		c.start(m)
	}
	after := c.wait("job-1")
	if after.GetState() != "succeeded" || after.GetName() != before.GetName() || len(after.GetStages()) != 2 || after.GetOutputs()[0].GetRows() != 4 {
		t.Errorf("after the restart the job is %v, before it was %v", after, before)
	}
	reply, err := c.client().Audit(t.Context(), &api.AuditRequest{})
	if err != nil || len(reply.GetEntries()) != 1 || reply.GetEntries()[0].GetSubject() != "job-1" {
		t.Errorf("audit log %v, %v", reply, err)
	}
	c.submit(&api.SubmitRequest{Id: "job-2", Graph: twoStages(output+"-2", 10)})
	if j := c.wait("job-2"); j.GetState() != "succeeded" {
		t.Errorf("the next job is %s: %s", j.GetState(), j.GetError())
	}
}

// TestMembers removes a master that is gone and adds another one.
func TestMembers(t *testing.T) {
	t.Parallel()
	c := newSteadyCluster(t)
	leader := c.leader()
	gone := c.masters[0]
	if gone == leader {
		gone = c.masters[1]
	}
	gone.stop()
	id := gone.config.ID
	reply, err := c.client().RemoveMaster(t.Context(), &api.RemoveMasterRequest{Id: id, User: "somebody"})
	if err != nil || len(reply.GetMasters()) != 2 {
		t.Fatalf("remove: %v, %v", reply, err)
	}
	address := loopback.Address()
	_, err = c.client().AddMaster(t.Context(), &api.AddMasterRequest{Id: "m4", Address: address})
	if err == nil || fault.ClassOf(err) != fault.Permanent || !strings.Contains(err.Error(), "start it first") {
		t.Errorf("a master that does not run: %v", err)
	}
	gone.config.ID, gone.config.Listen, gone.config.Dir, gone.config.Peers = "m4", address, t.TempDir(), nil
	c.start(gone)
	_, err = c.client().AddMaster(t.Context(), &api.AddMasterRequest{Id: "m5", Address: address})
	if err == nil || !strings.Contains(err.Error(), "is m4, not m5") {
		t.Errorf("a master of another name: %v", err)
	}
	if gone.master.Joined(t.Context()) {
		t.Error("a new master takes itself for a member")
	}
	reply, err = c.client().AddMaster(t.Context(), &api.AddMasterRequest{Id: "m4", Address: address, User: "somebody"})
	if err != nil || len(reply.GetMasters()) != 3 {
		t.Fatalf("add: %v, %v", reply, err)
	}
	eventually(t, "the new master is a member", func() bool { return gone.master.Joined(t.Context()) })
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 4, Attempt: succeed})
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 10)})
	if j := c.wait("job-1"); j.GetState() != "succeeded" {
		t.Errorf("the job is %s: %s", j.GetState(), j.GetError())
	}
}

// logCounter counts the log lines that contain a text.
type logCounter struct {
	text string
	seen atomic.Int32
}

func (l *logCounter) Write(line []byte) (int, error) {
	if strings.Contains(string(line), l.text) {
		l.seen.Add(1)
	}
	return len(line), nil
}

// TestRemovedMasterSaysSo removes a running master, and one that is down and comes back.
func TestRemovedMasterSaysSo(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 4)
	leader := c.leader()
	followers := slices.DeleteFunc(slices.Clone(c.masters), func(m *member) bool { return m == leader })
	for i, m := range followers[:2] {
		log := &logCounter{text: "this master was removed from its cluster"}
		m.stop()
		m.config.Log = slog.New(slog.NewTextHandler(log, nil))
		down := i > 0
		if !down {
			c.start(m)
			eventually(t, "it follows", func() bool { _, led := m.master.replica.Leader(); return led })
		}
		if _, err := c.client().RemoveMaster(t.Context(), &api.RemoveMasterRequest{Id: m.config.ID}); err != nil {
			t.Fatal(err)
		}
		if down {
			c.start(m)
		}
		eventually(t, m.config.ID+" says that it was removed", func() bool { return log.seen.Load() == 1 })
	}
}

// TestMovedAlone moves the only master. No other master looks for it.
func TestMovedAlone(t *testing.T) {
	c := newCluster(t, 1)
	m := c.leader()
	m.stop()
	m.config.Listen, m.config.Peers = loopback.Address(), nil
	c.start(m)
	if former := c.leader().master.movedFrom(); former != "" {
		t.Errorf("it is told that others look for it at %s", former)
	}
	if s, err := c.client().Status(t.Context(), &api.StatusRequest{Masters: true}); err != nil || s.GetLeader() != m.config.Listen {
		t.Errorf("it says that %s leads, and is at %s: %v", s.GetLeader(), m.config.Listen, err)
	}
}

// TestMovedMasterSaysSo starts a master at another address, with its data. It logs that the others don't know the new
// address, and a user can tell them.
func TestMovedMasterSaysSo(t *testing.T) {
	t.Parallel()
	c := newSteadyCluster(t)
	leader := c.leader()
	i := slices.IndexFunc(c.masters, func(m *member) bool { return m != leader })
	moved := c.masters[i]
	moved.stop()
	log := &logCounter{text: "the other masters know this one at its old address"}
	moved.config.Log = slog.New(slog.NewTextHandler(log, nil))
	moved.config.Listen, moved.config.Peers = loopback.Address(), nil
	c.start(moved)
	eventually(t, "it says that it has moved", func() bool { return log.seen.Load() == 1 })
	if moved.master.Joined(t.Context()) {
		t.Error("it need not tell the others")
	}
	if _, err := c.client().AddMaster(t.Context(), &api.AddMasterRequest{Id: moved.config.ID, Address: moved.config.Listen}); err != nil {
		t.Fatal(err)
	}
	eventually(t, "it follows", func() bool { return moved.master.Ready() == nil && moved.master.Joined(t.Context()) })
}

// TestMemberOfAnotherCluster adds a master that has started another cluster, like one that was started with --peers.
func TestMemberOfAnotherCluster(t *testing.T) {
	c, other := newCluster(t, 1), newCluster(t, 1)
	m := other.leader()
	_, err := c.client().AddMaster(t.Context(), &api.AddMasterRequest{Id: m.config.ID, Address: m.master.Address()})
	if fault.ClassOf(err) != fault.Permanent || !strings.Contains(err.Error(), "has started another cluster") {
		t.Errorf("it was added: %v", err)
	}
}

// TestEndsAreRepeated ends attempts while no master leads. The workers report them to the next leader.
func TestEndsAreRepeated(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	var maps, reduces, ended atomic.Int32
	release := make(chan struct{})
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 10, Attempt: func(ctx context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
		if start.GetTask().GetStage() == 0 {
			maps.Add(1)
			return succeed(ctx, job, start)
		}
		reduces.Add(1)
		<-release
		defer ended.Add(1)
		return succeed(ctx, job, start)
	}})
	output := filepath.Join(t.TempDir(), "out")
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(output, 10)})
	eventually(t, "the reduce tasks run", func() bool { return reduces.Load() > 0 })
	eventually(t, "the leader's loop has started all attempts", func() bool {
		l := c.leader().master.leading.Load()
		return l != nil && l.do(t.Context(), func() {}) == nil
	})
	ordered := reduces.Load()
	for _, m := range c.masters {
		m.stop()
	}
	close(release)
	eventually(t, "the attempts end", func() bool { return ended.Load() >= ordered })
	for _, m := range c.masters {
		c.start(m)
	}
	if j := c.wait("job-1"); j.GetState() != "succeeded" {
		t.Errorf("the job is %s: %s", j.GetState(), j.GetError())
	}
	if maps.Load() != 10 || lines(t, output) != 4 {
		t.Errorf("%d map tasks ran, want 10; the output has %d lines, want 4", maps.Load(), lines(t, output))
	}
}

// TestSecondConnection reconnects a restarted worker at the same address, while the master still believes that its
// earlier stream is alive.
func TestSecondConnection(t *testing.T) {
	c := newCluster(t, 1)
	l := c.leader().master.leading.Load()
	var second atomic.Int32
	address := loopback.Address()
	stop := c.worker(&fakeworker.Worker{ID: "w1", Address: address, Slots: 10, Attempt: hangs(&second)})
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 10)})
	eventually(t, "the second stage runs", func() bool { return second.Load() > 0 })
	epoch := func() (epoch uint64) {
		onLoop(t, l, func() { epoch = l.lead.Workers(time.Now())[0].GetEpoch() })
		return epoch
	}
	first := epoch()
	c.worker(&fakeworker.Worker{ID: "w1", Incarnation: "second", Address: address, Slots: 10, Attempt: succeed})
	eventually(t, "the second one has taken its place", func() bool { return epoch() > first })
	stop()
	if j := c.wait("job-1"); j.GetState() != "succeeded" {
		t.Errorf("the job is %s: %s", j.GetState(), j.GetError())
	}
}
