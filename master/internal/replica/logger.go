package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"fletch/internal/base/auth/trust"
)

// raftLog writes the messages of raft and its stores to a slog.Logger. Warnings and errors keep their level, and
// information becomes debug. Raft's own debug and trace messages are dropped.
type raftLog struct {
	to *slog.Logger

	mu          sync.Mutex
	periodStart time.Time      // the current period
	texts       map[string]int // how often each text was logged or hidden in this period
	hidden      int            // since the last line
}

// If a master was removed but still runs, it and all others log the same messages about once a second, as long as it
// runs. So only a few lines with the same text are logged in each period.
const (
	logPeriod = time.Minute
	logLines  = 5
)

func newRaftLog(to *slog.Logger) hclog.Logger {
	l := hclog.NewInterceptLogger(&hclog.LoggerOptions{Name: "raft", Output: io.Discard})
	l.RegisterSink(&raftLog{to: to})
	return l
}

// Accept implements hclog.SinkAdapter.
func (l *raftLog) Accept(name string, level hclog.Level, msg string, args ...any) {
	to := slog.LevelDebug
	switch {
	case level < hclog.Info:
		return
	case msg == "failed to accept connection" && hasError(args, net.ErrClosed): // the master stops, and its port is closed first
	case hasError(args, trust.ErrKeyRemoved): // expected in the last step of a key rotation
		to = slog.LevelInfo
	case level >= hclog.Error:
		to = slog.LevelError
	case level == hclog.Warn:
		to = slog.LevelWarn
	}
	ctx := context.Background()
	if !l.to.Enabled(ctx, to) {
		return
	}
	hidden, ok := l.allow(msg)
	if !ok {
		return
	}
	out := []any{"from", name}
	if hidden > 0 {
		out = append(out, "hidden", hidden)
	}
	for _, arg := range args {
		if f, ok := arg.(hclog.Format); ok && len(f) > 0 {
			arg = fmt.Sprintf(fmt.Sprint(f[0]), f[1:]...)
		}
		out = append(out, arg)
	}
	l.to.Log(ctx, to, msg, out...)
}

func hasError(args []any, target error) bool {
	return slices.ContainsFunc(args, func(arg any) bool {
		err, ok := arg.(error)
		return ok && errors.Is(err, target)
	})
}

// allow reports whether a text may be logged again, and how many lines were hidden since the last logged one.
func (l *raftLog) allow(text string) (hidden int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := time.Now(); now.Sub(l.periodStart) >= logPeriod {
		l.periodStart, l.texts = now, map[string]int{}
	}
	if l.texts[text]++; l.texts[text] > logLines {
		l.hidden++
		return 0, false
	}
	hidden, l.hidden = l.hidden, 0
	return hidden, true
}
