package machine

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Meter measures this process together with the programs that it starts.
type Meter struct {
	CPU       time.Duration // between NewMeter and the last Sample
	PeakBytes int64         // the most that was resident; programs count only if they run during a Sample

	before time.Duration
}

// NewMeter returns a meter that has counted no CPU time yet.
func NewMeter() *Meter {
	m := new(Meter)
	m.Sample()
	m.before, m.CPU = m.CPU, 0
	return m
}

// Sample updates the meter.
func (m *Meter) Sample() {
	programs := cpuTimeOf(unix.RUSAGE_CHILDREN)
	if hasChildren() {
		tree := TreeUsage(os.Getpid(), 1)
		programs, m.PeakBytes = max(programs, tree.ProgramCPU), max(m.PeakBytes, Resident(os.Getpid())+tree.ProgramBytes)
	}
	m.CPU, m.PeakBytes = max(m.CPU, CPUTime()+programs-m.before), max(m.PeakBytes, PeakMemory())
}

// hasChildren is much cheaper than asking each thread in /proc. It neither waits nor reaps a child.
func hasChildren() bool {
	return !errors.Is(unix.Waitid(unix.P_ALL, 0, new(unix.Siginfo), unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil), unix.ECHILD)
}
