// Package worker is the agent of one machine. It takes orders from the leader, runs them in executors, and keeps and serves what these have
// written. A step, which lists, stages, publishes or cleans up, passes through the agent like an attempt.
//
//	leader <--- one stream ---> agent --- socket, one per executor ---> executor (child process, one job each)
//	other workers, masters --- HTTP: blocks, logs, health ---> agent
//
// # Concurrency
//
// One goroutine, the loop in agent.go, owns jobs, attempts and executors. Everything else reaches it as a function to call. Around the loop
// run the link to the leader, one actor per executor process, one per plugin that is being fetched, and the HTTP server. Outputs and logs
// have their own locks, because executors and readers use them directly.
//
// The agent forwards most messages without reading them, so it keeps them in their wire format.
//
// # Invariants
//
//  1. Every attempt that was ordered ends exactly once. Until then it is running or waiting. Its end is kept and repeated until the leader
//     has acknowledged it, and names the epoch in which the attempt was ordered. An attempt that is running when its worker restarts has no
//     end: the leader notices the restart and runs the task elsewhere.
//  2. There is at most one stream to a leader, and its orders count for the current epoch only. When a new epoch begins, everything that an
//     older one ran and held is dropped.
//  3. An executor process belongs to one job for life. When it ends, its process group is killed and it is reaped. It does not outlive the
//     agent, however the agent ends.
//  4. A committed output is served until the leader drops it or ends its job, whatever happens to the executor. A graceful shutdown
//     leaves the outputs to the next process: see restart_state.go.
//  5. No decision depends on the time of day.
//
// This package is not an API.
package worker
