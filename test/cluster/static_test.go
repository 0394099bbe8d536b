//go:build integration

package cluster

import (
	"bytes"
	"debug/elf"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/client"
	"fletch/internal/cluster/plugins"
	"fletch/test/harness"
)

// vendoredJob is the unruly job in a module of its own. It needs a build tag, a linker flag, and a patch in its vendor
// directory.
type vendoredJob struct {
	cluster *harness.Cluster
	dir     string
	// environment has no C compiler, no module cache and no proxy.
	environment []string
}

func newVendoredJob(t *testing.T, c *harness.Cluster) *vendoredJob {
	t.Helper()
	j := &vendoredJob{cluster: c, dir: filepath.Join(t.TempDir(), "vendored")}
	c.Run(t, 0, "init", "--module", "example.com/vendored", j.dir)
	sources, err := filepath.Abs("testdata")
	harness.Must(t, err)
	prepare := exec.CommandContext(t.Context(), "sh", "-ec", `
		rm *.go
		cp -r "$0"/jobs/unruly/. "$0"/vendored/. .
		mv lib/go.mod.txt lib/go.mod
		go mod edit -require=example.com/lib@v0.0.0 -replace=example.com/lib=./lib
		go mod vendor
		sed -i s/upstream/patched/ vendor/example.com/lib/lib.go`, sources)
	prepare.Dir = j.dir
	if out, err := prepare.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	goTool, err := exec.LookPath("go")
	harness.Must(t, err)
	bin := t.TempDir()
	harness.Must(t, os.Symlink(goTool, filepath.Join(bin, "go")))
	j.environment = []string{
		"PATH=" + bin, "GOPROXY=off", "GOMODCACHE=" + t.TempDir(),
		"GOFLAGS=" + os.Getenv("GOFLAGS") + " -tags=prod -ldflags=-X=example.com/vendored/settings.Version=v7",
	}
	return j
}

// fletch runs a command that must succeed. It may compile all of Fletch, so only the timeout of go test limits it.
func (j *vendoredJob) fletch(t *testing.T, args ...string) (stdout, stderr string) {
	t.Helper()
	cmd := j.cluster.Command(t.Context(), args...)
	var out, messages bytes.Buffer
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = j.dir, append(cmd.Env, j.environment...), &out, &messages
	if err := cmd.Run(); err != nil {
		t.Fatalf("fletch %s: %v\n%s", strings.Join(args, " "), err, &messages)
	}
	return strings.TrimSpace(out.String()), messages.String()
}

// TestStatic submits a job that can't be a plugin, and compares its outputs with that of fletch run.
func TestStatic(t *testing.T) {
	t.Parallel()
	c := ownCluster(t)
	j, dir := newVendoredJob(t, c), t.TempDir()
	want := dir + "/run"
	j.fletch(t, "run", "--partitions", "3", ".", "--output", want)
	wantDigits(t, want)

	t.Run("a worker is killed", func(t *testing.T) {
		id, said := j.fletch(t, "submit", "--detach", "--single-attempts", "--partitions", "3", ".",
			"--wait", dir+"/free", "--output", dir+"/killed")
		const note = "built a static program, because a plugin needs a C compiler (gcc was not found)"
		if !slices.Contains(strings.Split(said, "\n"), note) {
			t.Errorf("fletch submit said:\n%s", said)
		}
		harness.Eventually(t, "the job is half done", func() bool { return halfDone(c.Job(t, id)) })
		fletch.Kill(t, c.Busy(t).PID)
		harness.Must(t, os.WriteFile(dir+"/free", nil, 0o600))
		c.Run(t, 0, "job", "wait", "--quiet", id)
		harness.Same(t, dir+"/killed", want)
		if repeated(c.Job(t, id)) == 0 {
			t.Error("no task ran again")
		}
	})

	file := filepath.Join(dir, "job")
	if _, said := j.fletch(t, "build", "--static", ".", "-o", file); strings.Contains(said, "because") {
		t.Errorf("fletch explains the user's own choice: %s", said)
	}
	t.Run("the file is submitted", func(t *testing.T) {
		c.Run(t, 0, "submit", "--partitions", "3", file, "--output", dir+"/submitted")
		harness.Same(t, dir+"/submitted", want)
		c.Complains(t, 2, "is already built", "submit", "--static", file)
	})
	t.Run("a client submits the file", func(t *testing.T) {
		cluster, err := client.Dial(t.Context(), strings.Split(c.Addresses(), ","))
		harness.Must(t, err)
		defer func() { harness.Must(t, cluster.Close()) }()
		if platforms, err := cluster.Platforms(t.Context()); err != nil || !slices.Equal(platforms, []string{plugins.ThisPlatform}) {
			t.Errorf("the workers' platforms are %q (%v)", platforms, err)
		}
		_, err = cluster.Run(t.Context(), file, client.Submission{Partitions: 3, Args: []string{"--output", dir + "/client"}})
		harness.Must(t, err)
		harness.Same(t, dir+"/client", want)
	})
	t.Run("fletch runs the file", func(t *testing.T) {
		c.Run(t, 0, "run", "--partitions", "3", file, "--output", dir+"/file")
		harness.Same(t, dir+"/file", want)
	})
	t.Run("the file runs by itself", func(t *testing.T) {
		program := exec.CommandContext(t.Context(), file, "--output", dir+"/itself")
		program.Env = []string{"FLETCH_PARTITIONS=3"}
		if out, err := program.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		harness.Same(t, dir+"/itself", want)
		wantNoLibraries(t, file)
	})
}

// wantNoLibraries checks that a program needs no dynamic loader, and so no C library.
func wantNoLibraries(t *testing.T, program string) {
	t.Helper()
	f, err := elf.Open(program)
	harness.Must(t, err)
	defer f.Close()
	if f.Section(".interp") != nil {
		t.Errorf("%s is linked dynamically", program)
	}
}

// TestInputOfTheSubmitter names an input that only the submitting process has: /proc/self/cwd is another directory on a
// worker.
func TestInputOfTheSubmitter(t *testing.T) {
	t.Parallel()
	c, dir := sharedCluster(t), t.TempDir()
	harness.Must(t, os.Mkdir(dir+"/mine", 0o700))
	harness.Must(t, os.WriteFile(dir+"/mine/a.txt", []byte("a\n"), 0o600))
	for name, isHere := range map[string]bool{"mine/a.txt": true, "mine": true, "mine/*.txt": true, "mine/*.csv": false, "nobodys": false} {
		input := "/proc/self/cwd/" + name
		cmd := c.Command(t.Context(), "submit", plugin(t, "unruly"), "--input", input, "--output", dir+"/out")
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		explained := strings.Contains(string(out), input+" exists on this machine, but not on the worker")
		if err == nil || !strings.Contains(string(out), "input "+input) || explained != isHere {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}
