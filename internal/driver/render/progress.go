package render

import (
	"bytes"
	"cmp"
	"io"
	"slices"
	"sync"
	"time"

	"fletch/internal/base/text/terminal"
	"fletch/report"
)

// Progress shows the progress of one job. It is safe for concurrent use, so log lines may come from any goroutine.
type Progress struct {
	mu struct {
		sync.Mutex
		w       io.Writer
		view    view
		line    []byte        // an unfinished log line, not shown yet
		shown   *report.Event // the latest event that was shown, or that existed at the first update; nil before
		printed string        // the text of the latest event that was shown
		waits   waits
		closed  bool
	}
}

// waits is what the job waits for, according to the last update.
type waits struct {
	text  string
	since time.Time
	shown bool
}

// waitsFor is how long a job has to wait before that is shown. Between stages it always waits for a moment.
const waitsFor = 3 * time.Second

// view is one of the two ways to show progress. Its methods return what to write, all at once.
type view interface {
	update(now time.Time, j *report.Job) []byte
	// log inserts complete lines between the earlier and the later output.
	log(lines []byte) []byte
	done() []byte
}

// NewProgress returns a Progress that writes to w: bars on a terminal, plain lines elsewhere. It ignores errors of w,
// because they don't matter for the job.
func NewProgress(w io.Writer, d Display) *Progress {
	p := &Progress{}
	p.mu.w = w
	if d.Size == nil {
		p.mu.view = newPlain(d)
	} else {
		p.mu.view = newBars(d)
	}
	return p
}

// Update shows the current state of the job. Call it several times a second, and once more when the job has ended.
func (p *Progress) Update(now time.Time, j report.Job) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.mu.closed {
		p.showEventsLocked(j.Events)
		p.showWaitsLocked(now, j.Waits)
		p.writeLocked(p.mu.view.update(now, &j))
	}
}

// showEventsLocked shows events that are new since the previous update as log lines.
func (p *Progress) showEventsLocked(events []report.Event) {
	shown := p.mu.shown
	if len(events) == 0 {
		p.mu.shown = cmp.Or(shown, &report.Event{})
		return
	}
	last := events[len(events)-1]
	p.mu.shown = &last
	if shown == nil {
		return
	}
	fresh := slices.Index(events, *shown) + 1 // all of them if the old one has been forgotten
	for _, e := range events[fresh:] {
		p.mu.printed = e.Text
		p.writeLocked(p.mu.view.log([]byte(terminal.Line(e.Text) + "\n")))
	}
}

// Write makes a Progress the writer of a log. Lines appear complete, above the bars. An unfinished line waits for its
// end, or for Done.
func (p *Progress) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mu.closed {
		return p.mu.w.Write(b)
	}
	end := bytes.LastIndexByte(b, '\n') + 1
	if end == 0 {
		p.mu.line = append(p.mu.line, b...)
		return len(b), nil
	}
	lines := append(p.mu.line, b[:end]...)
	_, err := p.mu.w.Write(p.mu.view.log(lines))
	p.mu.line = append(lines[:0], b[end:]...)
	return len(b), err
}

// Done removes the bars and completes an unfinished line. Later output goes straight through.
func (p *Progress) Done() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mu.closed {
		return
	}
	p.mu.closed = true
	p.writeLocked(p.mu.view.done())
	if len(p.mu.line) > 0 {
		p.writeLocked(append(p.mu.line, '\n'))
	}
}

// showWaitsLocked shows once what a job waits for if it can't continue by itself.
func (p *Progress) showWaitsLocked(now time.Time, text string) {
	w := &p.mu.waits
	if text != w.text {
		*w = waits{text: text, since: now}
	}
	if text != "" && !w.shown && p.mu.printed != "waiting for "+text && now.Sub(w.since) >= waitsFor {
		w.shown = true
		p.writeLocked(p.mu.view.log([]byte("waiting: " + terminal.Line(text) + "\n")))
	}
}

func (p *Progress) writeLocked(b []byte) {
	if len(b) > 0 {
		p.mu.w.Write(b) //nolint:errcheck // this is where errors would be shown
	}
}
