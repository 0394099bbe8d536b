package worker

import (
	"sync/atomic"
	"time"

	"fletch/internal/base/sys/machine"
	"fletch/internal/cluster/api"
)

// usage adds up what the worker's executors have used. It is safe for concurrent use.
type usage struct {
	cpuNanos      atomic.Int64
	receivedBytes atomic.Int64 // from stores and other workers
	writtenBytes  atomic.Int64 // to stores
}

// began is when this process did.
var began = time.Now()

// cpuInterval is how often the CPU time of an executor is read.
const cpuInterval = 250 * time.Millisecond

// meter counts the CPU time of an executor, with the programs that it starts, until it has exited. It polls, because getrusage counts
// a child only after its end.
func (u *usage) meter(c *child, exited <-chan struct{}) {
	ticks := time.NewTicker(cpuInterval)
	defer ticks.Stop()
	for ending := c.ending; ; {
		select {
		case <-ticks.C:
		case <-ending:
			ending = nil
		case <-exited:
			return
		}
		if c.outputs.Load() != nil { // a spare is idle
			u.read(c)
		}
	}
}

// read counts the CPU time that an executor has used since the last reading, and measures the memory of its programs.
func (u *usage) read(c *child) {
	own := 1
	if c.hasInit {
		own++
	}
	tree := machine.TreeUsage(c.process.pid(), own)
	c.programBytes.Store(tree.ProgramBytes)
	total := int64(tree.OwnCPU + tree.ProgramCPU)
	for counted := c.cpuNanos.Load(); total > counted; counted = c.cpuNanos.Load() {
		if c.cpuNanos.CompareAndSwap(counted, total) {
			u.cpuNanos.Add(total - counted)
		}
	}
}

// cpuTime returns the CPU time of the agent and its executors.
func (u *usage) cpuTime() time.Duration { return machine.CPUTime() + time.Duration(u.cpuNanos.Load()) }

// usageReport returns the totals for a heartbeat.
func (a *agent) usageReport() *api.Usage {
	return &api.Usage{
		UptimeNanos: int64(time.Since(began)), CpuNanos: int64(a.usage.cpuTime()), Cores: int32(a.config.Parallelism),
		ReceivedBytes: a.usage.receivedBytes.Load(), SentBytes: a.usage.writtenBytes.Load() + a.blocks.SentBytes(),
	}
}

// jobUsage is what a job has used on this worker. The loop owns it.
type jobUsage struct {
	cpuNanos  int64 // of its executors that have ended
	peakBytes int64
}

// notePeak records that a job's executor and its programs have this much memory, beside the job's blocks.
func (j *job) notePeak(resident int64) {
	j.usage.peakBytes = max(j.usage.peakBytes, resident+j.outputs.bytes.Load())
}

// measure reads what a job's executor has used. It is called when the last of the job's attempts here ends, because a short job ends between
// two of the regular readings.
func (a *agent) measure(c *child) {
	a.usage.read(c)
	c.job.notePeak(machine.Resident(c.pid()) + c.programBytes.Load())
}

// jobUsages returns what each job has used, for a heartbeat.
func (a *agent) jobUsages() (all []*api.JobUsage) {
	for id, j := range a.jobs {
		m := &api.JobUsage{Job: id, CpuNanos: j.usage.cpuNanos, PeakBytes: j.usage.peakBytes, MemoryBytes: j.outputs.bytes.Load(), DiskBytes: a.disk.last.jobs[id].bytes}
		if j.child != nil {
			m.CpuNanos += j.child.cpuNanos.Load()
			m.MemoryBytes += j.child.used() + j.child.programBytes.Load()
		}
		all = append(all, m)
	}
	return all
}
