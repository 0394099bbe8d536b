package contest

import (
	"time"

	"fletch/bench/proc"
)

// meterInterval is the time between two measurements. A measurement takes a few hundred system calls.
const meterInterval = 50 * time.Millisecond

// meter measures how much memory processes and their descendants use together. It may miss a peak that is shorter than
// meterInterval.
type meter struct {
	roots []int
	peak  int64
	err   error         // of the first measurement that failed
	end   chan struct{} // closed by stop
	ended chan struct{} // closed when the meter has stopped
}

// startMeter starts a goroutine, which ends before stop returns.
func startMeter(roots []int) *meter {
	m := &meter{roots: roots, end: make(chan struct{}), ended: make(chan struct{})}
	go m.run()
	return m
}

func (m *meter) run() {
	defer close(m.ended)
	ticker := time.NewTicker(meterInterval)
	defer ticker.Stop()
	for m.err == nil {
		var bytes int64
		bytes, m.err = proc.Memory(m.roots...)
		m.peak = max(m.peak, bytes)
		select {
		case <-ticker.C:
		case <-m.end:
			return
		}
	}
}

// stop stops the meter and returns the largest measured amount.
func (m *meter) stop() (peakBytes int64, err error) {
	close(m.end)
	<-m.ended
	return m.peak, m.err
}
