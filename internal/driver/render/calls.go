package render

import (
	"fmt"
	"strings"
	"time"

	"fletch/internal/base/text/units"
	"fletch/report"
)

// A stage that makes calls reads all its requests at once and then waits for a service, so its progress is the share of them that is answered.

// CallShare returns the answered share of a job's requests, in which each stage that makes calls counts the same. It returns false if
// there is no such stage. The other stages are left out, because they usually take a small part of the time.
func CallShare(j *report.Job) (share float64, ok bool) {
	stages := 0
	for i := range j.Stages {
		if s := &j.Stages[i]; makesCalls(s) {
			stages++
			share += doneShare(s)
		}
	}
	if j.State == report.Succeeded {
		return 1, stages > 0
	}
	return min(share/float64(max(stages, 1)), 0.99), stages > 0
}

func makesCalls(s *report.Stage) bool { return s.Concurrency > 0 }

// called returns the number of requests whose calls have succeeded or have failed for good.
func called(s *report.Stage) int64 { return s.Metrics.Calls.Done + s.Metrics.Calls.Failed }

func answered(s *report.Stage) int64 { return called(s) + s.Metrics.Calls.Reused }

func meanCallRate(s *report.Stage) float64 { return float64(called(s)) / max(s.Seconds, 0.001) }

// requests returns the number of the stage's requests. While some tasks are not running, it assumes that these have as many as the others.
func requests(s *report.Stage) float64 {
	read := float64(max(s.Metrics.RowsIn, answered(s)))
	if begun := s.Completed + s.Running; begun > 0 && begun < s.Tasks {
		return read * float64(s.Tasks) / float64(begun)
	}
	return read
}

// callRate formats a number of requests a second.
func callRate(rate float64) string {
	switch {
	case rate >= 999.5:
		return units.Count(int64(rate+0.5)) + "/s"
	case rate > 0 && rate < 1:
		return units.Number(rate*60) + "/min"
	}
	return units.Number(rate) + "/s"
}

// callProgress says how far a stage is that answers rate requests a second.
func callProgress(s *report.Stage, rate float64) string {
	text := fmt.Sprintf("%d%%", int(100*doneShare(s)))
	if left := requests(s) - float64(answered(s)); left > 0 && rate > 0 {
		const longest = 100_000 * time.Hour // well within a time.Duration
		text += ", " + units.Duration(min(left/rate, longest.Seconds())) + " left"
	}
	return text
}

// callCounts lists what has become of a stage's requests. It leaves out zeros.
func callCounts(s *report.Stage) string {
	c := &s.Metrics.Calls
	words := []string{exact(c.Done) + " done"}
	add := func(n int64, what string) {
		if n > 0 {
			words = append(words, exact(n)+" "+what)
		}
	}
	add(c.Reused, "reused")
	add(c.Failed, "failed")
	add(c.InFlight, "in flight")
	if s.Running > 0 && c.Started > 0 && c.InFlight == 0 && answered(s) < s.Metrics.RowsIn {
		words = append(words, "waiting for a limit or a retry") // LimitWaitNanos grows only when a wait has ended, which can take hours
	}
	add(c.Retried, "retried")
	if wait := time.Duration(c.LimitWaitNanos / max(c.Started, 1)); wait >= time.Millisecond {
		words = append(words, "mean limit wait "+units.Duration(wait.Seconds()))
	}
	return strings.Join(words, ", ")
}

// callSummary returns the summary's line about a stage, or "" if it has made no calls.
func callSummary(j *report.Job, s *report.Stage) string {
	if !makesCalls(s) || s.Completed+s.Running == 0 {
		return ""
	}
	text := callCounts(s)
	switch {
	case hasEnded(s):
	case j.State == report.Running:
		text += "; " + callProgress(s, meanCallRate(s))
	default: // the counts of attempts that did not finish are only in the journal
		text += " in the " + units.Plural(s.Completed, "finished task")
	}
	return fmt.Sprintf("calls of stage %d: %s\n", s.ID, text)
}
