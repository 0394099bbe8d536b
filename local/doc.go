// Package local runs jobs in this process: the whole engine without Raft and without sockets. It contains the state
// machine and the scheduler of a master, the attempts of a worker, and the loop that connects them.
//
// Main turns a job into a program. Run and Collect are for programs that embed the engine, and for tests.
//
// To follow a job, read run.go, then prepare.go (list and plan), loop.go (schedule), attempts.go (compute) and steps.go
// (publish).
package local
