//go:build soak

// Package arm64 runs jobs for arm64 under qemu-user, and compares their outputs with those on amd64. make soak
// RUN=arm64 runs these tests, and those of the core through qemu.sh.
package arm64

import (
	"bytes"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/test/harness"
)

// runOnBoth runs a job on each architecture, with the path of an output as its last argument. It returns these paths.
func runOnBoth(t *testing.T, job string, args ...string) (amd64, arm64 string) {
	t.Helper()
	qemu, err := filepath.Abs("qemu.sh")
	harness.Must(t, err)
	run := func(architecture, launcher string) string {
		output := filepath.Join(t.TempDir(), architecture)
		cmd := exec.CommandContext(t.Context(), "go", "run", "-exec="+launcher, job)
		cmd.Args = append(append(cmd.Args, args...), output)
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOARCH="+architecture, "GOAMD64=v1",
			"FLETCH_PARTITIONS=3", "FLETCH_SLOTS=1") // with one slot, floats are added in one order
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", architecture, err, out)
		}
		return output
	}
	return run("amd64", "env"), run("arm64", qemu)
}

func TestWordCount(t *testing.T) {
	const job = "../../examples/wordcount"
	amd64, arm64 := runOnBoth(t, job, "--input", job+"/texts", "--output")
	harness.Same(t, arm64, amd64)
	for _, part := range harness.Parts(t, arm64) {
		if bytes.Contains(part, []byte("\nthe,369\n")) {
			return
		}
	}
	t.Error(`no part has the count of "the"`)
}

// TestCrossBuild has fletch build the word count for arm64.
func TestCrossBuild(t *testing.T) {
	const job = "../../examples/wordcount"
	dir := t.TempDir()
	fletch, file := filepath.Join(dir, "fletch"), filepath.Join(dir, "job.so")
	harness.Must(t, harness.BuildFletch(fletch))
	caches, err := harness.CacheEnvironment()
	harness.Must(t, err)
	run := func(variable string, command ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
		cmd.Env = slices.Concat(os.Environ(), caches, []string{variable})
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	if out, err := run("GOARCH=arm64", fletch, "build", job, "-o", file); err != nil || !strings.Contains(out, "built a static program") {
		t.Fatalf("%v\n%s", err, out)
	}
	if out, err := run("GOARCH=", fletch, "run", file); err == nil || !strings.Contains(out, `is a program for "linux/arm64"`) {
		t.Errorf("fletch run on amd64: %v\n%s", err, out)
	}
	for output, command := range map[string][]string{"amd64": {fletch, "run", job}, "arm64": {"./qemu.sh", file}} {
		command = append(command, "--input", job+"/texts", "--output", filepath.Join(dir, output))
		if out, err := run("FLETCH_PARTITIONS=3", command...); err != nil {
			t.Fatalf("%s: %v\n%s", output, err, out)
		}
	}
	harness.Same(t, filepath.Join(dir, "arm64"), filepath.Join(dir, "amd64"))
}

// TestFloats checks what docs/reference/execution.md says about architectures.
func TestFloats(t *testing.T) {
	amd64, arm64 := runOnBoth(t, "./testdata/floats")
	for _, name := range []string{"statistics", "quantiles", "sample", "unfused"} {
		harness.Same(t, filepath.Join(arm64, name), filepath.Join(amd64, name))
	}
	if maps.EqualFunc(harness.Parts(t, arm64+"/fused"), harness.Parts(t, amd64+"/fused"), bytes.Equal) {
		t.Error("the job's own x*y + z is the same on arm64, so this test would not notice fusing")
	}
}
