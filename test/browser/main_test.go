package browser

import (
	"regexp"
	"testing"

	"fletch/test/harness"
)

var fletch = harness.New(harness.Patient...)

func TestMain(m *testing.M) { fletch.Main(m, 2) }

var size = harness.Size{Masters: 3, Workers: 2, Memory: "1GiB", Slots: 4}

const unruly = "../cluster/testdata/jobs/unruly"

var printed = regexp.MustCompile(`http://\S+`)

// page returns the address of a cluster's page, as fletch cluster up prints it.
func page(t *testing.T, c *harness.Cluster) string {
	t.Helper()
	r := c.Run(t, 0, "cluster", "up", "--dir", c.Dir)
	address := printed.FindString(r.Stderr)
	if address == "" {
		t.Fatalf("cluster up prints no address:\n%s", r.Stderr)
	}
	return address
}
