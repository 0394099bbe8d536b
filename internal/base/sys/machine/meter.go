package machine

import (
	"os"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/platform"
)

// Meter measures this process together with the programs that it starts.
type Meter struct {
	before     time.Duration // the CPU time at NewMeter
	programCPU time.Duration
	peakBytes  int64
}

// NewMeter returns a meter that has counted no CPU time yet.
func NewMeter() *Meter {
	m := new(Meter)
	m.Sample()
	m.before = m.totalCPU()
	return m
}

// Sample measures the programs that are running. The kernel keeps the other totals, so they can wait until Read.
func (m *Meter) Sample() {
	if platform.HasChildren() {
		tree := TreeUsage(os.Getpid(), 1)
		m.programCPU = max(m.programCPU, tree.ProgramCPU)
		m.peakBytes = max(m.peakBytes, Resident(os.Getpid())+tree.ProgramBytes)
	}
}

// Read returns the CPU time since NewMeter, and the peak of resident memory. A program's memory counts only if it ran during a Sample.
func (m *Meter) Read() (cpu time.Duration, peakBytes int64) {
	m.peakBytes = max(m.peakBytes, platform.PeakMemory())
	return m.totalCPU() - m.before, m.peakBytes
}

func (m *Meter) totalCPU() time.Duration {
	m.programCPU = max(m.programCPU, cpuTimeOf(unix.RUSAGE_CHILDREN))
	return CPUTime() + m.programCPU
}
