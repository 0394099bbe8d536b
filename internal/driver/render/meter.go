package render

import (
	"time"

	"fletch/internal/base/text/units"
	"fletch/report"
)

// A rate covers the last rateSpan, or less at the start, but at least minRateSpan. Samples are at least rateInterval apart. A single call may
// take longer than rateSpan, so the rate of calls covers callRateSpan.
const (
	rateSpan     = 4 * time.Second
	callRateSpan = time.Minute
	minRateSpan  = time.Second
	rateInterval = 250 * time.Millisecond
)

// meter measures how fast one stage reads, or how fast its calls answer requests. Reused results don't count: they come all at once
// whenever a task starts, or starts again.
type meter struct {
	samples []sample // the first is the latest one that is at least a span old, if there is one
}

type sample struct {
	at    time.Time
	count int64 // bytes or requests
}

// add records how far the stage is. If that is less than before, work was lost, and the measurement starts again.
func (m *meter) add(now time.Time, s *report.Stage) {
	count, span := s.Metrics.BytesIn, rateSpan
	if makesCalls(s) {
		if count, span = called(s), callRateSpan; count == 0 {
			return // saved results are being read
		}
	}
	n := len(m.samples)
	if n > 0 && count < m.samples[n-1].count {
		m.samples, n = m.samples[:0], 0
	}
	if n > 0 && now.Sub(m.samples[n-1].at) < rateInterval {
		return
	}
	m.samples = append(m.samples, sample{now, count})
	for len(m.samples) > 2 && now.Sub(m.samples[1].at) >= span {
		m.samples = m.samples[1:]
	}
}

// speed returns the rate of the last seconds. If the stage has ended, or there are too few samples, it returns the rate
// of the whole stage.
func (m *meter) speed(s *report.Stage) string {
	if makesCalls(s) {
		return callRate(m.requestRate(s))
	}
	n := len(m.samples)
	if hasEnded(s) || n == 0 || m.samples[n-1].at.Sub(m.samples[0].at) < minRateSpan {
		return speed(s.Metrics.BytesIn, s.Seconds)
	}
	first, last := m.samples[0], m.samples[n-1]
	if last.count == 0 {
		return ""
	}
	if first.count == last.count {
		return units.Number(0) + " MB/s"
	}
	return speed(last.count-first.count, last.at.Sub(first.at).Seconds())
}

// requestRate is speed for a stage that makes calls, in requests a second.
func (m *meter) requestRate(s *report.Stage) float64 {
	n := len(m.samples)
	if hasEnded(s) || n == 0 || m.samples[n-1].at.Sub(m.samples[0].at) < minRateSpan {
		return meanCallRate(s)
	}
	first, last := m.samples[0], m.samples[n-1]
	return float64(last.count-first.count) / last.at.Sub(first.at).Seconds()
}
