// Package runs keeps the record of a job's unfinished runs: their names, times and files, the job that holds each of
// them, and what their tries have staged and decided. It knows no outputs. The steps of a job call Read and Watch
// before package decide, then Claim, Decide, Mark and Release, and act on what these return. The protocol and the
// format: docs/format/runs.md.
//
// # Invariants
//
//  1. The record changes only by compare-and-swap. Only the holder of a run decides it or marks its outputs, so a
//     takeover ends the old holder's say.
//  2. An output is in the record before it is begun, and stays there until what it has staged is removed.
//  3. All outputs of a try are durable and decided before the first one is committed. An output is marked as committing
//     before its commit.
//  4. What is staged for a decided output is removed only once that is marked as published, or has certainly not been
//     committed and is given up. So a sink can always be asked about a commit that is in doubt, by repeating it.
//  5. An exclusive run is claimed only while no other such run has a holder, and while the decided outputs are as its
//     listing has seen them.
//
// A late call of Claim may restore a run that has ended. That has nothing decided, so the next job removes it when its
// lease has expired.
package runs
