package worker

import (
	"sync/atomic"
	"time"

	"fletch/api"
	"fletch/internal/machine"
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
	var counted time.Duration
	for ending := c.ending; ; {
		select {
		case <-ticks.C:
		case <-ending:
			ending = nil
		case <-exited:
			return
		}
		if c.outputs.Load() == nil { // a spare is idle
			continue
		}
		if total := machine.TreeCPUTime(c.process.pid()); total > counted {
			u.cpuNanos.Add(int64(total - counted))
			counted = total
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
