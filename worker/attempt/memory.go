package attempt

import "runtime"

// A process divides its memory. Half is the pool that attempts take from, and up to a fifth is for blocks of the
// shuffle. The rest is for what is not counted: the program, values of user code, and garbage.

// PoolBytes returns how much of a process's memory is its pool.
func PoolBytes(memory int64) int64 { return memory / 2 }

// CoreBlockBytes is how much memory for blocks lets the tasks of one core write and fetch them in large portions.
const CoreBlockBytes = 16 << 20

// BlockBytes returns how much of an executor's memory is for blocks of the shuffle. More does not pay: committed blocks are copied
// into the agent's memory, which is no faster than a file that the kernel caches.
func BlockBytes(memory int64) int64 {
	return min(memory/5, int64(max(runtime.GOMAXPROCS(0), 8))*CoreBlockBytes)
}
