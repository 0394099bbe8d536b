package client

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"fletch/internal/base/auth/trust"
	"fletch/internal/base/coord/jobid"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/report"
)

// testTimeout is a timeout that no successful test comes near.
const testTimeout = 2 * time.Minute

func TestLeaderIsFound(t *testing.T) {
	c := start(t, 3)
	c.lead(c.masters[2])
	cl := c.client(t, testTimeout, 0) // it knows only a master that does not lead
	j, err := cl.Job(t.Context(), "a-1")
	if err != nil || j.User != "ada" || !j.Submitted.Equal(time.Unix(1, 0)) {
		t.Fatalf("%+v, %v", j, err)
	}
	if c.masters[0].calls != 0 || c.masters[2].calls != 1 {
		t.Errorf("calls: %d, %d, %d", c.masters[0].calls, c.masters[1].calls, c.masters[2].calls)
	}
	// The leader changes between two calls, and the old one names the new one.
	c.lead(c.masters[1])
	if _, err := cl.Job(t.Context(), "a-1"); err != nil {
		t.Fatal(err)
	}
	// The leader is gone.
	c.masters[1].server.Stop()
	c.lead(c.masters[0])
	if _, err := cl.Job(t.Context(), "a-1"); err != nil {
		t.Fatal(err)
	}
}

func TestDial(t *testing.T) {
	c := start(t, 2)
	cl, err := Dial(t.Context(), c.addresses())
	if err != nil {
		t.Fatal(err)
	}
	if err := cl.Close(); err != nil {
		t.Fatal(err)
	}
	for _, addresses := range [][]string{nil, {"host"}, {":1"}, {"host:"}} {
		if _, err := Dial(t.Context(), addresses); err == nil {
			t.Errorf("%q was taken for addresses", addresses)
		}
	}
}

func TestNoLeader(t *testing.T) {
	c := start(t, 2)
	c.lead(nil)
	c.masters[1].server.Stop()
	began := time.Now()
	status, err := c.client(t, 300*time.Millisecond, 0, 1).Status(t.Context())
	var noLeader *NoLeaderError
	if !errors.As(err, &noLeader) || !slices.Equal(noLeader.Tried, c.addresses()) {
		t.Fatalf("%v", err)
	}
	// The last round may end before the connection is refused.
	if !errors.Is(err, api.ErrUnreachable) && !errors.Is(err, context.Canceled) && !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("the reason is %v", err)
	}
	if took := time.Since(began); took < 300*time.Millisecond || took > testTimeout/2 {
		t.Errorf("it took %v", took)
	}
	if status.Cluster != "fake" || len(status.Masters) != 2 {
		t.Errorf("the master that answers was not asked: %+v", status)
	}
}

func TestRemoveMasterAcrossFailover(t *testing.T) {
	c := start(t, 3)
	cl, id := c.client(t, testTimeout, 0, 1), c.masters[2].address
	if status, err := cl.RemoveMaster(t.Context(), id, ""); err != nil || len(status.Masters) != 2 {
		t.Errorf("%+v, %v", status, err)
	}
	if _, err := cl.RemoveMaster(t.Context(), id, ""); err == nil || !strings.Contains(err.Error(), "no such master") {
		t.Errorf("a second command: %v", err)
	}
}

// TestForeignMaster knows an address that another cluster has taken over. Only if all masters are foreign, nothing helps.
func TestForeignMaster(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Setenv("FLETCH_SECRET", "")
	if _, err := trust.Own(nil); err != nil {
		t.Fatal(err)
	}
	other, err := trust.New()
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() {
		foreign := trust.NewCredentials(trust.Identity{Role: trust.Master, Name: "m1"}, func() *trust.Secret { return other })
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			foreign.Server(context.Background(), conn) // the client refuses it
			conn.Close()
		}
	})
	t.Cleanup(func() {
		l.Close()
		serving.Wait()
	})
	c := start(t, 1)
	c.lead(nil)
	time.AfterFunc(time.Second, func() { c.lead(c.masters[0]) })
	for _, test := range []struct {
		masters []string
		want    bool
	}{{[]string{l.Addr().String(), c.masters[0].address}, true}, {[]string{l.Addr().String()}, false}} {
		cl, err := New(Config{Masters: test.masters, Timeout: testTimeout})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := cl.Job(t.Context(), "a-1"); (err == nil) != test.want || err != nil && !strings.Contains(err.Error(), "does not belong to this cluster") {
			t.Errorf("%d masters: %v", len(test.masters), err)
		}
		if err := cl.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestFrozenMasters(t *testing.T) {
	c := start(t, 1)
	c.freeze(c.masters[0])
	_, err := c.client(t, 300*time.Millisecond, 0).Job(t.Context(), "a-1")
	if _, ok := errors.AsType[*NoLeaderError](err); !ok {
		t.Fatal(err)
	}
}

func TestContextEnds(t *testing.T) {
	c := start(t, 1)
	c.lead(nil)
	cause := errors.New("enough")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(cause)
	if _, err := c.client(t, testTimeout, 0).Job(ctx, "a-1"); !errors.Is(err, cause) {
		t.Fatal(err)
	}
}

func TestFrozenLeaderIsLeft(t *testing.T) {
	c := start(t, 3)
	cl := c.client(t, testTimeout, 0, 1, 2)
	if _, err := cl.Job(t.Context(), "a-1"); err != nil {
		t.Fatal(err)
	}
	c.freeze(c.masters[0])
	c.lead(c.masters[1])
	if _, err := cl.Job(t.Context(), "a-1"); err != nil {
		t.Fatal(err)
	}
	if c.masters[1].calls != 1 {
		t.Error("another master was asked")
	}
}

func TestRefusalIsFinal(t *testing.T) {
	c := start(t, 1)
	_, err := c.client(t, testTimeout, 0).Job(t.Context(), "b-1")
	if _, ok := errors.AsType[*api.NotFound](err); !ok || c.masters[0].calls != 1 {
		t.Fatalf("%v after %d calls", err, c.masters[0].calls)
	}
}

func TestSubmitIsSentAgain(t *testing.T) {
	c := start(t, 2)
	c.mu.breakAt = 1
	s := Submission{ID: jobid.New("a job"), Graph: &plan.Graph{Job: "a job"}}
	warnings, err := c.client(t, testTimeout, 0, 1).Submit(t.Context(), s)
	if err != nil || len(warnings) != 1 || c.mu.submitted[s.ID] != 2 {
		t.Fatalf("%q, %v, %v", warnings, err, c.mu.submitted)
	}
}

func TestWatchGoesOn(t *testing.T) {
	c := start(t, 2)
	c.mu.states, c.mu.breakAt = []string{"waiting", "running", "succeeded"}, 2
	var seen []report.State
	last, err := c.client(t, testTimeout, 0).Watch(t.Context(), "a-1", func(j report.Job) { seen = append(seen, j.State) })
	// The client may leave the first master before it has read both of that master's states.
	want := []report.State{"waiting", "running", "succeeded"}
	first := min(max(len(seen)-len(want), 0), 2)
	if err != nil || last.State != report.Succeeded || !slices.Equal(seen, slices.Concat(want[:first], want)) {
		t.Fatalf("%q, %v", seen, err)
	}
}

func TestLogsGoOn(t *testing.T) {
	c := start(t, 2)
	c.mu.breakAt = 3
	for i := range 6 {
		c.mu.logs = append(c.mu.logs, &api.LogLine{Worker: fmt.Sprint("w", i%2), Text: fmt.Sprint(i), TimeUnixNanos: 1})
	}
	var seen []string
	err := c.client(t, testTimeout, 0).Logs(t.Context(), "a-1", false, func(l LogLine) error {
		seen = append(seen, l.Text)
		return nil
	})
	if err != nil || !slices.Equal(seen, []string{"0", "1", "2", "3", "4", "5"}) {
		t.Fatalf("%q, %v", seen, err)
	}
	full := errors.New("pipe is closed")
	if err := c.client(t, testTimeout, 1).Logs(t.Context(), "a-1", false, func(LogLine) error { return full }); !errors.Is(err, full) {
		t.Fatal(err)
	}
}

// TestStatus gets workers and jobs from the leader, also after another master has become it.
func TestStatus(t *testing.T) {
	c := start(t, 2)
	client := c.client(t, testTimeout, 1)
	for i, m := range c.masters {
		c.lead(m)
		s, err := client.Status(t.Context())
		if err != nil || s.Leader != m.address || len(s.Workers) != 1 || s.Workers[0].PID != 42 || len(s.Jobs) != 1 || !s.Masters[i].Leader {
			t.Fatalf("master %d leads: %+v, %v", i, s, err)
		}
	}
}

func TestPutPlugin(t *testing.T) {
	c := start(t, 2)
	c.mu.breakAt = 2 // chunks
	data := bytes.Repeat([]byte("plugin"), 500_000)
	path := filepath.Join(t.TempDir(), "job.so")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	cl := c.client(t, testTimeout, 0)
	sum := sha256.Sum256(data)
	sha := hex.EncodeToString(sum[:])
	if err := cl.PutPlugin(t.Context(), path, sha); err != nil || !bytes.Equal(c.mu.plugins[sha], data) {
		t.Fatalf("%s with %d bytes, %v", sha, len(c.mu.plugins[sha]), err)
	}
	calls := c.masters[1].calls
	if err := cl.PutPlugin(t.Context(), path, sha); err != nil || c.masters[1].calls != calls+1 {
		t.Fatalf("%v: %d calls for a plugin that the cluster has", err, c.masters[1].calls-calls)
	}
}

// TestLeavePlugin has a master on the same machine that names a place for the plugin. If that does not work, the plugin is sent.
func TestLeavePlugin(t *testing.T) {
	data := []byte("a plugin")
	sum := sha256.Sum256(data)
	sha := hex.EncodeToString(sum[:])
	tests := []struct {
		name string
		put  func(*Client, context.Context, string, string) error
		as   string // the place, below the test's directory
		left bool
		same bool // as the client's file
	}{
		{"copied", (*Client).PutPlugin, ".left-1", true, false},
		{"linked", (*Client).GivePlugin, ".left-1", true, true},
		{"sent", (*Client).GivePlugin, "missing/.left-1", false, false},
		{"no place for plugins", (*Client).GivePlugin, "ls", false, false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			path, place := filepath.Join(dir, "job.so"), filepath.Join(dir, test.as)
			if err := os.WriteFile(path, data, 0o600); err != nil {
				t.Fatal(err)
			}
			c := start(t, 1)
			c.mu.place = place
			if err := test.put(c.client(t, testTimeout, 0), t.Context(), path, sha); err != nil || !bytes.Equal(c.mu.plugins[sha], data) {
				t.Fatalf("the cluster has %q: %v", c.mu.plugins[sha], err)
			}
			ours, err := os.Stat(path)
			if err != nil {
				t.Fatal(err)
			}
			left, err := os.Stat(place)
			if (err == nil) != test.left || os.SameFile(ours, left) != test.same {
				t.Errorf("left is %v, %v", left, err)
			}
		})
	}
}
