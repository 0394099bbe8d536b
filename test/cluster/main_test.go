//go:build integration

// Package cluster tests clusters of real processes: masters and workers that fletch cluster up starts, jobs as plugins, and their faults.
package cluster

import (
	"runtime"
	"testing"

	"fletch/test/harness"
)

// submitter is a variable in the environment of the tests' commands but not of executors. A job uses it to find out where it is.
const submitter = "UNRULY_SUBMITTER"

var fletch = harness.New(append([]string{submitter + "=1"}, harness.Patient...)...)

// TestMain runs more tests at once than there are cores, because they wait for processes half of the time.
func TestMain(m *testing.M) { fletch.Main(m, min(2*runtime.GOMAXPROCS(0), 8)) }

// size is the size of the clusters.
var size = harness.Size{Masters: 3, Workers: 2, Memory: "1GiB", Slots: 8}

// sharedCluster returns the cluster of most tests, which break only their own jobs. A job with --wait keeps four of its slots, so a test
// that runs many jobs beside such a one takes ownCluster: otherwise the other tests could time out waiting for a slot.
func sharedCluster(t *testing.T) *harness.Cluster {
	t.Helper()
	return fletch.Shared(t, size)
}

// ownCluster starts a cluster whose slots and memory one test has alone.
func ownCluster(t *testing.T, environment ...string) *harness.Cluster {
	t.Helper()
	own := size
	own.Masters, own.Environment = 1, environment
	return fletch.Cluster(t, own)
}
