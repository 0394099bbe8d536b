package s3

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

const (
	frozenEnv    = "FLETCH_TEST_FROZEN_OUTPUT"
	commitFailed = 10 // the exit code of the frozen process
)

// appendRun appends one part as a named run, and moves a position. It takes over if the output is reserved.
func appendRun(t *testing.T, path, job, from, to string) error {
	loc := plan.Location{Path: path, Suffix: ".txt", Mode: plan.Append, Lease: plan.MinLease}
	loc.Update = &plan.Update{Commit: job + "-0", Run: job, Positions: []plan.Advance{{Source: "log", From: from, To: to}}}
	o, err := publish.NewOutput(job+"-0", loc)
	if errors.As(err, new(*leases.ReservedError)) {
		if free, err := publish.TakeOver(t.Context(), loc); !free {
			return fmt.Errorf("the output is not free: %w", err)
		}
		o, err = publish.NewOutput(job+"-0", loc)
	}
	if err != nil {
		return err
	}
	w, err := o.Create(job+"_0.0_0_1.1", 0)
	if err != nil {
		return err
	}
	fmt.Fprintln(w, job)
	part, err := w.Commit()
	if err != nil {
		return err
	}
	return errors.Join(o.Publish([]plan.Part{part}), o.Abort())
}

// A process gets SIGSTOP just before its commit, and continues after the next job has taken over.
func TestFrozenPublisher(t *testing.T) {
	if path := os.Getenv(frozenEnv); path != "" {
		if _, err := failpoint.Open(); err != nil {
			t.Fatal(err)
		}
		if err := appendRun(t, path, "frozen", "1", "2"); !errors.Is(err, publish.ErrNotStaged) {
			t.Fatalf("the frozen job ends with %v", err)
		}
		os.Exit(commitFailed) // before TestMain finds the connections of its client
	}
	bucket := fmt.Sprint("frozen", runs.Add(1), directoryBucket)
	t.Setenv("AWS_ENDPOINT_URL", serveMock(t, bucket, directoryRule))
	for _, path := range []string{filepath.Join(t.TempDir(), "out"), "s3://" + bucket + "/out"} {
		points := filepath.Join(t.TempDir(), "points")
		frozen := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^TestFrozenPublisher$")
		frozen.Env, frozen.Stdout = append(os.Environ(), frozenEnv+"="+path, failpoint.Variable+"="+points), t.Output()
		frozen.WaitDelay = time.Second
		err := errors.Join(appendRun(t, path, "first", "", "1"), os.Mkdir(points, 0o700),
			failpoint.Arm(points, failpoint.OutputLinked, failpoint.Order{Action: failpoint.Stop, Passage: 1}), frozen.Start())
		if err != nil {
			t.Fatal(err)
		}
		var status syscall.WaitStatus
		if _, err := syscall.Wait4(frozen.Process.Pid, &status, syscall.WUNTRACED, nil); err != nil || !status.Stopped() {
			t.Fatalf("%s: the process has the status %v: %v", path, status, err)
		}
		if err := errors.Join(appendRun(t, path, "next", "1", "3"), frozen.Process.Signal(syscall.SIGCONT)); err != nil {
			t.Fatal(err)
		}
		if err := frozen.Wait(); frozen.ProcessState.ExitCode() != commitFailed {
			t.Errorf("%s: the frozen process ends with %v", path, err)
		}
		if err := appendRun(t, path, "last", "3", "4"); err != nil {
			t.Error(err)
		}
		if _, found, err := listing.Find(t.Context(), []string{path}); err != nil || found.Bytes != int64(len("first\nnext\nlast\n")) {
			t.Errorf("%s has %+v: %v", path, found, err)
		}
	}
}
