// Package sim runs whole clusters in one goroutine, thousands of them in a minute. All decisions are made by the real code: package state
// on every master, packages lead and schedule on the leader, and package ratelimit there and in executors.
// Everything else is simulated: clocks, which may be wrong; a network that
// delays messages, loses connections and may work in one direction only; Raft's promises; workers that speak the real protocol and hold
// blocks; storage; clients. Everything that happens is an event in one queue, and all random choices come from one seed. So the same seed
// gives the same events, and the same hash of the trace.
//
//	world      the queue of events, the clock and the random choices
//	faults     what goes wrong, and when
//	network    hosts, connections, calls      process   runs, is stopped as by SIGSTOP, ends
//	raft       terms and the log              replica   a master's copy of the state
//	master     what package master builds around a lead.Coordinator      connection   its end of a worker's stream
//	worker     an agent; link: its connection to the leader; leaving, handover; attempt and step: what it runs
//	teams      users with quotas, workers that differ, and their invariants
//	builds     the planners of masters, whose rules differ
//	job        a random graph; its answer     records, operators, connector: what attempts do with data
//	loop       rounds and their invariant      pieces: checkpoints and saved states
//	calls      an attempt's calls and saved results      executor  their waits for limits      service: their invariants
//	checksums  functions whose attempts differ, and their invariant
//	checks     the invariants, with attempt_checker and journals; planned_failures: the failures that are no bugs
//
// Most worlds are small, because a small one shows the same bugs as a large one, but sooner. Every thousandth seed has thousands of
// workers.
//
// A schedule begins with faults. Their kinds, number and length are random. Then they stop for a healthy core: a quorum of the masters and
// at least one worker. The other machines stay unreachable. The core has to finish all jobs and to clean up.
//
// # Invariants
//
// They are checked with each committed command, each attempt that begins, each call, and each job that ends:
//
//  1. A task has one winner within each attempt at its stage.
//  2. A job whose submission was acknowledged exists, and is only cancelled if a client asked for that.
//  3. A job that has succeeded has published the right records exactly once, each of them as often as is right, and with them
//     the records on which functions fail. Any other job has published nothing, unless it was ended while a commit rolled back, and says so.
//  4. Finished and running work is not repeated, unless its output was lost and is needed, or it has read something that can't be
//     made again in the same way. A new leader waits until the workers have said what they run.
//  5. An attempt neither wins nor counts as failed if its worker was declared lost or restarted after the attempt was ordered.
//  6. What a winner has read from an order-dependent stage is still valid output, and the same holds for everything that its
//     producers have read. In the end all readers of a task have the records of its last winner, even if functions
//     differ in each attempt.
//  7. No worker runs more attempts than it has slots, besides those that make calls, and twice as many extra ones.
//  8. After the last job nothing is left: no attempts, no blocks, no parts that will never be published. Only a worker that begins
//     an output after its job has ended may leave it staged.
//  9. One leader has at most two attempts of a task running, and second attempts take at most a quarter of the slots.
//  10. A task only fails for its own faults, and a job also for its deadline. Neither fails for faults of the network, of masters or of
//     lost workers. Letting a worker leave costs no task anything.
//  11. All replicas have the same state at the same entry of the log, also after a restart from a snapshot.
//  12. When the faults have stopped, all jobs end, and a task is finished at least every five minutes until then.
//  13. The journal of a job that has succeeded has exactly one attempt for each task whose result counts.
//  14. The calls of a bucket that start in any interval keep to its limit, with the tolerance that package ratelimit states. What a
//     leader grants after a later one has begun to lead, for example because it was stopped, keeps to the limit on its own.
//  15. No call starts during a pause that its executor was asked for, or that its worker has heard of. Without faults, all have heard of
//     it after 5 ms.
//  16. A task that makes calls does not wait for a slot. A leader orders no attempt at it beside one that it knows of.
//  17. A call is repeated only if its attempt was lost or stopped before it had saved the result, or if two leaders have ordered its task.
//  18. A commit is ordered only after it is decided, and a clean-up only after the job's end.
//  19. The attempts that one leader has ordered keep to the concurrency of connectors.
//  20. A loop goes back only if its state is lost, and then to the last saved one, unless what it has read can't be made again in the same
//     way. No blocks or pieces that count are freed with the earlier rounds.
//  21. If workers only leave with notice, and one stays, no finished task runs again and no loop goes back.
//  22. A task runs only on a worker with its labels, and with the memory for it beside the other tasks there. A dedicated worker runs no others.
//  23. No leader gives a user more slots than their limit. Users who want more than there are get them by weight, of each kind of worker, and
//     also after a change of leader (TestShares).
//
// # Running it
//
//	go test ./test/sim                                                            the schedules from seed 1 on
//	FLETCH_TEST_SEED=5000 go test ./test/sim -run TestSchedules -schedules 10000  the long run, from seed 5000 on
//	FLETCH_TEST_SEED=17 go test ./test/sim -run TestSchedules -v -schedules 1     schedule 17, with what the masters log
//
// This package is not an API.
package sim
