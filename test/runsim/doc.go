// Package runsim simulates the life of a nightly pipeline, to check that exit code 0 means that the rows are right.
//
// A history is a script of events. Each command in it is a call of local.Run, so the real code lists, decides, stages
// and commits. The disk, the object store and the database are in memory, and time is simulated.
//
//	pipeline daily dir db  # each night's files are appended to a directory and a database
//	run kill=2+0           # the job dies just before its second commit
//	remove dir
//	run succeeds           # must write the directory again
//
// After the last line, the pipeline has to recover: frozen processes continue, the user finishes the failed commands,
// and each job runs for one more night.
//
//	pipeline.go       the traits of the first line, and changes to the code and the arguments
//	events.go         the verbs of the other lines, their options, and which are ordinary and so must not stop a job
//	supplier.go       changes to the input; output.go has those to the outputs
//	generate.go       makes a script from a seed; limits.go has the combinations that are not played
//	world.go          plays a script, and shows the oracle what happens
//	job.go            the pipeline's jobs; command.go, repair.go, tool.go and process.go start them
//	user.go           the ways past a stop, chosen without reading it. TestAdvice follows the messages
//	internal/oracle   the rules
//	internal/sched    processes, time and faults
//	internal/backend  the disk, the store, the table and the database
//
// # When a history fails
//
// The test shrinks it to a script, which needs no seed. Save that as testdata/right/NAME.txt, and play it:
//
//	go test ./test/runsim -run Scripts/NAME -v          # events and messages
//	go test ./test/runsim -run Scripts/NAME -v -calls   # also each call, with its position
//
// An event that starts a job takes one fault of package sched, at a position. kill=0+0 is the process's first call,
// kill=2+0 the one that would commit its second output, and kill=2+1 the next. Positions near a commit survive changes
// to the code. The script goes on when the job has ended, or is frozen or stalled.
//
// "make soak RUN=runs" plays 100,000 histories of a new seed, RUN=each-call injects each fault at each call, and
// RUN=planted checks that histories find the faults in test/safeguards/planted_test.go.
//
// # What the simulator needs from the code
//
// TestDeterminism plays histories twice, and compares every call. So the code of inputs, runs and commits must reach
// files only through package vfs, draw random values from crypto/rand, and make no calls in the order of a map. It must
// hold no contended sync.Mutex during I/O, because testing/synctest can't see that wait.
//
// # Limits
//
// Other tests cover clusters, Iceberg, PostgreSQL, connectors as sources, multipart uploads and quarantines. Histories
// avoid what no recorded state can show:
//
//   - a file, an output or a job that is both renamed and changed
//   - a short file that is read after a longer one which begins with it
//   - for a database without state: an unnamed load before an incremental run, two overlapping replacements, and a
//     change before --resume
//   - another command for outputs that are named after the job's time, or the loss of those times
//
// This package is not an API.
package runsim
