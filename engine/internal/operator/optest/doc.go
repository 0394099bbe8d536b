// Package optest helps to test operators without a job. OnCoroutine and AttemptOf run a function as a task, and check that it gives back its
// memory. NewSource, Consuming and Collecting let it use Go values. MemorySpill fails on demand. CheckSpills, CheckHugeKey, CheckFewRuns and
// CheckWork are the tests that operators which hold data have in common.
//
// Only tests import it. It imports no operator, so the tests inside each operator's package can use it.
package optest
