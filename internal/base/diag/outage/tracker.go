package outage

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"
)

// forgetAfter is how long a process counts as waiting after its last report. It bridges the time between an attempt that gives up and the
// first report of the next one.
const forgetAfter = 2 * Threshold

// staleAfter is how long after its last report an outage without an end can continue. A later failure is a new outage.
const staleAfter = time.Minute

// Tracker follows the outages of one job. It has no clock, and the zero value is ready to use.
type Tracker struct{ outages []*outage }

type outage struct {
	store, answer string
	began, last   time.Time            // of the time in which requests have waited
	waiting       map[string]time.Time // by process: its latest report
	answered      time.Time            // when the store last answered any process; zero before
	ended         time.Time            // when its end was announced; zero before
}

// Event is the beginning or the end of an outage.
type Event struct {
	Level  slog.Level
	Text   string
	Store  string
	Answer string        // only at the beginning
	Lasted time.Duration // only at the end
}

// Observe records a status that a process has reported.
func (t *Tracker) Observe(now time.Time, process string, s Status) []Event {
	// An outage that has ended keeps its place for a while. That limits the rate of events, whatever a job's code reports.
	t.outages = slices.DeleteFunc(t.outages, func(o *outage) bool {
		return !o.ended.IsZero() && now.Sub(o.ended) >= Threshold || s.Answer != "" && now.Sub(o.last) > staleAfter
	})
	if i := slices.IndexFunc(t.outages, func(o *outage) bool { return o.store == s.Store }); i >= 0 {
		t.outages[i].observe(now, process, s)
		return t.outages[i].end(now)
	}
	if s.Answer == "" || len(t.outages) == MaxStores {
		return nil
	}
	o := &outage{store: s.Store, answer: s.Answer, began: now.Add(-s.Waited), last: now, waiting: map[string]time.Time{process: now}}
	t.outages = append(t.outages, o)
	return []Event{{Level: slog.LevelWarn, Text: "waiting for " + o.String(), Store: o.store, Answer: o.answer}}
}

// Tick forgets the processes that have stopped reporting, because they are gone or their requests were cancelled.
func (t *Tracker) Tick(now time.Time) (events []Event) {
	for _, o := range t.outages {
		maps.DeleteFunc(o.waiting, func(_ string, at time.Time) bool { return now.Sub(at) >= forgetAfter })
		events = append(events, o.end(now)...)
	}
	return events
}

// Succeed ends the open outages of a job that succeeds. The result of its last step can overtake the report that
// the store answers again, and an ended job gets no events.
func (t *Tracker) Succeed(now time.Time) (events []Event) {
	for _, o := range t.outages {
		if o.answered = now; len(o.waiting) > 0 {
			o.last = now
		}
		clear(o.waiting)
		events = append(events, o.end(now)...)
	}
	return events
}

// Waits names the stores that the job waits for, with their answers. It returns "" if there are none.
func (t *Tracker) Waits() string {
	var all []string
	for _, o := range t.outages {
		if len(o.waiting) > 0 {
			all = append(all, o.String())
		}
	}
	return strings.Join(all, "; ")
}

// Waiting returns an event with the text of Waits, and the first store that it names.
func (t *Tracker) Waiting() (_ Event, ok bool) {
	for _, o := range t.outages {
		if len(o.waiting) > 0 {
			return Event{Level: slog.LevelWarn, Text: "waiting for " + t.Waits(), Store: o.store, Answer: o.answer}, true
		}
	}
	return Event{}, false
}

func (o *outage) observe(now time.Time, process string, s Status) {
	switch {
	case !o.ended.IsZero():
	case s.Answer != "":
		o.answer, o.waiting[process], o.last = s.Answer, now, now
	default:
		if _, waited := o.waiting[process]; waited {
			o.last = now
		}
		delete(o.waiting, process)
		o.answered = now
	}
}

// end ends the outage if nobody waits and the store has answered. That all requests have given up is not enough. The answer may come
// shortly before the last report, as when a second attempt wins against one that hangs.
func (o *outage) end(now time.Time) []Event {
	if !o.ended.IsZero() || len(o.waiting) > 0 || o.answered.Before(o.last.Add(-forgetAfter)) {
		return nil
	}
	o.ended = now
	lasted := o.last.Sub(o.began).Round(time.Second)
	text := fmt.Sprintf("store %s answers again after %v", o.store, lasted)
	return []Event{{Level: slog.LevelInfo, Text: text, Store: o.store, Lasted: lasted}}
}

func (o *outage) String() string { return "store " + o.store + ": " + o.answer }
