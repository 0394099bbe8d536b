//go:build machines

package machines

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/client"
	"fletch/test/harness"
)

func (c *cluster) fillMasters(t *testing.T) {
	t.Helper()
	for _, m := range c.masters {
		m.disk.fill(t)
	}
}

func (c *cluster) freeMasters(t *testing.T) {
	t.Helper()
	for _, m := range c.masters {
		m.disk.free(t)
	}
}

// noRoomForPlugin submits a job whose plugin the masters do not have yet and have no room for.
func noRoomForPlugin(t *testing.T, c *cluster) {
	t.Helper()
	c.fillMasters(t)
	defer c.freeMasters(t)
	c.Complains(t, 1, "no space left", "submit", plugin(t), "--output", filepath.Join(t.TempDir(), "out"))
}

// fullOutput fills the disk of the output. Nothing of the output appears until there is room.
func (r *trial) fullOutput() {
	d := newDisk(r.t, 1<<20)
	d.fill(r.t)
	args := []string{"submit", "--partitions", partitions, plugin(r.t), "--output", filepath.Join(d.dir, "out")}
	r.Complains(r.t, 1, "write the output: the disk or quota is full", args...)
	d.free(r.t)
	harness.Await(r.t, func() error {
		entries, err := os.ReadDir(d.dir)
		if err == nil && len(entries) > 0 {
			err = fmt.Errorf("%v is left", entries)
		}
		return err
	})
	r.Run(r.t, 0, args...)
	harness.Same(r.t, filepath.Join(d.dir, "out"), r.quiet)
}

// fullWorker fills one worker's disk. Others do its work until there is room. After many faults it is suspended for a while.
func (r *trial) fullWorker() {
	j := r.begin()
	full := r.workers[r.random.IntN(len(r.workers))]
	full.disk.fill(r.t)
	j.pass()
	again := j.finish()
	full.disk.free(r.t)
	if status := r.Run(r.t, 0, "job", "status", j.id).Stdout; again == 0 || !strings.Contains(status, "no space left on device") {
		r.t.Errorf("%d attempts were made again, and it is not said that the disk is full:\n%s", again, status)
	}
	before := full.process.Metric(r.t, "fletch_worker_attempts_started_total")
	quiet(r.t, r.cluster)
	after := full.process.Metric(r.t, "fletch_worker_attempts_started_total")
	workers := r.Status(r.t).Workers
	aside := slices.ContainsFunc(workers, func(w client.Worker) bool { return w.ID == full.name && w.State == "aside" })
	if (after == before) != aside {
		r.t.Errorf("%s has room again, and was given %.0f attempts: %+v", full.name, after-before, workers)
	}
}

// gone returns the masters that have ended.
func (r *trial) gone() []*daemon {
	return slices.DeleteFunc(slices.Clone(r.masters), func(m *daemon) bool { return len(m.ended) == 0 })
}

// fullMasters fills the masters' disks when they have to store a vote. They take the space from their reserves, and the job continues.
func (r *trial) fullMasters() {
	j := r.begin()
	r.fillMasters(r.t)
	fletch.Kill(r.t, r.Leader(r.t).PID)
	harness.Eventually(r.t, "the leader has ended", func() bool { return len(r.gone()) > 0 })
	r.up(r.t)
	j.pass()
	if again := j.finish(); again != 0 {
		r.t.Errorf("%d attempts were made again", again)
	}
	if gone := r.gone(); len(gone) > 0 {
		r.t.Errorf("%s has ended", gone[0].name)
	}
}

// fillLogs makes the masters' logs longer until too few masters are left for that. The logs record who asked for something, whatever the
// result.
func (r *trial) fillLogs(room int64) {
	r.t.Helper()
	cluster, err := client.New(client.Config{Masters: strings.Split(r.Addresses(), ",")})
	harness.Must(r.t, err)
	defer func() { harness.Must(r.t, cluster.Close()) }()
	nobody := strings.Repeat("x", 1<<20)
	for range 40 { // MiB; a file of the log has 16
		for _, m := range r.masters { // each time, because a master frees the uploads of earlier trials
			m.takeReserve(r.t)
			m.disk.giveBack(r.t, room)
		}
		ctx, cancel := context.WithTimeout(r.t.Context(), 3*time.Second)
		_, err := cluster.RemoveMaster(ctx, nobody, "")
		cancel()
		if err == nil {
			r.t.Fatal("a master was removed that there is not")
		}
		if len(r.gone()) >= 2 {
			return
		}
	}
	r.t.Fatal("the masters' logs go on, though their disks are full")
}

// fullInAWrite leaves no room on the masters' disks for the write that fills a file of their logs.
func (r *trial) fullInAWrite() { r.fullLogs(0, func() {}) }

// fullAtAFile leaves room for that write, but not for the next file. A restarted master ends again and says why, until there is room.
func (r *trial) fullAtAFile() {
	r.fullLogs(4<<20, func() {
		again := r.gone()
		for _, m := range again {
			harness.Must(r.t, r.start(m))
		}
		harness.Eventually(r.t, "they have ended again", func() bool {
			gone := r.gone()
			return !slices.ContainsFunc(again, func(m *daemon) bool { return !slices.Contains(gone, m) })
		})
		for _, m := range again {
			log, err := os.ReadFile(filepath.Join(r.Dir, "logs", m.name+".log"))
			harness.Must(r.t, err)
			last := string(log[bytes.LastIndexByte(bytes.TrimSpace(log), '\n')+1:])
			if !strings.Contains(last, "error: replica in ") || !strings.Contains(last, "no space left on device; no data is lost: free disk space") {
				r.t.Errorf("%s is on a full disk, and says %s", m.name, last)
			}
		}
	})
}

// takeReserve fills a master's disk, including the space of its reserve.
func (d *daemon) takeReserve(t *testing.T) {
	t.Helper()
	reserve := filepath.Join(d.disk.dir, "data", "raft", "reserve")
	harness.Eventually(t, "the master has no reserve", func() bool { // it may be quicker to take the space back
		harness.Must(t, os.RemoveAll(reserve))
		d.disk.fill(t)
		_, err := os.Stat(reserve)
		return err != nil
	})
}

// fullLogs takes almost all space of the masters while their logs grow. When there is room again, the job continues.
func (r *trial) fullLogs(room int64, meanwhile func()) {
	j := r.begin()
	r.fillLogs(room)
	meanwhile()
	r.freeMasters(r.t)
	r.up(r.t)
	j.pass()
	if again := j.finish(); again != 0 {
		r.t.Errorf("%d attempts were made again", again)
	}
}
