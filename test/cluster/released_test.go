//go:build integration

package cluster

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/sys/disktest"
	"fletch/test/harness"
)

var record = flag.Bool("record", false, "write testdata/released.txt anew: only in a tree with the sources of commit 70b1589")

// TestReleasedOutput checks that scripts and dashboards for commit 70b1589 find what they read: every field of --json, of each command, and
// every metric.
func TestReleasedOutput(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	dir := t.TempDir()
	words, unruly := plugin(t, "wordcount"), plugin(t, "unruly")
	have := map[string]bool{}
	see := func(name string, code int, args ...string) {
		t.Helper()
		for d := json.NewDecoder(strings.NewReader(c.Run(t, code, args...).Stdout)); ; {
			var v any
			if err := d.Decode(&v); err == io.EOF {
				return
			} else if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			fields(have, name, v)
		}
	}
	see("submit", 0, "submit", "--json", "--quiet", words, "--input", texts(t), "--output", dir+"/words")
	see("submit (failed)", 1, "submit", "--json", "--quiet", unruly, "--do", "error", "--output", dir+"/failed")
	id := c.Detach(t, unruly, "--output", dir+"/digits")
	see("job wait", 0, "job", "wait", "--json", "--quiet", id)
	see("job cancel", 0, "job", "cancel", "--json", c.Detach(t, unruly, "--wait", dir+"/free", "--output", dir+"/cancelled"))
	see("job logs", 0, "job", "logs", "--json", id)
	see("job status", 0, "job", "status", "--json", id)
	see("job list", 0, "job", "list", "--json")
	see("job explain", 0, "job", "explain", "--json", id)
	see("cluster up", 0, "cluster", "up", "--json", "--dir", c.Dir)
	see("cluster down", 0, "cluster", "down", "--json", "--dir", dir+"/none")
	see("cluster status", 0, "cluster", "status", "--json")
	see("node list", 0, "node", "list", "--json")
	see("master list", 0, "master", "list", "--json")
	see("master audit", 0, "master", "audit", "--json")
	see("run", 0, "run", "--json", "--quiet", words, "--input", texts(t), "--output", dir+"/run")
	see("build", 0, "build", "--json", example(t, "wordcount"), "-o", dir+"/words.so")
	see("version", 0, "version", "--json")
	for _, p := range []harness.Process{c.Masters[0], c.Workers[0]} {
		for _, name := range metrics(t, p.Address) {
			have["metric "+name] = true
		}
	}

	const file = "testdata/released.txt"
	if *record {
		lines := []string{}
		for line := range have {
			lines = append(lines, line)
		}
		slices.Sort(lines)
		harness.Must(t, os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\n"), 0o644))
	}
	text, err := os.ReadFile(file)
	harness.Must(t, err)
	for want := range strings.Lines(string(text)) {
		if want = strings.TrimSpace(want); !have[want] {
			t.Errorf("released scripts may read what is gone: %s", want)
		}
	}
}

// TestReleasedCodes checks that commands end with the exit codes that they had in commit 70b1589. TestDetach has that of Ctrl-C, and
// test/released those of commands without a cluster.
func TestReleasedCodes(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	unruly, dir := plugin(t, "unruly"), t.TempDir()
	failed := c.Detach(t, unruly, "--do", "error", "--output", dir+"/failed")
	waits := c.Detach(t, unruly, "--wait", dir+"/free", "--output", dir+"/waits")
	for _, test := range []struct {
		code int
		args string
	}{
		{1, "job wait --quiet " + failed},
		{0, "job status " + failed},
		{4, "job wait --quiet --timeout 100ms " + waits},
		{0, "job cancel " + waits},
		{0, "job cancel " + waits},
		{5, "job wait --quiet " + waits},
		{1, "job wait unknown"},
		{1, "job status unknown"},
		{1, "job logs unknown"},
		{1, "job explain unknown"},
		{1, "job cancel unknown"},
		{1, "node drain unknown"},
		{1, "master remove unknown"},
		{0, "submit --quiet " + unruly + " --help"},
		{2, "submit --quiet " + unruly + " --unknown"},
		{1, "submit --quiet " + unruly + " --output " + dir},
	} {
		c.Run(t, test.code, strings.Fields(test.args)...)
	}
}

// fields adds the path of each field in v, with the kind of its value.
func fields(have map[string]bool, path string, v any) {
	switch v := v.(type) {
	case map[string]any:
		for name, value := range v {
			fields(have, path+" ."+name, value)
		}
	case []any:
		for _, value := range v {
			fields(have, path+"[]", value)
		}
	case string:
		have[path+" string"] = true
	case float64:
		have[path+" number"] = true
	case bool:
		have[path+" bool"] = true
	}
}

// metrics returns the names of Fletch's own metrics with their labels.
func metrics(t *testing.T, address string) (names []string) {
	t.Helper()
	r, err := harness.HTTP.Get("http://" + address + "/metrics")
	harness.Must(t, err)
	defer r.Body.Close()
	for s := bufio.NewScanner(r.Body); s.Scan(); {
		if name, _, _ := strings.Cut(s.Text(), " "); strings.HasPrefix(name, "fletch_") {
			name, labels, _ := strings.Cut(name, "{")
			for label := range strings.SplitSeq(strings.TrimSuffix(labels, "}"), ",") {
				key, _, _ := strings.Cut(label, "=")
				name += " " + key
			}
			names = append(names, strings.TrimSpace(name))
		}
	}
	return names
}

// TestReleasedCluster starts a local cluster again that commit 70b1589 has run and stopped (its jobs' plugins are left out). It must have the
// same addresses, and know all about its jobs that it knew then: two succeeded, one failed, one was cancelled. What it said of them is in
// the .json, without the words of events and the times of unfinished stages, which were wrong.
func TestReleasedCluster(t *testing.T) {
	t.Parallel()
	var only net.Listener // another run of this test on this machine would use the same ports
	harness.Await(t, func() (err error) {
		only, err = net.Listen("tcp", "127.0.0.1:11700")
		return err
	})
	t.Cleanup(func() { harness.Must(t, only.Close()) })
	dir := filepath.Join(t.TempDir(), "cluster")
	disktest.Unpack(t, "testdata/released-cluster.tar.gz", dir)
	c := fletch.Continue(t, dir, harness.Size{Masters: 3, Workers: 1})
	if c.ID != "70b1589000000001" || c.Addresses() != "127.0.0.1:11701,127.0.0.1:11702,127.0.0.1:11703" || c.Workers[0].Address != "127.0.0.1:11704" {
		t.Errorf("it is another cluster: %+v", c)
	}

	text, err := os.ReadFile("testdata/released-cluster.json")
	harness.Must(t, err)
	var want struct{ Jobs, Audit []any }
	harness.Must(t, json.Unmarshal(text, &want))
	for _, job := range want.Jobs {
		id := job.(map[string]any)["id"].(string)
		var have any
		harness.Must(t, json.Unmarshal([]byte(c.Run(t, 0, "job", "status", "--json", id).Stdout), &have))
		contains(t, id, have, job)
	}
	var audit []any
	harness.Must(t, json.Unmarshal([]byte(c.Run(t, 0, "master", "audit", "--json").Stdout), &audit))
	contains(t, "audit", audit, want.Audit)
	if log := c.Run(t, 0, "job", "logs", "digits").Stdout; strings.Count(log, "number=") != 8 {
		t.Errorf("a job has logged\n%s", log)
	}

	c.Run(t, 0, "submit", "--quiet", plugin(t, "unruly"), "--output", dir+"-digits")
	wantDigits(t, dir+"-digits")
}

// contains checks that decoded JSON has all that is wanted. Fields may have been added.
func contains(t *testing.T, path string, have, want any) {
	t.Helper()
	switch want := want.(type) {
	case map[string]any:
		h, ok := have.(map[string]any)
		for name, value := range want {
			contains(t, path+"."+name, h[name], value)
		}
		if !ok {
			t.Errorf("%s is %v", path, have)
		}
	case []any:
		h, ok := have.([]any)
		if !ok || len(h) != len(want) {
			t.Errorf("%s is %v, want %v", path, have, want)
			return
		}
		for i, value := range want {
			contains(t, fmt.Sprintf("%s[%d]", path, i), h[i], value)
		}
	default:
		if have != want {
			t.Errorf("%s is %v, want %v", path, have, want)
		}
	}
}
