package exec

import (
	"log/slog"
	"strings"
	"testing"
)

func TestLogger(t *testing.T) {
	var log strings.Builder
	task := &Task{Log: slog.New(slog.NewTextHandler(&log, nil))}
	first, second := &Operator{ID: 1, Op: "Map"}, &Operator{ID: 2, Op: "Process"}
	task.Logger(first).Info("a")
	task.Logger(second).Info("b")
	if text := log.String(); !strings.Contains(text, "msg=a operator=Map") || !strings.Contains(text, "msg=b operator=Process") {
		t.Error(text)
	}
	if n := testing.AllocsPerRun(100, func() { task.Logger(first).Debug("not shown") }); n > 0 {
		t.Errorf("a disabled record takes %v allocations", n)
	}
}
