//go:build machines

package machines

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"fletch/test/harness"
	"fletch/test/servers"
)

// TestSlowHandover has a worker leave over a link so slow that all its receivers are overdue. The notice leaves no time to send outputs twice.
func TestSlowHandover(t *testing.T) {
	c := newCluster(t, 1, 4, 256<<20, servers.S3Server{}, "--secret", os.Getenv("FLETCH_SECRET"))
	leaver := c.workers[0]
	harness.Must(t, syscall.Kill(leaver.process.PID, syscall.SIGTERM))
	harness.Must(t, <-leaver.ended)
	const noticeSeconds = 40
	leaver.args = append(leaver.args, "--ephemeral", "--leave-within", fmt.Sprint(noticeSeconds, "s"))
	harness.Must(t, c.start(leaver))
	c.up(t)

	r := &trial{t: t, cluster: c, random: rand.New(rand.NewPCG(*seed, 0)), quiet: quiet(t, c)}
	j := r.begin()
	const blocked = 8 // the slots of two workers: the waiting task and its speculative attempt hold the memory that others wait for
	harness.Await(t, func() error {
		if n := c.Job(t, j.id).Stages[0].Completed; n < splits-blocked {
			return fmt.Errorf("%d tasks have finished", n)
		}
		return nil
	})
	before := c.Job(t, j.id).Stages[0]
	heldBits := 8 * leaver.heldBytes(t)
	harness.Must(t, ip("netns", "exec", leaver.name, "tc", "qdisc", "add", "dev", "eth0", "root", "tbf",
		"rate", fmt.Sprintf("%.0fbit", 1.3*heldBits/noticeSeconds), "burst", "64kb", "latency", "100ms"))
	harness.Must(t, syscall.Kill(leaver.process.PID, syscall.SIGTERM))
	harness.Must(t, <-leaver.ended)
	leaver.ended = nil
	log, err := os.ReadFile(filepath.Join(c.Dir, "logs", leaver.name+".log"))
	if err != nil || !strings.Contains(string(log), "the leader has released this worker") {
		t.Errorf("the handover did not end in time (%v)", err)
	}

	j.pass()
	j.finish()
	if again := c.Job(t, j.id).Stages[0].Attempts - before.Attempts; again > blocked {
		t.Errorf("%d tasks ran again", again)
	}
}

// heldBytes returns the size of a worker's shuffle outputs, in memory and on its disk.
func (d *daemon) heldBytes(t *testing.T) float64 {
	t.Helper()
	bytes := d.process.Metric(t, "fletch_worker_block_bytes")
	harness.Must(t, filepath.WalkDir(d.disk.dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".shuffle" {
			return err
		}
		info, err := e.Info()
		if err == nil {
			bytes += float64(info.Size())
		}
		return err
	}))
	return bytes
}
