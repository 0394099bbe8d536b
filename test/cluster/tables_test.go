//go:build integration

package cluster

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/test/harness"
)

// wantFromTables runs the job tables, and checks all lines of its output. The command runs in the root of the repository, and the workers don't.
func wantFromTables(t *testing.T, want, command, work, output string, args ...string) {
	t.Helper()
	job, c := plugin(t, "tables"), sharedCluster(t)
	ctx, cancel := context.WithTimeout(t.Context(), harness.Timeout)
	defer cancel()
	cmd := c.Command(ctx, append([]string{command, "--quiet", job, work, output}, args...)...)
	cmd.Dir = "../.."
	if text, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s %q: %v\n%s", command, args, err, text)
	}
	var lines []string
	for _, part := range harness.Parts(t, output) {
		lines = append(lines, strings.Fields(string(part))...)
	}
	if slices.Sort(lines); strings.Join(lines, " ") != want {
		t.Errorf("after %s %q, the output has %q, want %s", command, args, lines, want)
	}
}

// TestTablesJoined would find 2:Bern without Delta Lake's deletion vector, and 3:Rome without Iceberg's position delete.
func TestTablesJoined(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"run", "submit"} {
		wantFromTables(t, "1:Oslo 3:Lima", command, "join", t.TempDir()+"/out", "format/delta/testdata/orders", "test/cluster/testdata/tables/customers")
	}
}

// TestTablesNewRows continues one output alternately on a cluster and in one process. Version 3 is a compaction.
func TestTablesNewRows(t *testing.T) {
	t.Parallel()
	output := t.TempDir() + "/out"
	for _, step := range []struct{ command, version, want string }{
		{"submit", "0", "kettle teapot"},
		{"run", "1", "kettle mug teapot"},
		{"submit", "2", "kettle mug strainer teapot tray"},
		{"run", "2", "kettle mug strainer teapot tray"},
		{"submit", "3", "kettle mug strainer teapot tray"},
		{"run", "4", "kettle mug saucer strainer teapot tray"},
		{"submit", "4", "kettle mug saucer strainer teapot tray"},
	} {
		wantFromTables(t, step.want, step.command, "append", output, "examples/lakehouse/orders", step.version)
	}
}

// TestTablesWritten names its output by a relative path, which means something else to the workers.
func TestTablesWritten(t *testing.T) {
	t.Parallel()
	job, c, dir := plugin(t, "tables"), sharedCluster(t), t.TempDir()
	orders, err := filepath.Abs("../../examples/lakehouse/orders")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), harness.Timeout)
	defer cancel()
	for _, step := range [][2]string{{"submit", "1"}, {"run", "2"}, {"submit", "4"}} {
		cmd := c.Command(ctx, step[0], job, "copy", "copy", orders, step[1])
		cmd.Dir = dir
		if text, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%q: %v\n%s", step, err, text)
		}
	}
	wantFromTables(t, "kettle mug saucer strainer teapot tray", "submit", "append", dir+"/out", dir+"/copy", "3")
}
