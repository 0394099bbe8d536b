package connectortest

import (
	"context"
	"slices"

	"fletch/connector"
	"fletch/engine"
	"fletch/fault"
	"fletch/local"
)

func sinkRules[T, R any]() []rule[*sinkJob[T, R]] {
	type job = sinkJob[T, R]
	return []rule[*job]{
		{"one process", "Commit makes the records visible, and Cleanup removes what is staged. Write must read all records, stage them where " +
			"readers don't look, and return a receipt that says where.", func(j *job) {
			j.inOneProcess(func() { j.unchanged("Begin or Write", j.stage); j.finish() })
		}},
		{"many processes", "Each call may run in another process. Keep state in the destination and in receipts, not in variables.",
			func(j *job) { j.stage(); j.finish() }},
		{"losers", "Only the records of the receipts are committed. Stage each attempt under its own name, commit by the receipts, and let Cleanup " +
			"remove the rest.", (*job).losers},
		{"concurrent attempts", "Attempts run at once, also in one process. Give each call of Write its own buffer and connection.", (*job).concurrentAttempts},
		{"repeated Begin", "Begin may be repeated at any time, also concurrently. Create what is missing, and keep what exists.", func(j *job) {
			j.do("a concurrent Begin", j.begin, j.begin, j.begin)
			j.win()
			j.do("Begin after Write", j.begin)
			j.finish()
		}},
		{"repeated Commit", "Commit is repeated if its reply is lost, and must then change nothing and return nil. Record the id in the same " +
			"atomic action that makes the records visible, and look for it first.", (*job).repeatedCommit},
		{"concurrent Commit", "Calls of Commit may overlap. Let a lock or a unique key choose the one that commits, and return nil only once the " +
			"records are visible.", (*job).concurrentCommit},
		{"no records", "A job without records calls Write without any, and commits its receipt. Stage something for it all the same.",
			func(j *job) { j.tasks = [][]T{nil}; j.stage(); j.finish() }},
		{"failed job", "A job that fails leaves the destination as it was. Change it only in Commit, and let Cleanup remove all that the id has staged.",
			func(j *job) { j.other().complete(); j.unchanged("Begin or Write", j.stage); j.clean() }},
		{"repeated Cleanup", "Cleanup may be called without Begin, again, and concurrently. Treat what is missing as removed.", func(j *job) {
			j.other().clean()
			j.stage()
			j.do("Commit", j.commit)
			j.unchanged("a concurrent Cleanup", func() { j.do("a concurrent Cleanup", j.cleanup, j.cleanup, j.cleanup) })
			j.clean()
		}},
		{"two jobs", "Jobs may share a destination. Put the whole id, or a hash of it, into the name of all that is staged.", (*job).twoJobs},
		{"crash in Begin", "Begin is repeated after a crash. It must complete what an earlier call has left half done.",
			func(j *job) { j.call(j.crashing(), "Begin", j.begin); j.stage(); j.finish() }},
		{"crash in Begin of a failed job", "Cleanup must remove what an interrupted Begin has left. Remove each thing if it exists.",
			func(j *job) { j.call(j.crashing(), "Begin", j.begin); j.clean() }},
		{"crash in Write", "An attempt may stop anywhere, and its records may end early. Let Cleanup find its remains by the id, not by a receipt.",
			func(j *job) {
				j.do("Begin", j.begin)
				j.call(j.crashing(), "Write", j.write(j.tasks[0], nil))
				j.win()
				j.finish()
			}},
		{"crash in Commit", "An interrupted Commit has committed all records or none, and is repeated. Make them visible in one atomic action, " +
			"and return a Permanent error only if that has not happened.", (*job).crashInCommit},
		{"crash in Cleanup", "Cleanup is repeated after a crash. Remove last what tells it that there is work left.", func(j *job) {
			j.stage()
			j.do("Write", j.write(j.spare, nil))
			j.do("Commit", j.commit)
			j.unchanged("Cleanup", func() { j.call(j.crashing(), "Cleanup", j.cleanup) })
			j.clean()
		}},
		{"stale calls after success", staleRule, func(j *job) { j.complete(); j.stale() }},
		{"stale calls after failure", staleRule, func(j *job) { j.stage(); j.clean(); j.stale() }},
		{"stale calls without records", staleRule, func(j *job) { j.tasks = [][]T{nil}; j.complete(); j.stale() }},
		{"Commit during Cleanup", "A Commit that the engine has given up on may overlap with Cleanup, and commits all records or none. Let both take " +
			"the same lock, or remove all that is staged in one atomic action.", (*job).commitDuringCleanup},
		{"real job", "The sink must work in a job. The engine's error says what to change.", (*job).realJob},
	}
}

const staleRule = "A process that was cut off may make any call after Cleanup, which must not change the visible records. Let Commit " +
	"fail if any receipt's staged data is missing, even an empty one's."

func (j *sinkJob[T, R]) losers() {
	j.do("Begin", j.begin)
	j.do("Write", j.write(j.tasks[0], nil))
	j.win()
	j.do("Write", j.write(j.tasks[1], nil))
	j.do("Write", j.write(j.spare, nil)) // as after a lost plan; an upsert would hide a loser with the winner's records
	j.finish()
}

func (j *sinkJob[T, R]) concurrentAttempts() {
	j.do("Begin", j.begin)
	j.tasks, j.receipts = append(j.tasks, j.spare), make([]R, 3)
	j.do("a concurrent Write", j.write(j.tasks[0], nil), j.write(j.tasks[0], &j.receipts[0]))
	a, b := j.write(j.tasks[1], &j.receipts[1]), j.write(j.tasks[2], &j.receipts[2])
	j.inOneProcess(func() {
		if j.shared.Concurrency == 1 { // only a process that is cut off exceeds it
			j.do("Write", a)
			j.do("Write", b)
		} else {
			j.do("a concurrent Write", a, b)
		}
	})
	j.finish()
}

func (j *sinkJob[T, R]) repeatedCommit() {
	j.stage()
	j.inOneProcess(func() {
		j.do("Commit", j.commit)
		j.unchanged("a second Commit", func() { j.do("a second Commit", j.commit) })
	})
	j.do("a late Begin", j.begin)
	j.unchanged("a Commit in another process", func() { j.do("a Commit in another process", j.commit) })

	// To replace or upsert twice does harm only if another job has written in between.
	later := j.other()
	later.stage()
	later.do("Commit", later.commit)
	later.do("Cleanup", later.cleanup)
	j.unchanged("a Commit after that of a later job", func() { j.do("a Commit after that of a later job", j.commit) })
	j.clean()
}

func (j *sinkJob[T, R]) concurrentCommit() {
	j.stage()
	for _, err := range j.call(j.t.Context(), "a concurrent Commit", j.commit, j.commit, j.commit) {
		if err == nil {
			j.expect("after concurrent calls of Commit", bagOf(j.tasks...))
		} else if fault.ClassOf(err) == fault.Permanent {
			j.must("a concurrent Commit", err)
		}
	}
	j.finish()
}

func (j *sinkJob[T, R]) twoJobs() {
	other := j.other()
	j.stage()
	other.stage()
	j.do("Commit", j.commit)
	j.do("Cleanup", j.cleanup)
	j.expect("after the first job", bagOf(j.tasks...))
	other.do("Commit of the second job", other.commit)
	j.expect("after the second job", bagOf(j.subject.Records), bagOf(j.spare))
	other.clean()
}

func (j *sinkJob[T, R]) crashInCommit() {
	j.stage()
	switch err := j.call(j.crashing(), "Commit", j.commit)[0]; {
	case err == nil:
		j.expect("after an interrupted Commit has returned nil", bagOf(j.tasks...))
	case fault.ClassOf(err) == fault.Permanent:
		j.expect("after Commit has returned a Permanent error", bag{})
	default:
		j.expect("after an interrupted Commit", bagOf(j.tasks...), bag{})
	}
	j.agree("after an interrupted Commit")
	j.finish()
}

// stale makes the calls of a process that does not know that the job has ended. They may fail.
func (j *sinkJob[T, R]) stale() {
	j.other().complete() // gives a sink that replaces something to lose
	try := func(what string, s step[T, R]) { j.unchanged(what, func() { j.call(j.t.Context(), what, s) }) }
	try("a stale Commit", j.commit)
	try("a stale Write", j.write(j.subject.Records, nil))
	try("a stale Begin", j.begin)
	try("a stale Commit after a stale Begin", j.commit)
	try("a stale Write after a stale Begin", j.write(j.subject.Records, nil))
	try("a stale Commit after a stale Write", j.commit)
	j.clean()
}

func (j *sinkJob[T, R]) commitDuringCleanup() {
	j.stage()
	due, start := context.WithCancel(j.t.Context())
	j.fuse = newFuse(j.t.Context(), j.looks, start)
	j.call(j.t.Context(), "Commit or Cleanup",
		func(_ context.Context, s connector.Sink[T, R]) error { defer start(); return j.commit(j.fuse, s) },
		func(ctx context.Context, s connector.Sink[T, R]) error { <-due.Done(); return j.cleanup(ctx, s) })
	j.expect("after Commit and Cleanup have overlapped", bagOf(j.tasks...), bag{})
	j.agree("after Commit and Cleanup have overlapped")
	j.clean()
	j.unchanged("a stale Commit or Cleanup", func() { j.call(j.t.Context(), "Commit or Cleanup", j.commit, j.cleanup) })
}

func (j *sinkJob[T, R]) realJob() {
	j.runJob(local.Config{})
	j.expect("after the job", bagOf(j.tasks...))
	j.clean()
}

func (j *sinkJob[T, R]) runJob(config local.Config) {
	job := engine.NewJob("connectortest")
	connector.Write(engine.Repartition(engine.FromSlice(job, slices.Concat(j.tasks...)), 3), j.subject.New(job))
	j.must("the job", j.together("the job", func() error { _, err := local.Run(j.t.Context(), job, config); return err })[0])
}
