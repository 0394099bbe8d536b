package worker

import (
	"context"
	"fmt"
	"net"
	"testing"
	"time"
)

// TestDownloadFromAllMasters downloads many files. Each follower that has them sends some, and one that lacks them, stalls or hangs does no harm.
func TestDownloadFromAllMasters(t *testing.T) {
	hung, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer hung.Close()
	follower, lacking := newFakeMaster(t), newFakeMaster(t)
	b := newBench(t, nil)
	for _, m := range []*fakeMaster{follower, lacking} {
		m.set(func(m *fakeMaster) { m.leader = b.master.address })
	}
	b.master.session()
	b.until("the worker knows its leader", func(a *agent) bool {
		_, leader := a.link.masters.others("")
		return leader != "" && a.link.leader.Load() != nil
	})
	a := receive(t, b.agent, "the agent")
	b.agent <- a
	files := 0
	download := func(members ...string) {
		a.link.masters.mu.Lock()
		a.link.masters.mu.members = members
		a.link.masters.mu.Unlock()
		files++
		text := fmt.Sprint("file ", files)
		follower.plugin(text)
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		if err := a.download(ctx, a.storeOf(file{}), b.master.plugin(text)); err != nil {
			t.Fatal(err)
		}
	}
	for range 60 {
		download(b.master.address, follower.address, lacking.address)
	}
	if leader := b.master.fetches; leader == 0 || follower.fetches == 0 || lacking.fetches > 0 || leader+follower.fetches != files {
		t.Errorf("the masters sent %d, %d and %d of %d files", leader, follower.fetches, lacking.fetches, files)
	}
	follower.set(func(m *fakeMaster) { m.stalls = true })
	b.inLoop(func(a *agent) { a.config.waits.stall = 50 * time.Millisecond })
	download(follower.address, follower.address)
	b.inLoop(func(a *agent) { a.config.waits.offer = time.Millisecond })
	download(hung.Addr().String(), hung.Addr().String())
	follower.server.Stop()
	lacking.server.Stop()
}
