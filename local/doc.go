// Package local runs jobs in this process: the whole engine without Raft and without sockets. It contains the state
// machine and the scheduler of a master, the attempts of a worker, and the loop that connects them.
//
// Main turns a job into a program. Run and Collect are for programs that embed the engine, and for tests.
//
// To follow a job, read run.go, then prepare.go (list and plan), loop.go (schedule), attempts.go (compute) and steps.go
// (publish).
//
// # Quarantined records
//
// Config.MaxFailedRecords and Config.MaxFailedShare let a job skip records that fail: see
// docs/guide/jobs.md#records-that-fail. The same rules hold on a cluster.
//
// The share that an input has lost is the sum of two fractions. One is that of the damaged files in the input's bytes
// or files, whichever is greater; a partly lost file counts by its lost bytes. The other is that of the failed records
// in the records that were read, without those that a reader's condition skips.
//
// The job quarantines the record that the stage has read, such as a line, and omits all that any operator would derive
// from it. The exception is a Lookup, Broadcast, MapWith or FilterWith that reads its input again after calls may have
// begun, or whose input comes from a Pipe, a sum of floats or another order-dependent operator. What the first pass has
// derived from the record is then kept.
//
// Of several equal records, only those that fail are quarantined. Records that differ only as 0 and -0, or as nil and
// empty slices, can be confused where their order varies, as after a join. A Sample is drawn as if the input lacked the
// quarantined records, so it chooses other records after the first of them.
//
// A task with a failing record usually runs its functions three times, or five if an equal record does not fail, and
// again if it then finds a damaged file. Millions of failures need temporary disk space, but little memory.
package local
