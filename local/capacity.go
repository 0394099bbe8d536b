package local

import (
	"fletch/internal/base/data/budget"
	"fletch/internal/base/sys/machine"
	"fletch/worker/attempt"
)

// capacity says how many attempts run at once.
type capacity struct {
	poolBytes int64 // the memory that they share

	// seats is the number that compute: one per core, or fewer if each would have too little memory. Sources read ahead
	// anyway, and the tables of more attempts would compete for memory and caches.
	seats int
	// slots is twice that, so that the next attempt is ready when memory is released.
	slots int
	// aside is how many more may wait for an object store, each blocking an I/O goroutine.
	aside int
}

func (c *Config) capacity() capacity {
	pool := attempt.PoolBytes(c.MemoryBytes)
	seats := budget.Seats(pool, c.Parallelism, c.Parallelism)
	return capacity{poolBytes: pool, seats: seats, slots: 2 * seats, aside: budget.MostAside(pool, seats)}
}

// callTasks returns the number of tasks that wait for services, and so fill no slot.
func (p *prepared) callTasks() (n int) {
	for i := range p.stages {
		if p.stages[i].MakesCalls(p.graph) {
			n += p.stages[i].Partitions
		}
	}
	return n
}

// blockBytes limits the blocks in memory. The others go to files.
func (c *Config) blockBytes() int64 { return min(c.MemoryBytes/5, max(c.MemoryBytes/8, 32<<20)) }

// limitMemory divides the memory that the job's resources leave. It may be called from any goroutine.
func (l *loop) limitMemory(engineBytes, processBytes int64) {
	left := l.config
	left.MemoryBytes = engineBytes
	l.attempts.SetPoolLimit(attempt.PoolBytes(engineBytes))
	l.attempts.Shuffle.SetMemory(left.blockBytes(), 0) // no blocks come from other processes
	if left.ownsHeap {
		machine.LimitProcess(processBytes + l.attempts.Shuffle.ExcessBytes()) // or the collector would run all the time
	}
}
