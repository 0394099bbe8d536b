package render

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"fletch/internal/base/text/units"
	"fletch/report"
)

// quiet is the shortest time between two lines about a stage that neither starts nor ends.
const quiet = 5 * time.Second

// plain shows progress as lines of text: one when a stage starts, one when it ends, and a few in between.
type plain struct {
	style   style
	stages  map[int]*stageState
	loops   map[string]*stageState // by name
	waiting time.Time              // when the last line about a job without a running stage was due
}

// stageState is what plain has printed about a stage.
type stageState struct {
	meter meter
	said  time.Time
	ended bool
}

func newPlain(d Display) *plain {
	return &plain{style: newStyle(d), stages: make(map[int]*stageState), loops: make(map[string]*stageState)}
}

func (p *plain) update(now time.Time, j *report.Job) []byte {
	var b bytes.Buffer
	for i := range j.Stages {
		switch s := &j.Stages[i]; {
		case !hasStarted(s):
		case loopOf(j, s) != nil:
			p.loop(&b, now, j, loopOf(j, s))
		default:
			p.stage(&b, now, s)
		}
	}
	if len(p.stages)+len(p.loops) == 0 {
		p.wait(&b, now, j)
	}
	return b.Bytes()
}

func (p *plain) log(lines []byte) []byte { return lines }

func (p *plain) done() []byte { return nil }

func (p *plain) stage(b *bytes.Buffer, now time.Time, s *report.Stage) {
	known := p.stages[s.ID]
	if known == nil {
		known = &stageState{said: now}
		p.stages[s.ID] = known
		fmt.Fprintf(b, "stage %d started: %s, %s\n", s.ID, p.style.text(s.Name), units.Plural(s.Tasks, "task"))
	}
	known.meter.add(now, s)
	switch ended := hasEnded(s); {
	case ended && !known.ended:
		fmt.Fprintf(b, "stage %d done: %s\n", s.ID, p.facts(s, known))
	case !ended && known.ended:
		fmt.Fprintf(b, "stage %d runs again: %s\n", s.ID, p.facts(s, known))
	case !ended && now.Sub(known.said) >= quiet:
		fmt.Fprintf(b, "stage %d: %s\n", s.ID, p.facts(s, known))
	default:
		return
	}
	known.said, known.ended = now, hasEnded(s)
}

// loop prints a loop in place of its stages.
func (p *plain) loop(b *bytes.Buffer, now time.Time, j *report.Job, l *report.Loop) {
	key := fmt.Sprint(l.Name, l.Stages[0])
	if known := p.loops[key]; known == nil || known.ended != l.Ended || !l.Ended && now.Sub(known.said) >= quiet {
		p.loops[key] = &stageState{said: now, ended: l.Ended}
		fmt.Fprintln(b, p.style.text(describeLoop(j, l)))
	}
}

func (p *plain) facts(s *report.Stage, known *stageState) string {
	words := []string{units.Plural(s.Tasks, "task")}
	if !hasEnded(s) {
		words[0] = ofTasks(s.Completed, s.Tasks) + " tasks"
	}
	if makesCalls(s) {
		words = append(words, units.Plural(exact(s.Metrics.RowsIn), "request"), known.meter.speed(s), units.Duration(s.Seconds))
		if !hasEnded(s) {
			words = append(words, callProgress(s, known.meter.requestRate(s)))
		}
		return strings.Join(words, ", ") + "; calls: " + callCounts(s)
	}
	if s.Progress > 0 {
		words = append(words, fmt.Sprintf("%d%%", int(100*doneShare(s))))
	}
	words = append(words, units.Plural(units.Count(s.Metrics.RowsIn), "row"))
	if read := s.Metrics.BytesIn; read > 0 {
		bytes := units.Bytes(read)
		if s.ExpectedBytes > read && !hasEnded(s) && s.Progress == 0 {
			bytes += " of " + units.Bytes(s.ExpectedBytes)
		}
		words = append(words, bytes, known.meter.speed(s))
	}
	return strings.Join(append(words, units.Duration(s.Seconds)), ", ")
}

// wait prints from time to time that nothing has started.
func (p *plain) wait(b *bytes.Buffer, now time.Time, j *report.Job) {
	if p.waiting.IsZero() {
		p.waiting = now
	}
	if now.Sub(p.waiting) >= quiet {
		p.waiting = now
		fmt.Fprintf(b, "%s: %s, %s\n", p.style.text(j.Name), j.State, units.Duration(j.Seconds))
	}
}
