package master

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/journal"
	"fletch/master/state"
)

// TestKeptLogsAreLimited has more workers leave with endless logs than the leader has room for.
func TestKeptLogsAreLimited(t *testing.T) {
	const workers = maxKeptBytes/journal.MaxLogBytes + 1
	line := &api.LogLine{Text: strings.Repeat("x", 1000)}
	tooMany := journal.MaxLogBytes / len(line.GetText())
	var kept keptLogs
	kept.add(keptLog{job: "small", user: "bob", bytes: keptOverhead})
	for i := range workers {
		log := keptLog{job: "j", incarnation: fmt.Sprint(i)}
		for range tooMany {
			if log.err = log.add(line); log.err != nil {
				break
			}
		}
		kept.add(log)
	}
	if _, err := kept.get("j", state.Worker{Incarnation: "0"}); !errors.Is(err, errGone) {
		t.Errorf("the oldest log: error %v, want it to be gone", err)
	}
	if _, err := kept.get("small", state.Worker{}); err != nil {
		t.Errorf("the log of another user: %v", err)
	}
	lines, err := kept.get("j", state.Worker{Incarnation: fmt.Sprint(workers - 1)})
	if !errors.Is(err, errLongLog) || len(lines) < tooMany/2 || len(lines) >= tooMany {
		t.Errorf("the latest log has %d of %d lines and the error %v, want its beginning", len(lines), tooMany, err)
	}
}

// TestManySmallKeptLogs times out if each eviction sorts all logs.
func TestManySmallKeptLogs(t *testing.T) {
	var kept keptLogs
	for range maxKeptBytes / keptOverhead * 5 / 4 {
		kept.add(keptLog{bytes: keptOverhead})
	}
	if kept.mu.bytes > maxKeptBytes || kept.mu.bytes != keptOverhead*len(kept.mu.logs) {
		t.Errorf("%d logs count as %d bytes", len(kept.mu.logs), kept.mu.bytes)
	}
}
