//go:build integration

package master

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"fletch/internal/base/sys/disktest"
	"fletch/internal/cluster/api"
	"fletch/master/state"
	"fletch/test/fakeworker"
	"fletch/test/harness"
)

// onDisks gives the masters disks of these sizes in MiB.
func onDisks(t *testing.T, sizes ...int64) func(*Config) {
	return func(c *Config) { c.Dir, sizes = disktest.Small(t, sizes[0]*mib), sizes[1:] }
}

// filled waits until each master holds its whole reserve.
func (c *cluster) filled() {
	c.t.Helper()
	c.leader()
	for _, m := range c.masters {
		eventually(c.t, "the reserve is full", func() bool { s := m.master.replica.Space(); return s.Missing == 0 && s.Held <= 48*mib })
	}
}

// growLog appends entries of 1 MiB that leave the state as it is.
func (c *cluster) growLog(entries int) {
	c.t.Helper()
	for range entries {
		c.leader().master.replica.Apply(c.t.Context(), state.Cleaned{Job: strings.Repeat("x", mib)})
	}
}

// TestUploadsLeaveRoomForTheLog ships files until they are refused. The log goes on through several files and a snapshot, no running job loses its
// files, and the room comes back when the jobs end.
func TestUploadsLeaveRoomForTheLog(t *testing.T) {
	if !disktest.OwnMountsInParallel(t) {
		return
	}
	for name, disks := range map[string]func(*testing.T) func(*Config){
		"different sizes": func(t *testing.T) func(*Config) { return onDisks(t, 90, 100, 130) },
		"one file system": func(t *testing.T) func(*Config) {
			dir := disktest.Small(t, 270*mib)
			return func(c *Config) { c.Dir = filepath.Join(dir, c.ID) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, 3, disks(t))
			c.filled()
			for _, m := range c.masters { // no grace ends by itself
				m.master.retention.mu.Lock()
				m.master.retention.started = time.Now().Add(time.Hour)
				m.master.retention.mu.Unlock()
			}
			c.idleWorker()
			var shipped []string
			for {
				sum, err := c.ship(fmt.Sprint("job-", len(shipped)), 8*mib)
				if err != nil {
					wantRefusal(t, err)
					break
				}
				shipped = append(shipped, sum)
			}
			if len(shipped) < 2 {
				t.Fatalf("there was room for %d uploads", len(shipped))
			}
			c.growLog(70)
			for i, sum := range shipped {
				holders := 0
				for _, m := range c.masters {
					if m.has(sum) {
						holders++
					}
				}
				if holders < 2 {
					t.Errorf("%d masters have the files of running job %d", holders, i)
				}
				c.cancel(fmt.Sprint("job-", i))
			}
			for _, m := range c.masters {
				eventually(t, "the files are removed", func() bool { return !m.has(shipped[0]) && !m.has(shipped[len(shipped)-1]) })
			}
			c.mustShip("last", 8*mib)
		})
	}
}

// TestConcurrentUploads begins more uploads than fit. Those that are admitted complete.
func TestConcurrentUploads(t *testing.T) {
	if !disktest.OwnMountsInParallel(t) {
		return
	}
	c := newCluster(t, 1, onDisks(t, 100)) // 32 MiB are for uploads
	c.filled()
	m := c.masters[0].master
	const size = 10 * mib
	var uploads sync.WaitGroup
	var rest []func() error
	errs := make([]error, 5)
	for i := range errs {
		data, sum := content(fmt.Sprint(i), size)
		r, w := io.Pipe()
		uploads.Go(func() {
			errs[i] = m.putPlugin(t.Context(), sum, size, r)
			r.CloseWithError(errTest)
		})
		if _, err := w.Write(data[:1]); err == nil {
			rest = append(rest, func() error { _, err := w.Write(data[1:]); return errors.Join(err, w.Close()) })
		}
	}
	for _, send := range rest {
		if err := send(); err != nil {
			t.Error(err)
		}
	}
	uploads.Wait()
	if err := errors.Join(errs[:3]...); err != nil {
		t.Error(err)
	}
	wantRefusal(t, errs[3])
	wantRefusal(t, errs[4])
	if promised := m.space.promised.Load(); promised != 0 {
		t.Errorf("%d bytes are still promised", promised)
	}
}

// TestDiskFilledByOthers keeps taking all free space. The master goes on, also after a restart.
func TestDiskFilledByOthers(t *testing.T) {
	if !disktest.OwnMountsInParallel(t) {
		return
	}
	c := newCluster(t, 1, onDisks(t, 100))
	c.filled()
	m := c.masters[0]
	stop := c.worker(&fakeworker.Worker{ID: "w1", Slots: 2, Attempt: succeed})
	plugin, err := c.plugin(c.client())
	if err != nil {
		t.Fatal(err)
	}
	disktest.Fill(t, m.config.Dir)
	_, err = c.upload("files", mib)
	wantRefusal(t, err)
	if _, err := c.client().Submit(t.Context(), &api.SubmitRequest{Id: "job", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 1), Plugin: plugin}); err != nil {
		t.Fatal(err)
	}
	if j := c.wait("job"); j.GetState() != "succeeded" {
		t.Errorf("the job is %s", j.GetState())
	}
	stop()
	m.stop()
	disktest.Fill(t, m.config.Dir)
	c.start(m)
	c.growLog(100)
	c.wait("job")
}

// TestStartWithoutReserve starts on a full disk whose reserve is gone: the log lacks the space for its next file. Only the log knows
// which uploads may go.
func TestStartWithoutReserve(t *testing.T) {
	if !disktest.OwnMountsInParallel(t) {
		return
	}
	c := newCluster(t, 1, onDisks(t, 130))
	c.filled()
	c.idleWorker()
	m := c.masters[0]
	running, ended := c.mustShip("running", 4*mib), c.mustShip("ended", 20*mib) // the least recently used one is needed
	release := m.master.retention.hold(ended)
	defer release()
	c.cancel("ended")
	c.growLog(15)
	log := filepath.Join(m.config.Dir, "raft", "log", "*.wal")
	m.master.replica.Apply(t.Context(), state.Cleaned{Job: strings.Repeat("x", 2*mib)})
	var files []string
	eventually(t, "the log has a second file", func() bool { files, _ = filepath.Glob(log); return len(files) == 2 })
	m.stop()
	if err := errors.Join(os.Truncate(files[1], 0), os.Remove(filepath.Join(m.config.Dir, "raft", "reserve"))); err != nil {
		t.Fatal(err)
	}
	disktest.Fill(t, m.config.Dir)
	c.start(m)
	if j, err := c.client().GetJob(t.Context(), &api.GetJobRequest{Id: "running"}); err != nil || j.GetState() != "running" {
		t.Errorf("the job is %s: %v", j.GetState(), err)
	}
	if !m.has(running) || m.has(ended) {
		t.Errorf("the master has the files of the running job: %t, and of the ended one: %t", m.has(running), m.has(ended))
	}
	if _, err := c.client().Submit(t.Context(), &api.SubmitRequest{Id: "new", Graph: twoStages(t.TempDir(), 1)}); err == nil || !strings.Contains(err.Error(), "takes no jobs") {
		t.Errorf("a new job without space for the log's next file: %v", err)
	}
}

// TestUploadsLeaveRoomForOthers has no quotas.
func TestUploadsLeaveRoomForOthers(t *testing.T) {
	if !disktest.OwnMountsInParallel(t) {
		return
	}
	c := newTeam(t, 1, onDisks(t, 100)) // 32 MiB are for uploads
	c.filled()
	var anns []string
	for i := range 7 { // alone, she may fill the disk
		anns = append(anns, c.mustPut("ann", fmt.Sprint(i), 4*mib))
	}
	harness.Must(t, c.add("ann", "a", anns[0], ""))
	bobs := c.mustPut("bob", "plugin", 10*mib)
	if m := c.masters[0]; !m.has(anns[0]) || m.has(anns[1]) {
		t.Error("bob's upload has not replaced the oldest unused one of ann")
	}
	harness.Must(t, c.add("bob", "b", bobs, ""))
	_, err := c.put("ann", "small", 1000)
	refused(t, err, "are kept for other users")
	c.mustPut("eve", "small", 1000)
}

// TestLargestUserMakesRoom has several users who are about to submit a job, and one who has filled the disk.
func TestLargestUserMakesRoom(t *testing.T) {
	if !disktest.OwnMountsInParallel(t) {
		return
	}
	c := newTeam(t, 1, onDisks(t, 100))
	c.filled()
	var awaited []string
	for i := range 7 {
		awaited = append(awaited, c.mustPut(fmt.Sprint("user", i), fmt.Sprint(i), 3*mib+1))
	}
	c.mustPut("ann", "large", 9*mib)
	harness.Must(t, c.add("eve", "e", c.mustPut("eve", "small", 10), ""))
	c.mustPut("bob", "plugin", 3*mib)
	if has := api.Each(awaited, c.masters[0].has); slices.Contains(has, false) || c.uploaded("ann") != 0 {
		t.Errorf("the master has %v, and ann %d bytes", has, c.uploaded("ann"))
	}
}
