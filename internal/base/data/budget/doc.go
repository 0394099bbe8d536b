// Package budget grants the memory of one process to the attempts that run in it. A Pool has a limit in bytes. Each attempt joins it
// with a Share, and an operator takes what it keeps from its attempt's Share before it allocates.
//
// # What the pool covers
//
//	of a process's memory         is for                                                   when it is used up
//	half                          the pool: hash tables, groups, sorted records, readers   the operator spills, or waits
//	                              of runs, buffers of the shuffle's writer, long lines,
//	                              decompression
//	a fifth, at most 128 MiB      blocks of the shuffle: see package shuffle               blocks go to files
//	(an eighth in package local)
//	the rest                      the program, values that user code keeps, garbage        the collector works harder
//
// What user code keeps is not counted, unless the job declares it: see Ledger.
// A worker ends an executor that outgrows its part: see package worker.
//
// # The rule
//
// With N shares joined, each may hold an Nth of the limit, so a share that is alone may hold all of it. When others join, a share that
// holds more is refused from then on and has to spill. At most Seats shares join at a time, so that each can have 32 MiB, or 16 MiB where
// there is one share a core. Further attempts wait for a seat. Each share has a guaranteed minimum, the limit divided by the seats
// (Share.Sure). Below its minimum a share is refused only because others have not yet released what they held before. Await waits until
// they have. Apache Spark's ExecutionMemoryPool has the same rule, but no bound on the number of shares.
//
// # Why nothing waits forever
//
// A refused share must release memory, by spilling or by handing records on, or wait for its guaranteed minimum. For more, see Loans.
// Suppose that all shares waited. Then each would hold and want no more than its minimum. The minimums together do not exceed the limit, so
// one of them would be granted. Hence some share is running and holds more than its minimum. It can only shrink, as it is refused, and it
// ends with its attempt.
//
// # Loans
//
// An attempt that needs more than its minimum at once, as for a large record, raises its guarantee with Share.Borrow, up to the whole pool.
// So the number of seats does not decide whether it succeeds. From the request on, the loan counts as used: the other shares are refused and
// spill, and no further one is seated. The borrower continues when its loan fits. The only one may overdraw the pool by a quarter.
//
// Borrowers hold memory while they wait, so all shares may come to wait for each other. The pool then evicts the youngest that holds much,
// whose attempt starts over, until a loan fits. The seat stays empty until another attempt has ended, so there is progress between evictions.
// If no share can be evicted, the loan is granted beyond the limit. A share may also wait for a borrower outside the pool. So the pool evicts
// after five seconds without any change, if that makes room, and grants the loan after a minute.
//
// # When the limit falls
//
// The limit falls when other jobs begin to use the machine. An attempt must not fail because of that. If it needs more than the current
// minimum, but no more than an earlier one, it is granted the memory at once, beyond the limit. It does not wait, so the
// argument above holds.
//
// Share.Must accounts for memory that is already in use, or small. It may exceed the limit, and the refusals that follow make up for it.
//
// # Stepping aside
//
// An attempt that waits for its first bytes from a store may give up its seat (Share.StepAside). What such shares hold, an eighth of the
// limit at most, lowers the limit that the seated ones divide. So no seated share waits for memory of one that waits for a seat. They
// take only what the seated ones have left, which may be nothing. Common memory can still overdraw the pool: see Common.
//
// # Common memory
//
// What several attempts use together is a Common. As long as it is taken, it lowers the limit that the shares divide, by half at most, and
// the rule above applies. Taking it never waits. Attempts that wait for a service have no seats, and their shares count as common
// memory too (Pool.JoinWaiting).
package budget
