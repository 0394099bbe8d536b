package journal

import (
	"fmt"
	"strconv"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/base/text/truncate"
	"fletch/master/state"
)

// Attempt is an attempt that has ended. A job may have many, so its line is short: the values alone, in the order of columns. Times are in
// microseconds.
type Attempt struct {
	Stage, Task   int
	Run           string // the rest of the attempt's name: stage attempt, term and number
	Worker        string // empty in one process
	Start         int64  // when it was ordered, after the submission of the job
	Time          int64  // until it ended
	Outcome       string
	Wait          int64 // part of Time, as are the next three and Paused; the operators took the rest
	Read          int64
	Spill         int64
	Write         int64
	RowsIn        int64
	BytesIn       int64
	RowsOut       int64
	BytesOut      int64
	ShuffledBytes int64
	SpilledBytes  int64
	PeakBytes     int64
	Error         string          // missing or empty unless it failed
	Calls         plan.CallCounts // missing if they are zero
	Paused        int64           // may be missing if it is zero
	OperatorTimes map[int]int64   // by node; missing if none was measured
	Undone        bool            // its output was lost later, and the task ran again; not in the line
}

// columns names the values in the line of an attempt.
var columns = [...]string{
	"stage", "task", "run", "worker", "start", "time", "outcome", "wait", "read", "spill", "write",
	"rows_in", "bytes_in", "rows_out", "bytes_out", "shuffled_bytes", "spilled_bytes", "peak_bytes", "error", "calls",
	"paused", "operator_times",
}

// The outcomes of attempts.
const (
	OK         = "ok"
	Failed     = "failed"
	Lost       = "lost"       // with its worker
	Stopped    = "stopped"    // its result was not needed any more
	Unfinished = "unfinished" // it still ran when the job failed or was cancelled
)

// maxError limits the text of an attempt's error in bytes. The end of the job has the whole error that ended it.
const maxError = 1000

// attempts appends the attempts whose end a command reports.
func (w *Writer) attempts(dst []byte, c state.Command, changed bool, err error) []byte {
	none := &plan.Metrics{}
	switch c := c.(type) {
	case state.Commit:
		switch {
		case changed && err == nil: // a commit may make its own task run again
			w.count(&c.Result)
			a := w.attempt(c.Attempt, c.Worker, c.Ordered, c.At, &c.Result.Metrics)
			a.OperatorTimes = map[int]int64{}
			for _, t := range c.Result.OperatorTimes {
				a.OperatorTimes[t.Node] = t.Nanos / 1000
			}
			return a.append(dst, OK, "")
		case fenced(err):
			return w.attempt(c.Attempt, c.Worker, c.Ordered, c.At, &c.Result.Metrics).append(dst, Stopped, "")
		}
	case state.Fail:
		switch {
		case changed:
			return w.attempt(c.Attempt, c.Worker, c.Ordered, c.At, none).append(dst, Failed, c.Message)
		case fenced(err):
			return w.attempt(c.Attempt, c.Worker, c.Ordered, c.At, none).append(dst, Stopped, "")
		}
	case state.Lose:
		for _, o := range c.Running {
			if o.Attempt.Job == w.job && err == nil {
				dst = w.attempt(o.Attempt, c.Worker, o.At, c.At, readBy(o)).append(dst, Lost, "")
			}
		}
	}
	return dst
}

// unfinished appends the attempts that still ran when a command ended the job.
func (w *Writer) unfinished(dst []byte, c state.Command, end state.Change) []byte {
	var running []state.Ordered
	switch c := c.(type) {
	case state.Fail:
		running = c.Running
	case state.Cancel:
		running = c.Running
	case state.Expire:
		running = c.Running
	}
	for _, o := range running {
		if !end.Before.HasEnded(o.Attempt) { // it may have since the command was made
			dst = w.attempt(o.Attempt, o.Worker, o.At, end.After.Finished, readBy(o)).append(dst, Unfinished, "")
		}
	}
	return dst
}

func readBy(o state.Ordered) *plan.Metrics {
	return &plan.Metrics{RowsIn: o.Rows, BytesIn: o.Bytes, Calls: o.Calls}
}

// attempt describes an attempt that has ended at a time.
func (w *Writer) attempt(id state.AttemptID, worker string, ordered, at time.Time, m *plan.Metrics) *Attempt {
	took := time.Duration(m.RunNanos)
	if !ordered.IsZero() {
		took = max(at.Sub(ordered), took)
	}
	a := &Attempt{
		Stage: id.Stage, Task: id.Task, Run: fmt.Sprintf("%d.%d.%d", id.StageAttempt, id.Term, id.Number), Worker: worker,
		Start: w.at(at.Add(-took)), Time: took.Microseconds(), Read: m.ReadNanos / 1000, Spill: m.SpillWaitNanos / 1000, Write: m.WriteNanos / 1000,
		RowsIn: m.RowsIn, BytesIn: m.BytesIn, RowsOut: m.RowsOut, BytesOut: m.BytesOut, ShuffledBytes: m.ShuffleBytes, SpilledBytes: m.SpilledBytes,
		PeakBytes: m.PeakBytes, Calls: m.Calls, Paused: m.PausedNanos / 1000,
	}
	if m.RunNanos > 0 {
		a.Wait = a.Time - (m.RunNanos-m.WaitNanos)/1000 // includes the time until the worker began with it
	}
	return a
}

// append appends the attempt's line to dst.
func (a *Attempt) append(dst []byte, outcome, message string) []byte {
	text := func(s string) { dst = append(append(append(dst, '"'), s...), `",`...) } // a name without characters to escape
	numbers := func(all ...int64) {
		for _, n := range all {
			dst = append(strconv.AppendInt(dst, n, 10), ',')
		}
	}
	dst = append(dst, '[')
	numbers(int64(a.Stage), int64(a.Task))
	text(a.Run)
	text(a.Worker)
	numbers(a.Start, a.Time)
	text(outcome)
	numbers(a.Wait, a.Read, a.Spill, a.Write, a.RowsIn, a.BytesIn, a.RowsOut, a.BytesOut, a.ShuffledBytes, a.SpilledBytes, a.PeakBytes)
	dst = dst[:len(dst)-1]
	message = truncate.Marked(message, maxError, " …")
	hasTimes := a.Paused > 0 || len(a.OperatorTimes) > 0
	hasCalls := a.Calls != plan.CallCounts{}
	if message != "" || hasCalls || hasTimes {
		dst = appendJSON(append(dst, ','), message)
	}
	if hasCalls {
		dst = appendJSON(append(dst, ','), a.Calls)
	} else if hasTimes {
		dst = append(dst, ",null"...)
	}
	if hasTimes {
		dst = strconv.AppendInt(append(dst, ','), a.Paused, 10)
	}
	if len(a.OperatorTimes) > 0 {
		dst = appendJSON(append(dst, ','), a.OperatorTimes)
	}
	return append(dst, "]\n"...)
}
