package executor

import (
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"fletch/internal/base/text/logtext"
	"fletch/internal/cluster/api"
)

// recordBytes is the longest text of a log record. The rest is cut off. Longer attributes are left out, because a part
// of them would not be JSON.
const recordBytes = 8 << 10

// attemptLog receives what one attempt logs.
type attemptLog struct {
	attempt string
	out     *outbox
	dropped atomic.Int64 // records that found no room since the last one that did
}

func (x *executor) newLog(attempt string) *attemptLog {
	return &attemptLog{attempt: attempt, out: x.out}
}

// add adds a record. It never waits. If there is no room, the record is dropped, and the next one that finds room says
// how many are missing.
func (l *attemptLog) add(r logtext.Record) {
	records := []*api.LogRecord{l.record(r)}
	dropped := l.dropped.Swap(0)
	if dropped > 0 {
		records = []*api.LogRecord{l.lost(dropped), records[0]}
	}
	if !l.out.addLog(records...) {
		l.dropped.Add(dropped + 1)
	}
}

// end reports records that were dropped since the last one.
func (l *attemptLog) end() {
	if dropped := l.dropped.Swap(0); dropped > 0 {
		l.out.add(&api.ExecutorMessage{Message: &api.ExecutorMessage_Log{Log: l.lost(dropped)}})
	}
}

func (l *attemptLog) record(r logtext.Record) *api.LogRecord {
	m := &api.LogRecord{
		Attempt: l.attempt, TimeUnixNanos: r.Time.UnixNano(), Level: r.Level.String(),
		Text: shortened(r.Text), Message: shortened(r.Message),
	}
	if len(r.Attrs) <= recordBytes {
		m.Attrs = api.Text(r.Attrs)
	}
	return m
}

func shortened(text string) string {
	if cut := len(text) - recordBytes; cut > 0 {
		text = fmt.Sprintf("%s... (%d bytes more)", text[:recordBytes], cut)
	}
	return api.Text(text)
}

func (l *attemptLog) lost(dropped int64) *api.LogRecord {
	return l.record(warningNow(fmt.Sprintf("%d log records are missing here: the job logged faster than they could be sent", dropped)))
}

// warningNow returns a record of the executor itself.
func warningNow(text string) logtext.Record {
	return logtext.Record{Time: time.Now(), Level: slog.LevelWarn, Message: text, Text: text}
}
