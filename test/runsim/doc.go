// Package runsim simulates the life of a nightly pipeline, to check that exit code 0 means that the rows are right.
//
// Each command is a call of local.Run, so the real code lists, decides, stages and commits. The disk, the object store
// and the database are in memory, and a history is reproducible from its script alone.
//
//	generate.go       makes a script from a seed
//	events.go         the verbs of scripts
//	world.go          plays a script, and shows the oracle what happens
//	facts.go          the outcome of a history
//	job.go            the pipeline's jobs
//	advice.go         the user, who does what error messages say
//	repair.go         redos and rebuilds; abandon.go gives up runs
//	internal/oracle   the rules
//	internal/sched    processes, time and faults
//	internal/backend  the disk, the store, the table and the database
//
// See docs/internals/run-simulator.md. This package is not an API.
package runsim
