package replica

import (
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/auth/trust"
)

// Messages that raft repeats do not fill the disk.
func TestRepeatedLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		log := newRaftLog(slog.New(slog.NewTextHandler(&out, nil)))
		for range 600 {
			log.Warn("restarting election")
			time.Sleep(time.Second)
		}
		log.Warn("something else")
		if n := strings.Count(out.String(), "restarting election"); n != 10*logLines {
			t.Errorf("%d lines in 10 minutes, want %d", n, 10*logLines)
		}
		if !strings.Contains(out.String(), "something else\" from=raft hidden=55") {
			t.Errorf("the last line does not say what is missing:\n%s", out.String()[strings.LastIndex(out.String(), "time="):])
		}
	})
}

// The last step of a key rotation closes connections, which is no error.
func TestRemovedKey(t *testing.T) {
	var out strings.Builder
	newRaftLog(slog.New(slog.NewTextHandler(&out, nil))).Error("failed to decode incoming command", "error", trust.ErrKeyRemoved)
	if !strings.Contains(out.String(), "level=INFO") {
		t.Errorf("logged %q", out.String())
	}
}

// A master that stops logs no error, but one that can't accept connections does.
func TestClosedPort(t *testing.T) {
	for err, logged := range map[error]bool{&net.OpError{Op: "accept", Err: net.ErrClosed}: false, syscall.EMFILE: true} {
		var out strings.Builder
		newRaftLog(slog.New(slog.NewTextHandler(&out, nil))).Error("failed to accept connection", "error", err)
		if strings.Contains(out.String(), "ERROR") != logged {
			t.Errorf("%v: %q", err, out.String())
		}
	}
}
