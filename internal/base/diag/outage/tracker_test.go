package outage

import (
	"fmt"
	"testing"
	"time"
)

func TestTracker(t *testing.T) {
	var tracker Tracker
	for _, step := range []struct {
		second                        int64
		process, answer, event, waits string // without a process, only the time passes
	}{
		{0, "w1", "", "", ""},
		{4, "w1", "503", "waiting for store s: 503", "store s: 503"},
		{5, "w2", "no answer", "", "store s: no answer"},
		{6, "w1", "", "", "store s: no answer"},
		{7, "w2", "503", "", "store s: 503"},
		{9, "w2", "", "store s answers again after 9s", ""},
		{10, "w2", "503", "", ""}, // too soon for another event
		{14, "w2", "503", "waiting for store s: 503", "store s: 503"},
		{21, "", "", "", "store s: 503"},
		{22, "", "", "", ""}, // w2 has given up, which is not a recovery
		{23, "w1", "503", "", "store s: 503"},
		{25, "w3", "", "", "store s: 503"},
		{31, "", "", "store s answers again after 13s", ""}, // w1 is gone
		{40, "w1", "503", "waiting for store s: 503", "store s: 503"},
		{200, "w1", "503", "waiting for store s: 503", "store s: 503"}, // nothing has waited meanwhile
		{201, "w2", "", "", "store s: 503"},
		{202, "w1", "503", "", "store s: 503"},
		{210, "", "", "store s answers again after 6s", ""}, // the attempt on w2 has won
	} {
		now, event := time.Unix(step.second, 0), ""
		events := tracker.Tick(now)
		if step.process != "" {
			events = append(events, tracker.Observe(now, step.process, Status{"s", step.answer, Threshold})...)
		}
		for _, e := range events {
			event += e.Text
		}
		if event != step.event || tracker.Waits() != step.waits {
			t.Errorf("%+v: the event is %q, and the job waits for %q", step, event, tracker.Waits())
		}
	}
}

// TestFlood checks that a job's code can't fill the replicated log with events.
func TestFlood(t *testing.T) {
	var tracker Tracker
	events := 0
	for i := range 1000 {
		for _, answer := range []string{"503", ""} {
			events += len(tracker.Observe(time.Unix(0, 0), "w1", Status{Store: fmt.Sprint(i % 100), Answer: answer}))
		}
	}
	if events != 2*MaxStores {
		t.Errorf("%d events", events)
	}
}

func TestWaitingNamesTheFirstStore(t *testing.T) {
	var tracker Tracker
	if e, ok := tracker.Waiting(); ok {
		t.Errorf("without an outage: %+v", e)
	}
	tracker.Observe(time.Unix(1, 0), "w1", Status{Store: "a", Answer: "timeout"})
	tracker.Observe(time.Unix(2, 0), "w1", Status{Store: "b", Answer: "503"})
	e, _ := tracker.Waiting()
	if e.Store != "a" || e.Answer != "timeout" || e.Text != "waiting for store a: timeout; store b: 503" {
		t.Errorf("got %+v", e)
	}
}
