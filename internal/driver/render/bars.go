package render

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"fletch/internal/base/text/units"
	"fletch/report"
)

// redraw is the shortest time between two frames.
const redraw = 100 * time.Millisecond

// Terminal sequences that move the cursor and erase (ECMA-48).
const (
	up        = "\r\x1b[%dA"
	eraseLine = "\x1b[K" // to the right of the cursor
	eraseDown = "\x1b[J" // from the cursor
)

// bars shows progress on a terminal: a frame with a line for each stage, redrawn in place. Between two writes the
// cursor is at the start of the line below the frame, so whatever a dying process prints stays readable. Each change is
// a single write that erases no more than it replaces, so the frame does not flicker.
type bars struct {
	display Display
	style   style
	meters  map[int]*meter
	job     report.Job
	drawn   time.Time // zero if nothing is drawn yet
	widths  []int     // of the lines on the screen
}

func newBars(d Display) *bars {
	return &bars{display: d, style: newStyle(d), meters: make(map[int]*meter)}
}

func (b *bars) update(now time.Time, j *report.Job) []byte {
	for i := range j.Stages {
		s := &j.Stages[i]
		if !hasStarted(s) {
			continue
		}
		if b.meters[s.ID] == nil {
			b.meters[s.ID] = &meter{}
		}
		b.meters[s.ID].add(now, s)
	}
	if !b.drawn.IsZero() && now.Sub(b.drawn) < redraw {
		return nil
	}
	b.job, b.drawn = *j, now
	b.job.Stages = slices.Clone(j.Stages) // the caller may change its own slice later
	var out bytes.Buffer
	b.home(&out)
	b.draw(&out)
	return out.Bytes()
}

// log replaces the frame by the lines, and draws the frame below them.
func (b *bars) log(lines []byte) []byte {
	if b.drawn.IsZero() {
		return lines
	}
	out := bytes.NewBuffer(b.done())
	out.Write(lines)
	b.draw(out)
	return out.Bytes()
}

func (b *bars) done() []byte {
	if b.drawn.IsZero() {
		return nil
	}
	var out bytes.Buffer
	b.home(&out)
	out.WriteString(eraseDown)
	return out.Bytes()
}

// home moves the cursor to the first line of the frame. If the terminal has become narrower, it has wrapped the frame's
// lines, as most terminals do.
func (b *bars) home(out *bytes.Buffer) {
	columns, _ := b.display.Size()
	rows := 0
	for _, width := range b.widths {
		rows += max(1, (width+columns-1)/columns)
	}
	if rows > 0 {
		fmt.Fprintf(out, up, rows)
	}
}

// draw writes the frame at the cursor, and erases the rest of an older frame below it.
func (b *bars) draw(out *bytes.Buffer) {
	frame := b.frame()
	b.widths = b.widths[:0]
	for _, l := range frame {
		out.WriteString(l.text.String() + eraseLine + "\n")
		b.widths = append(b.widths, l.width)
	}
	out.WriteString(eraseDown)
}

// frame returns the lines to show. It leaves the terminal's last column and last row free, because writing there may
// wrap or scroll.
func (b *bars) frame() []*line {
	columns, rows := b.display.Size()
	columns, rows = max(1, columns-1), max(1, rows-1)
	shown, left := b.visible(rows)
	if len(shown)+left == 0 {
		l := b.style.line(columns)
		l.add(plainText, fmt.Sprintf("%s  %s  %s", b.style.text(b.job.Name), b.job.State, units.Duration(b.job.Seconds)))
		return []*line{l}
	}
	layout := b.style.layout(columns, b.job.Stages)
	frame := make([]*line, 0, len(shown)+1)
	spare := rows - len(shown) - min(left, 1)
	for _, s := range shown {
		l := b.style.line(columns)
		if loop := loopOf(&b.job, s); loop != nil && !makesCalls(s) {
			l.add(plainText, b.style.text(describeLoop(&b.job, loop)))
		} else {
			layout.stage(l, s, b.meters[s.ID].speed(s))
		}
		frame = append(frame, l)
		if makesCalls(s) && !hasEnded(s) && spare > 0 {
			spare--
			frame = append(frame, b.calls(s, columns))
		}
	}
	if left > 0 {
		l := b.style.line(columns)
		l.add(faint, fmt.Sprintf("and %d more", left))
		frame = append(frame, l)
	}
	return frame
}

// calls returns the second line of a stage that makes calls, with the counts that fit.
func (b *bars) calls(s *report.Stage, columns int) *line {
	text := gap + callProgress(s, b.meters[s.ID].requestRate(s)) + ": " + callCounts(s)
	for len(text) > columns && strings.Contains(text, ", ") {
		text = text[:strings.LastIndex(text, ", ")]
	}
	l := b.style.line(columns)
	l.add(plainText, text)
	return l
}

// visible returns the stages that have started, in order. If they don't fit into the rows, it leaves some out, those
// that have ended first, and returns how many.
func (b *bars) visible(rows int) (shown []*report.Stage, left int) {
	loops := map[*report.Loop]bool{} // that one of their stages stands for
	for i := range b.job.Stages {
		s := &b.job.Stages[i]
		if loop := loopOf(&b.job, s); hasStarted(s) && (loop == nil || !loops[loop] || makesCalls(s)) {
			shown, loops[loop] = append(shown, s), true
		}
	}
	if len(shown) <= rows {
		return shown, 0
	}
	left = len(shown) - (rows - 1) // one row says how many are left out
	drop, kept := left, shown[:0]
	for _, s := range shown {
		if hasEnded(s) && drop > 0 {
			drop--
			continue
		}
		kept = append(kept, s)
	}
	return kept[:len(kept)-drop], left
}
