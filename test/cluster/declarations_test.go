//go:build integration

package cluster

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"fletch/report"
	"fletch/test/harness"
)

// declared is a pipeline of the job with that name.
type declared struct {
	t       *testing.T
	cluster *harness.Cluster
	dir     string
}

func newDeclared(t *testing.T) declared {
	d := declared{t: t, cluster: sharedCluster(t), dir: t.TempDir()}
	harness.Must(t, os.Mkdir(d.dir+"/in", 0o700))
	return d
}

// deliver adds a file with a header and some rows.
func (d declared) deliver(file string, names ...string) {
	text := strings.Join(append([]string{"name"}, names...), "\n") + "\n"
	harness.Must(d.t, os.WriteFile(d.dir+"/in/"+file+".csv", []byte(text), 0o600))
}

// run runs a command of fletch with the job and its flags.
func (d declared) run(code int, command, flags string) (j report.Job) {
	d.t.Helper()
	job := []string{"--quiet", "--json", plugin(d.t, "declared"), "--input", d.dir + "/in", "--output", d.dir + "/out"}
	r := d.cluster.Run(d.t, code, slices.Concat(strings.Fields(command), job, strings.Fields(flags))...)
	harness.Must(d.t, json.Unmarshal([]byte(r.Stdout), &j))
	return j
}

// succeeds checks all rows of the output after a command.
func (d declared) succeeds(command, flags, want string) {
	d.t.Helper()
	d.run(0, command, flags)
	if rows := slices.Sorted(strings.FieldsSeq(whole(d.t, d.dir+"/out"))); strings.Join(rows, " ") != want {
		d.t.Fatalf("after %s %s, the output has %q, want %s", command, flags, rows, want)
	}
}

// stops checks that a command stops with some advice, and changes nothing.
func (d declared) stops(command, flags, advice string) {
	d.t.Helper()
	state := func() string {
		manifest, err := os.ReadFile(d.dir + "/out/_SUCCESS")
		harness.Must(d.t, err)
		return string(manifest) + whole(d.t, d.dir+"/out")
	}
	before := state()
	if j := d.run(1, command, flags); !j.Stopped || !strings.Contains(j.Error, advice) {
		d.t.Errorf("%s %s is no stop with the advice %s: %+v", command, flags, advice, j)
	}
	if state() != before {
		d.t.Errorf("%s %s has changed the output", command, flags)
	}
}

// TestDeclarations follows the advice of stops on a cluster.
func TestDeclarations(t *testing.T) {
	t.Parallel()
	t.Run("adopt", func(t *testing.T) {
		d := newDeclared(t)
		d.deliver("1", "a")
		d.succeeds("submit", "--tag x", "a")
		d.deliver("2", "b")
		d.stops("submit", "--tag y", "--adopt")
		d.succeeds("submit --adopt", "--tag y", "a b")
		d.deliver("3", "c")
		d.succeeds("submit", "--tag y", "a b c")
	})
	t.Run("IgnoreFlags", func(t *testing.T) {
		d := newDeclared(t)
		d.deliver("1", "a")
		d.succeeds("submit", "--tag x", "a")
		d.deliver("2", "b")
		d.stops("submit", "--tag y", `job.IgnoreFlags("tag")`)
		d.succeeds("submit", "--tag y --declare IgnoreFlags", "a b")
		d.deliver("3", "c")
		d.succeeds("submit", "--tag z --declare IgnoreFlags", "a b c")
	})
	t.Run("AllowEqualFiles", func(t *testing.T) {
		d := newDeclared(t)
		d.deliver("1", "a")
		d.succeeds("submit", "", "a")
		d.deliver("2", "a")
		d.stops("submit", "", "engine.AllowEqualFiles")
		d.succeeds("submit", "--declare AllowEqualFiles", "a a")
	})
	t.Run("AllowRereading", func(t *testing.T) {
		d := newDeclared(t)
		d.deliver("1", "a")
		d.succeeds("submit --id monday", "--all", "a")
		d.stops("submit --id tuesday", "--all", "engine.AllowRereading")
		d.succeeds("submit --id tuesday", "--all --declare AllowRereading", "a a")
	})
}

// TestAlternatingCommands continues one output in a process and on a cluster. Equal files without records are usual.
func TestAlternatingCommands(t *testing.T) {
	t.Parallel()
	d := newDeclared(t)
	var want []string
	for i, name := range []string{"a", "b", "c", "d"} {
		d.deliver(name, name)
		d.deliver(name + "-empty")
		want = append(want, name)
		d.succeeds([]string{"run", "submit"}[i%2], "--tag x", strings.Join(want, " "))
	}
}
