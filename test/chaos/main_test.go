//go:build integration

// Package chaos runs jobs on a cluster of real processes during storms: masters, workers and executors are killed, stopped and slowed, at
// random times and at failpoints. No fault may change a job's output, leave anything behind, or make a job hang.
//
// All random choices follow from a seed, which a failure's message names. make test-integration runs a short set. make soak runs the long one and ends
// with a table of figures.
package chaos

import (
	"flag"
	"testing"

	"fletch/test/harness"
)

// Flags of the test program, which make soak sets.
var (
	seed  = flag.Uint64("seed", 1, "the seed of each storm's first job; that of a further one is higher by 1")
	scale = flag.Float64("scale", 0, "run the long set so many times; 0: the short set")
	jobs  = flag.Int("jobs", 0, "run so many jobs in each storm, in place of those of the set")
)

var fletch = harness.New("FLETCH_LOST_AFTER=4s", "FLETCH_LEAVE_WITHIN=1s")

// TestMain runs one storm at a time, because each takes all cores.
func TestMain(m *testing.M) { fletch.Main(m, 1) }
