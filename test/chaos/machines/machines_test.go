//go:build machines

package machines

import (
	"math/rand/v2"
	"os"
	"testing"

	"fletch/test/servers"
)

// trial is a cluster with a fault while a job runs.
type trial struct {
	*cluster
	t      *testing.T
	random *rand.Rand
	quiet  string // the job's output
}

// trials are run one after the other.
var trials = []struct {
	name string
	run  func(*trial)
}{
	{"leader cut off", func(r *trial) { r.withoutLeader(r.part) }},
	{"leader not heard", func(r *trial) { r.withoutLeader(r.cut) }},
	{"leader hears nobody", func(r *trial) { r.withoutLeader(func(leader, other *machine) { r.cut(other, leader) }) }},
	{"worker cut off from the leader", (*trial).withoutWorker},
	{"workers cut off from each other", func(r *trial) { r.apart(false) }},
	{"workers cut off from each other for good", func(r *trial) { r.apart(true) }},
	{"output's disk full", (*trial).fullOutput},
	{"worker's disk full", (*trial).fullWorker},
	{"masters' disks full", (*trial).fullMasters},
	{"a worker lacks a mount", (*trial).workerWithoutMount},
	{"a worker lacks the output's mount", (*trial).outputWithoutMount},
	{"no master has a mount", (*trial).mastersWithoutMount},
	{"the leader lacks a mount", (*trial).leaderWithoutMount},
	{"a job is cancelled whose output the leader does not see", (*trial).cancelledWithoutMount},
	{"masters' disks full at a write to their logs", (*trial).fullInAWrite},
	{"masters' disks full at the next file of their logs", (*trial).fullAtAFile},
}

// TestMachines runs a job while networks are cut and disks are full. Its output must be that of a quiet run, or an error must say what to
// do. After the fault, everything must continue.
func TestMachines(t *testing.T) {
	t.Logf("seed %d", *seed)
	c := newCluster(t, 3, 4, 256<<20, servers.S3Server{}, "--secret", os.Getenv("FLETCH_SECRET")) // that of the commands' user
	noRoomForPlugin(t, c)
	r := trial{cluster: c, random: rand.New(rand.NewPCG(*seed, 0)), quiet: quiet(t, c)}
	for _, trial := range trials {
		t.Run(trial.name, func(t *testing.T) {
			r := r
			r.t = t
			defer c.mend(t)
			trial.run(&r)
		})
	}
}

// mend ends all faults of a trial, even in the middle of it.
func (c *cluster) mend(t *testing.T) {
	t.Helper()
	heal()
	for _, d := range c.daemons() {
		d.disk.free(t)
		if d.hidden != "" {
			c.hide(t, d, "")
		}
	}
	c.up(t)
}
