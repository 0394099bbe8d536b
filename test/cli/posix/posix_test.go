//go:build integration

// Package posix tests the command line as macOS has it, against a cluster on Linux.
package posix

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/sys/kerneltest"
	"fletch/test/harness"
	"fletch/test/internal/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

// shell runs commands with one environment.
type shell struct {
	t   *testing.T
	env []string
}

// run runs a command that must end with a code, and returns what it prints.
func (s *shell) run(code int, args ...string) (stdout, stderr string) {
	s.t.Helper()
	var out, messages strings.Builder
	cmd := exec.CommandContext(s.t.Context(), args[0], args[1:]...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = "../../..", s.env, &out, &messages
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != code {
		s.t.Fatalf("%s: %v, want exit code %d\n%s", args, err, code, &messages)
	}
	return out.String(), messages.String()
}

// startCluster starts a local cluster with the Linux version, and returns the address of its master.
func (s *shell) startCluster() string {
	env := slices.Clone(s.env)
	s.t.Cleanup(func() { harness.Must(s.t, clitest.StopCluster(env)) })
	text, _ := s.run(0, clitest.Fletch(), "cluster", "up", "--masters=1", "--workers=1", "--json")
	var cluster struct{ Masters []struct{ Address string } }
	harness.Must(s.t, json.Unmarshal([]byte(text), &cluster))
	return cluster.Masters[0].Address
}

func TestSubmit(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	dir, out := t.TempDir(), t.TempDir()
	program := filepath.Join(dir, "fletch")
	harness.Must(t, harness.BuildFletch(program, "-tags=fletch_posix"))
	own := []string{"XDG_STATE_HOME=" + dir + "/state", "FLETCH_TIMEOUT=1m", "FLETCH_LOST_AFTER=1m"}
	s := &shell{t, slices.Concat(os.Environ(), clitest.Environment, own)}
	s.env = append(s.env, "FLETCH_MASTER="+s.startCluster(), "GOFLAGS="+os.Getenv("GOFLAGS")+" -tags=fletch_posix")
	fletch := func(code int, args ...string) (stdout, stderr string) {
		t.Helper()
		return s.run(code, append([]string{"test/without-proc.sh", program}, args...)...)
	}

	for _, daemon := range [][]string{{"master"}, {"worker"}, {"cluster", "up"}} {
		if _, refusal := fletch(1, daemon...); !strings.Contains(refusal, "needs Linux") {
			t.Errorf("fletch %s prints %q", daemon, refusal)
		}
	}

	job := []string{"./examples/wordcount", "--input", "examples/wordcount/texts", "--output"}
	fletch(0, slices.Concat([]string{"run"}, job, []string{out + "/run"})...)
	fletch(0, slices.Concat([]string{"submit"}, job, []string{out + "/submit"})...)
	s.run(0, "diff", "-r", "-x", "_SUCCESS", out+"/run", out+"/submit")
	if jobs, _ := fletch(0, "job", "list"); !strings.Contains(jobs, "succeeded") {
		t.Errorf("the jobs are\n%s", jobs)
	}
}
