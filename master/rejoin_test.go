package master

import (
	"errors"
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/test/harness"
)

func TestWorkersOfOtherMasters(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	introduce := func(id, incarnation string, epoch uint64, former ...string) error {
		return c.introduce(&api.Hello{Id: id, Incarnation: incarnation, Epoch: epoch, Former: former, Slots: 1, Address: c.masters[0].config.Listen})
	}
	harness.Must(t, introduce("w1", "a", 0))
	harness.Must(t, introduce("w1", "a", 1))
	for _, id := range []string{"w1", "w2"} { // epoch 1 is a current one here
		if err := introduce(id, "b", 1); !errors.Is(err, api.ErrNewMasters) {
			t.Errorf("%s with an epoch of other masters: %v", id, err)
		}
	}
	harness.Must(t, introduce("w2", "c", 0, "b"))
	refused(t, introduce("w1", "d", 1, "a"), "has left these masters")
}

// TestPingOtherGeneration checks that a master from before a restore can neither confirm a leader nor pass for a follower.
func TestPingOtherGeneration(t *testing.T) {
	t.Parallel()
	old, restored := newCluster(t, 1).leader().master, newCluster(t, 1).leader().master
	if restored.ping(t.Context(), old.address) == nil {
		t.Fatal("no reply within one generation")
	}
	harness.Must(t, restored.replica.Renew(t.Context(), time.Now()))
	if reply := restored.ping(t.Context(), old.address); reply != nil {
		t.Errorf("the reply counts: %v", reply)
	}
}

func TestMasterWithoutCluster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, func(config *Config) { config.Peers = nil })
	m := c.masters[0].master
	m.Joined(t.Context())
	refused(t, m.Ready(), "start it with --peers")
}
