package master

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"fletch/api"
	"fletch/internal/disktest"
	"fletch/master/state"
	"fletch/plugins"
	"fletch/test/fakeworker"
)

const mib = 1 << 20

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

// content returns bytes that differ by name, and their SHA-256.
func content(name string, size int) (data []byte, sum string) {
	data = make([]byte, size)
	copy(data, name)
	hash := sha256.Sum256(data)
	return data, hex.EncodeToString(hash[:])
}

// upload sends the content of a name to the leader.
func (c *cluster) upload(name string, size int) (string, error) {
	data, sum := content(name, size)
	stream, err := c.client().PutPlugin(c.t.Context())
	if err == nil {
		err = api.SendPlugin(sum, int64(size), bytes.NewReader(data), stream.Send)
	}
	if err == nil {
		_, err = stream.CloseAndRecv()
	}
	return sum, err
}

// ship submits a job with files of a size, and returns their SHA-256.
func (c *cluster) ship(job string, size int) (string, error) {
	sum, err := c.upload(job, size)
	if err == nil {
		c.submit(&api.SubmitRequest{
			Id: job, Graph: twoStages(filepath.Join(c.t.TempDir(), "out"), 1), Environment: &api.Environment{Files: sum}, Protocol: 2,
		})
	}
	return sum, err
}

func (c *cluster) mustShip(job string, size int) string {
	c.t.Helper()
	sum, err := c.ship(job, size)
	if err != nil {
		c.t.Fatal(err)
	}
	return sum
}

func (c *cluster) cancel(job string) {
	c.t.Helper()
	if _, err := c.client().CancelJob(c.t.Context(), &api.CancelJobRequest{Id: job}); err != nil {
		c.t.Fatal(err)
	}
	eventually(c.t, "the job is cleaned up", func() (done bool) {
		c.leader().master.replica.Read(func(s *state.Machine) { done = s.Job(job).Status.Ended() && !s.Job(job).Leftovers })
		return done
	})
}

// growLog appends entries of 1 MiB that leave the state as it is.
func (c *cluster) growLog(entries int) {
	c.t.Helper()
	for range entries {
		c.leader().master.replica.Apply(c.t.Context(), state.Cleaned{Job: strings.Repeat("x", mib)})
	}
}

func (m *member) has(sum string) bool {
	_, err := os.Stat(filepath.Join(m.config.Dir, "plugins", sum))
	return err == nil
}

func wantRefusal(t *testing.T, err error) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), "no space left on master") || !strings.Contains(err.Error(), "when other jobs have ended") {
		t.Fatalf("the upload has ended with %v", err)
	}
}

// TestUploadsLeaveRoomForTheLog ships files until they are refused. The log goes on through several files and a snapshot, no running job loses its
// files, and the room comes back when the jobs end.
func TestUploadsLeaveRoomForTheLog(t *testing.T) {
	t.Parallel()
	if !disktest.OwnMounts(t) {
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
	t.Parallel()
	if !disktest.OwnMounts(t) {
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
	t.Parallel()
	if !disktest.OwnMounts(t) {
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

// TestStartWithoutReserve starts on a full disk as earlier versions have left it: the log lacks the space for its next file. Only the log knows
// which uploads may go.
func TestStartWithoutReserve(t *testing.T) {
	t.Parallel()
	if !disktest.OwnMounts(t) {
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

// TestHavePluginAsksOnce checks that a client does not wait for masters that are down. It can upload the plugin to the others meanwhile.
func TestHavePluginAsksOnce(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	m := c.leader().master
	data, sum := content("plugin", 10)
	if err := m.putPlugin(t.Context(), sum, int64(len(data)), bytes.NewReader(data)); err != nil {
		t.Fatal(err)
	}
	var questions atomic.Int32
	c.intercept(m, api.Cluster_HavePlugin_FullMethodName, func(context.Context) error { questions.Add(1); return api.ErrUnreachable })
	reply, err := c.client().HavePlugin(t.Context(), &api.HavePluginRequest{Sha256: sum})
	if err != nil || reply.GetHave() || questions.Load() > 2 {
		t.Errorf("after %d questions to two masters: %v, %v", questions.Load(), reply, err)
	}
}

func TestRetention(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		name                    string
		started, used, released time.Duration // how long ago; a release of 0 is none
		grace                   time.Duration
		idle                    bool
	}{
		{"its job may follow", time.Hour, time.Minute, 0, 0, false},
		{"no job has followed", time.Hour, 3 * time.Minute, 0, 0, true},
		{"the master may not have heard of its job", time.Second, time.Hour, 0, 0, false},
		{"its job has ended", time.Second, 2 * time.Second, time.Second, 0, true},
		{"used again since", time.Hour, time.Second, 2 * time.Second, 0, false},
		{"others may share it", time.Hour, 2 * time.Second, time.Second, time.Minute, false},
	} {
		r := newRetention()
		if r.started = now.Add(-c.started); c.released > 0 {
			r.mu.released["sum"] = release{now.Add(-c.released), c.grace}
		}
		if idle := r.idle(plugins.Stored{Name: "sum", Used: now.Add(-c.used)}); idle != c.idle {
			t.Errorf("%s: idle is %t", c.name, idle)
		}
	}
}
