package master

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
	"fletch/master/state"
)

const mib = 1 << 20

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
			Id: job, Graph: twoStages(filepath.Join(c.t.TempDir(), "out"), 1), Environment: &api.Environment{Files: sum},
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

// TestHavePluginAsksOnce checks that a client does not wait for masters that are down. It can upload the plugin to the others meanwhile.
func TestHavePluginAsksOnce(t *testing.T) {
	t.Parallel()
	c := newSteadyCluster(t)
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
