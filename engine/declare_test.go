package engine_test

import (
	"errors"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/textio"
	"fletch/local"
)

// TestDeclare calls functions that end in each way that a function can.
func TestDeclare(t *testing.T) {
	plain := errors.New("no such flag")
	for _, c := range []struct {
		name    string
		declare func([]string) (*engine.Job, error)
		class   fault.Class
		want    string
	}{
		{"job", func(args []string) (*engine.Job, error) { return engine.NewJob(args[0]), nil }, 0, ""},
		{"error", func([]string) (*engine.Job, error) { return nil, plain }, fault.Retryable, "no such flag"},
		{"neither", func([]string) (*engine.Job, error) { return nil, nil }, fault.User, "neither a job nor an error"},
		{"panic", func([]string) (*engine.Job, error) { panic("luck") }, fault.User, "Job: panic: luck"},
		{"goexit", func([]string) (*engine.Job, error) { runtime.Goexit(); return nil, nil }, fault.User, "Job: the function called runtime.Goexit"},
		{"nil", nil, fault.User, "nil pointer"},
	} {
		t.Run(c.name, func(t *testing.T) {
			job, err := engine.Declare(c.declare, []string{"name"})
			if c.want == "" {
				if err != nil || job.Name() != "name" {
					t.Errorf("the job is %v, %v", job, err)
				}
				return
			}
			if err == nil || !strings.Contains(err.Error(), c.want) || fault.ClassOf(err) != c.class {
				t.Errorf("the error is %v of class %v, want %v: %s", err, fault.ClassOf(err), c.class, c.want)
			}
			if op, ok := errors.AsType[*exec.OperatorError](err); c.name == "panic" && (!ok || !strings.Contains(op.Frames(), "declare_test.go")) {
				t.Errorf("the frames are missing in %v", err)
			}
		})
	}
}

// TestDeclareAtIsIsolated declares jobs at once, and makes an unrelated job meanwhile.
func TestDeclareAtIsIsolated(t *testing.T) {
	var entered, declared sync.WaitGroup
	proceed, began := make(chan struct{}), time.Now().Round(0)
	for depth := range 2 {
		entered.Add(1)
		declared.Go(func() {
			declareAtDepth(t, depth, func() {
				entered.Done()
				<-proceed
			})
		})
	}
	entered.Wait()
	if at := engine.NewJob("unrelated").Submitted(); at.Before(began) {
		t.Errorf("an unrelated job was submitted at %v", at)
	}
	close(proceed)
	declared.Wait()
	declareAtDepth(t, 2, func() {})
}

// declareAtDepth declares a job whose function calls first, and then makes the job so many nested goroutines away.
func declareAtDepth(t *testing.T, depth int, first func()) {
	var job *engine.Job
	var got time.Time
	var descend func(left int)
	descend = func(left int) {
		if left == 0 {
			job = engine.NewJob("old")
			got = job.Submitted()
			return
		}
		var child sync.WaitGroup
		child.Go(func() { descend(left - 1) })
		child.Wait()
	}
	want := time.Date(2001+depth, 1, 1, 0, 0, 0, 0, time.UTC)
	_, err := engine.DeclareAt(func([]string) (*engine.Job, error) {
		first()
		descend(depth)
		return job, nil
	}, nil, want)
	if err != nil || !got.Equal(want) {
		t.Errorf("at depth %d the job was submitted at %v, want %v: %v", depth, got, want, err)
	}
}

// TestOperatorWhileTheJobRuns has a function of the job call operators, which have no effect there. Once the job has ended it can have more.
func TestOperatorWhileTheJobRuns(t *testing.T) {
	job := engine.NewJob("late")
	late := engine.Map(engine.Range(job, 0, 3), func(n int64) string {
		textio.Write(engine.FromSlice(job, []string{"more"}), "mem:more")
		return strconv.FormatInt(n, 10)
	})
	for range 2 {
		_, err := local.Collect(t.Context(), engine.Distinct(late))
		if want := "FromSlice (engine/declare_test.go:"; err == nil || !strings.HasPrefix(err.Error(), "Map (") || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %s in it", err, want)
		}
	}
}

// The stack tells a task from a goroutine that it has started.
func TestInTask(t *testing.T) {
	seen := engine.Map(engine.Range(engine.NewJob("stack"), 0, 1), func(int64) [3]bool {
		child := make(chan bool)
		go func() { child <- exec.InRun() || exec.InTask() }()
		return [3]bool{exec.InRun(), exec.InTask(), <-child}
	})
	if got, err := local.Collect(t.Context(), seen); err != nil || got[0] != [3]bool{true, true, false} {
		t.Errorf("InRun, InTask, and either in a child are %v: %v", got, err)
	}
}
