//go:build integration && soak

package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"fletch/test/harness"
)

// TestPluginsTakeTurns lets a plugin of the last release and one of this version append to the same two outputs, on a
// cluster of each version.
func TestPluginsTakeTurns(t *testing.T) {
	t.Parallel()
	released, sources := fletch.Released(t, lastRelease)
	old, current := t.TempDir()+"/released.so", plugin(t, "repeated")
	harness.Must(t, released.Build(filepath.Join(sources, "test/cluster", packages["repeated"]), old))

	t.Run("this cluster", func(t *testing.T) { takeTurns(t, sharedCluster(t), old, current) })
	t.Run("released cluster", func(t *testing.T) {
		c := released.Cluster(t, harness.Size{Masters: 1, Workers: 1, Memory: "256MiB"})
		takeTurns(t, c.By(fletch), current, old)
	})
}

// takeTurns lets each of two plugins complete half a commit of the other, and append after it.
func takeTurns(t *testing.T, c *harness.Cluster, one, other string) {
	n := newNightly(t)
	submit := func(job, run, want string) {
		t.Helper()
		c.Run(t, 0, "submit", "--quiet", "--id", run, job, string(n))
		n.want(t, want)
	}
	n.commitHalf(t, c, one, "monday")
	harness.Must(t, os.Remove(string(n)+"/in/a")) // only the staged parts have its line
	n.add(t, "b")
	submit(other, "tuesday", "a b")

	n.add(t, "c")
	n.commitHalf(t, c, other, "wednesday")
	n.add(t, "d")
	submit(one, "wednesday", "a b c")
	submit(one, "thursday", "a b c d")

	n.add(t, "e")
	submit(other, "thursday", "a b c d")
	submit(other, "friday", "a b c d e")
}

// TestJoinsWithLastRelease runs joins of several inputs while parts of the cluster, or the client, are those of the last release. That knows
// nothing of the joins' order or their transfers, so they must be right as declared, and its workers must pass them on.
func TestJoinsWithLastRelease(t *testing.T) {
	t.Parallel()
	released, _ := fletch.Released(t, lastRelease)
	small := harness.Size{Masters: 1, Workers: 2, Memory: "512MiB"}
	old, mixed := released.Cluster(t, small), released.Cluster(t, small).By(fletch)
	fletch.Kill(t, mixed.Masters[0].PID)
	harness.Must(t, mixed.Up())
	cases := map[string]*harness.Cluster{"cluster": old.By(fletch), "workers": mixed, "client": sharedCluster(t).By(released), "all": old}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			graphs := storeGraphs(t, 12, false)
			graphs.check(t, c, graphs.submit(t, c))
		})
	}
}

// TestRollbackOfPlans follows the steps of the upgrade notes. Jobs of this version wait in a join, a loop and a sort, while one process
// after the other returns to the last release, which drops what it does not know of their plans.
func TestRollbackOfPlans(t *testing.T) {
	t.Parallel()
	released, _ := fletch.Released(t, lastRelease)
	c := fletch.Cluster(t, harness.Size{Masters: 3, Workers: 1, Memory: "2GiB", Slots: 32})
	var jobs []*plannedJob
	for _, gate := range slices.Backward(gates) {
		j := startPlanned(t, c, plugin(t, "planned"))
		j.reach(t, gate)
		jobs = append(jobs, j)
	}
	c = c.By(released)
	for _, m := range slices.Clone(c.Masters) {
		harness.Must(t, syscall.Kill(m.PID, syscall.SIGTERM))
		fletch.Gone(t, m.PID)
		harness.Must(t, c.Up())
	}
	fletch.Kill(t, c.Workers[0].PID)
	harness.Must(t, c.Up())
	for _, j := range jobs {
		j.finish(t, c)
	}
}
