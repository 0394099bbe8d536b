//go:build integration

package cluster

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"fletch/test/harness"
)

// TestSameBytes checks that jobs write the same on the cluster as in one process.
func TestSameBytes(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	t.Cleanup(func() { // a single job may have run on one worker
		if n := moved(t, c); n < 1<<20 {
			t.Errorf("the workers sent each other %.0f bytes", n)
		}
	})
	t.Run("wordcount", func(t *testing.T) {
		t.Parallel()
		dir := t.TempDir()
		args := []string{plugin(t, "wordcount"), "--input", texts(t), "--output"}
		c.Run(t, 0, append([]string{"run", "--quiet"}, append(args, dir+"/embedded")...)...)
		c.Run(t, 0, append([]string{"submit", "--quiet"}, append(args, dir+"/cluster")...)...)
		harness.Same(t, dir+"/cluster", dir+"/embedded")
		text := string(harness.Parts(t, dir+"/cluster")["part-00000.csv"])
		if !strings.HasPrefix(text, "key,value\n") || !strings.Contains(text, "\nthe,369\n") {
			t.Errorf("counted:\n%s", text)
		}
	})
	t.Run("pipeline", func(t *testing.T) {
		t.Parallel()
		dir := t.TempDir()
		writeWords(t, dir+"/words.txt")
		args := []string{"--partitions", "6", plugin(t, "pipeline"), "--input", dir + "/words.txt", "--output"}
		c.Run(t, 0, append([]string{"run", "--quiet"}, append(args, dir+"/embedded")...)...)
		id := c.Detach(t, append(args, dir+"/cluster")...)
		c.Run(t, 0, "job", "wait", "--quiet", id)
		harness.Same(t, dir+"/cluster", dir+"/embedded")
		harness.Same(t, dir+"/cluster-top", dir+"/embedded-top")

		for _, s := range c.Job(t, id).Stages {
			if s.Tasks < 2 && !strings.Contains(s.Name, "TopN") || s.Attempts != s.Tasks || s.Completed != s.Tasks {
				t.Errorf("stage %d (%s): %d tasks, %d completed in %d attempts", s.ID, s.Name, s.Tasks, s.Completed, s.Attempts)
			}
		}
	})
	t.Run("few sorted words", func(t *testing.T) {
		t.Parallel()
		dir := t.TempDir()
		text := "elm oak ash\n" + strings.Repeat(strings.Repeat(" ", 999)+"\n", 12_000) + "fir yew\n" // enough for three partitions
		if err := os.WriteFile(dir+"/words.txt", []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
		for flag, want := range map[string]int{"--quiet": 1, "--partitions=3": 3} {
			output := dir + "/out" + strconv.Itoa(want)
			c.Run(t, 0, "submit", flag, plugin(t, "sides"), "--input", dir+"/words.txt", "--output", output)
			parts := harness.Parts(t, output+"-sorted")
			if len(parts) != want || strings.Contains(string(parts["part-00000.txt"]), "ash") != (want == 1) {
				t.Errorf("%s: the parts are %q", flag, parts)
			}
		}
	})
	t.Run("sides", func(t *testing.T) {
		t.Parallel()
		dir := t.TempDir()
		writeWords(t, dir+"/words.txt")
		args := []string{"--partitions", "5", plugin(t, "sides"), "--input", dir + "/words.txt", "--output"}
		c.Run(t, 0, append([]string{"run", "--quiet"}, append(args, dir+"/embedded")...)...)
		id := c.Detach(t, append(args, dir+"/cluster")...)
		c.Run(t, 0, "job", "wait", "--quiet", id)
		for _, output := range []string{"", "-sorted", "-joined", "-found", "-places"} {
			harness.Same(t, dir+"/cluster"+output, dir+"/embedded"+output)
		}
		plan := c.Run(t, 0, "job", "explain", id).Stdout
		for _, want := range []string{"a sample of ", "read again", "shuffle by range to stage", "send to every task of stage", " join 16 and 17 by key", "look up all of ", "skipped", "keep for stage"} {
			if !strings.Contains(plan, want) {
				t.Errorf("the plan has no %q:\n%s", want, plan)
			}
		}
	})
}

// TestExamples checks that the examples write the same on the cluster as in one process.
func TestExamples(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	for name, args := range map[string][]string{
		"invertedindex": {"--input", example(t, "invertedindex/texts"), "--paths"},
		"join":          {"--customers", example(t, "join/data/customers.csv"), "--orders", example(t, "join/data/orders.csv")},
		"weather":       {"--readings", example(t, "weather/data/readings.csv"), "--stations", example(t, "weather/data/stations.csv")},
		"pagerank":      {"--input", example(t, "pagerank/links"), "--iterations", "3"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sameBytes(t, c, name, args...)
		})
	}
	t.Run("streaming", func(t *testing.T) {
		t.Parallel()
		dir, err := filepath.Abs("../../examples/pipe")
		harness.Must(t, err)
		sameBytes(t, c, "streaming", "--input", texts(t), "--mapper", dir+"/mapper.py", "--reducer", dir+"/reducer.py")
	})
	t.Run("terasort", func(t *testing.T) {
		t.Parallel()
		records := sameBytes(t, c, "terasort", "gen", "--records", "60000") // enough for two tasks
		sorted := sameBytes(t, c, "terasort", "--input", records)
		report := sameBytes(t, c, "terasort", "validate", "--input", sorted)
		if text := string(harness.Parts(t, report)["part-00000.txt"]); !strings.HasPrefix(text, "records: 60000\n") {
			t.Errorf("the check reports\n%s", text)
		}
	})
}

// sameBytes runs a job on the cluster and in one process, compares the results, and returns an output.
func sameBytes(t *testing.T, c *harness.Cluster, name string, args ...string) (output string) {
	t.Helper()
	dir := t.TempDir()
	args = slices.Concat([]string{"--quiet", "--partitions", "3", plugin(t, name)}, args, []string{"--output"})
	c.Run(t, 0, append([]string{"run"}, append(args, dir+"/embedded")...)...)
	c.Run(t, 0, append([]string{"submit"}, append(args, dir+"/cluster")...)...)
	outputs, err := filepath.Glob(dir + "/embedded*") // a job may have several
	harness.Must(t, err)
	for _, output := range outputs {
		harness.Same(t, dir+"/cluster"+strings.TrimPrefix(output, dir+"/embedded"), output)
	}
	return dir + "/cluster"
}

// writeWords writes 6 MB of words, about half of them distinct.
func writeWords(t *testing.T, path string) {
	t.Helper()
	f, err := os.Create(path)
	harness.Must(t, err)
	w, random := bufio.NewWriter(f), rand.New(rand.NewPCG(1, 2))
	for written := 0; written < 6<<20; {
		n, err := fmt.Fprintf(w, "%s %s\n", strconv.FormatUint(random.Uint64N(1<<19)*0x9e3779b97f4a7c15, 36), strconv.FormatUint(random.Uint64(), 36))
		harness.Must(t, err)
		written += n
	}
	harness.Must(t, w.Flush())
	harness.Must(t, f.Close())
}

// moved returns how many bytes of blocks the workers have sent each other.
func moved(t *testing.T, c *harness.Cluster) (bytes float64) {
	t.Helper()
	for _, w := range c.Workers {
		bytes += w.Metric(t, "fletch_worker_block_bytes_sent_total")
	}
	return bytes
}

// TestVersions runs two versions of a job from a module outside the repository at the same time, together with a third job. Each must run
// as it was built.
func TestVersions(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	dir := t.TempDir()
	module := filepath.Join(dir, "traffic")
	c.Run(t, 0, "init", module)
	submit := func(version string) (id string) {
		harness.Must(t, fletch.Build(module, dir+"/"+version+".so"))
		return c.Detach(t, dir+"/"+version+".so", "--input", module+"/data", "--output", dir+"/"+version)
	}
	first := submit("first")
	text, err := os.ReadFile(module + "/main.go")
	harness.Must(t, err)
	changed := strings.Replace(string(text), "status >= 500", "status < 500", 1)
	if changed == string(text) {
		t.Fatal("the job has not the line that the test changes")
	}
	harness.Must(t, os.WriteFile(module+"/main.go", []byte(changed), 0o600))
	second := submit("second")
	third := c.Detach(t, plugin(t, "wordcount"), "--input", texts(t), "--output", dir+"/third")
	for _, id := range []string{first, second, third} {
		c.Run(t, 0, "job", "wait", "--quiet", id)
	}
	for version, want := range map[string]string{"first": "\n/authors,5,1,907ms\n", "second": "\n/authors,5,4,907ms\n", "third": "\nthe,369\n"} {
		if text := string(harness.Parts(t, dir+"/"+version)["part-00000.csv"]); !strings.Contains(text, want) {
			t.Errorf("%s: no %q in\n%s", version, want, text)
		}
	}
}
