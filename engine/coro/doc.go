// Package coro schedules coroutines: functions that give up their core at points of their own choosing. This lets a few goroutines run many
// more tasks than there are cores, and a task that waits costs a stack but no core.
//
// # Life of a coroutine
//
// Spawn creates a coroutine from an entry function and makes it ready. A runner resumes it. The entry function then runs until it calls
// Yield (let others run), Await (wait for a future) or returns. Cancel asks the coroutine to end: Yield and Await then return the cause, and
// the entry function unwinds by itself, so that its defers run. Done is closed once the coroutine has ended, in whatever way.
//
//	         Spawn
//	           v         resumed            returns
//	         ready  ---------------->  running  ---->  done
//	          ^  ^        Yield           | |
//	          |  +------------------------+ |
//	          |                             | Await, Join
//	          +----------  parked  <--------+
//	future complete, Cancel
//
// # Runners
//
// A runner is a goroutine that resumes one coroutine at a time. There are as many runners as permits to use a core. The monitor raises the
// flag of a coroutine whose quantum is spent; a hot loop checks the flag once a record. If a coroutine does not come back for long, because
// its code blocks or never checks the flag, the monitor replaces its runner, so that the others go on. Once the coroutine comes back, its
// runner is surplus and ends. Blocking work belongs in Go and Do, which run it on a bounded number of I/O goroutines.
//
// # Order
//
// Ready coroutines wait in queues by job and stage.
//
//   - Among jobs, the one with the least virtual runtime (time used on runners) comes first. A job that is new or returns starts at the
//     minimum of the others. So it cannot starve them with the time it was away, nor be starved for what it used before.
//   - Within a job, later stages come before earlier ones, so that records are consumed before more are made. Cancelled coroutines come
//     first of all, to unwind.
//   - Within a queue the order is first in, first out. There is one exception: a coroutine that has used up its quantum, or has waited,
//     precedes its equals for up to a second of its own time. Otherwise all of them would be half done at once, and compete for caches and
//     memory.
//
// A coroutine that polls in a loop of Yield keeps the earlier stages of its job from running. Await a future instead.
//
// With a Seed, everything runs on one runner, I/O included. A generator replaces what differs from run to run: how long a resume takes,
// whether its quantum expires, and which of a queue's coroutines was ready first. The order then depends on the seed alone, as long as only
// coroutines spawn, cancel and complete.
//
// # Time
//
// A coroutine that yields or waits may be resumed much later, because others use the runners. So code that measures itself reads
// Coroutine.Clock, which leaves that time out.
//
// # Invariants
//
//  1. Only the runner that resumed a coroutine changes its state from running, and only after control has come back. So a future that
//     completes while its coroutine is about to park cannot be missed: it leaves a mark, which the runner sees once it has parked the
//     coroutine.
//  2. No lock is held while a coroutine is created or resumed, or while a function of the caller runs.
//  3. A coroutine runs on an iterator of iter.Pull. The iterator is made when the coroutine is first resumed, and is always run to its end
//     by next. Calling stop would leave its defers unable to wait for their I/O. The one exception is a coroutine that is stuck when the
//     scheduler ends: nothing may touch it while it runs, so it is left alone and ends when it comes back.
//
// A coroutine must not hold a lock while it gives up its runner, because any coroutine that waits for the lock blocks a runner meanwhile.
// It must not switch while its goroutine is locked to a thread, nor inside a callback from C: the Go runtime ends the process.
package coro
