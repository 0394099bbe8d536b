//go:build machines

package machines

import (
	"testing"

	"fletch/test/harness"
	"fletch/test/servers"
)

// TestStore sorts lines and counts their words on machines that have nothing in common but an object store.
func TestStore(t *testing.T) {
	const address = "10.77.0.1" // of the router
	harness.Must(t, ip("address", "add", address+"/32", "dev", "lo"))
	store := servers.S3At(t, address+port)
	c := newCluster(t, 3, 2, 256<<20, store, "--insecure")
	sort, count := fletch.Plugin(t, "../../../examples/terasort"), fletch.Plugin(t, "../../../examples/wordcount")
	dir := t.TempDir()
	for _, job := range [][]string{
		{sort, "gen", "--records", "100000", "--output", "/lines"},
		{sort, "--input", "/lines", "--output", "/sorted"},
		{count, "--input", "/lines", "--output", "/counts"},
	} {
		for command, place := range map[string]string{"run": dir, "submit": "s3://" + store.Bucket} {
			args := []string{command, "--quiet", "--partitions", "4"}
			for _, arg := range job {
				if arg[0] == '/' && arg != job[0] {
					arg = place + arg
				}
				args = append(args, arg)
			}
			c.Run(t, 0, args...)
		}
		output := job[len(job)-1]
		harness.Same(t, store.Dir+output, dir+output)
	}
	harness.Await(t, store.Left)
	c.Complains(t, 1, "does not exist", "submit", "--quiet", count, "--input", dir+"/lines", "--output", "s3://"+store.Bucket+"/none")
}
