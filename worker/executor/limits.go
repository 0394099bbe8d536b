package executor

import (
	"runtime/debug"

	"fletch/internal/base/sys/machine"
	"fletch/internal/cluster/api"
	"fletch/worker/attempt"
)

// limits is what the executor may use of the machine. The agent changes it when executors start and end.
type limits struct{ memoryBytes, taskBytes, aloneBytes int64 } // as in api.SetLimits

// leastHeap keeps the garbage collector from running all the time if many executors share little memory. It does not
// give attempts more than the agent has granted.
const leastHeap = 32 << 20

// set changes the limit. It applies to the garbage collector at once.
func (l *limits) set(m *api.SetLimits) {
	if l.taskBytes > 0 && m.GetTaskBytes() == 0 {
		debug.FreeOSMemory() // other jobs get that memory now, and an idle process collects no garbage
	}
	*l = limits{m.GetMemoryBytes(), m.GetTaskBytes(), m.GetAloneBytes()}
	machine.LimitHeap(max(l.memoryBytes, leastHeap) + l.taskBytes)
}

// aheadShare is the fraction of the block memory that is for blocks fetched from other workers.
const aheadShare = 4

// aheadBytes returns the memory for blocks from other workers.
func (l *limits) aheadBytes() int64 { return attempt.BlockBytes(l.memoryBytes) / aheadShare }

// shuffleBytes returns the memory for blocks until their attempt is committed. After that the agent holds them.
func (l *limits) shuffleBytes() int64 { return attempt.BlockBytes(l.memoryBytes) - l.aheadBytes() }

// poolBytes returns the memory that attempts share.
func (l *limits) poolBytes() int64 { return attempt.PoolBytes(l.memoryBytes) }

// limit applies the executor's limits to the job, less what its resources reserve.
func (j *job) limit(l limits) {
	j.attempts.Ledger.SetTotal(l.memoryBytes, func(engineBytes, processBytes int64) {
		left := limits{memoryBytes: engineBytes}
		j.attempts.SetPoolLimit(left.poolBytes())
		j.attempts.Shuffle.SetMemory(left.shuffleBytes(), left.aheadBytes())
		machine.LimitHeap(max(processBytes, leastHeap) + l.taskBytes)
	})
}
