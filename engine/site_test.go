package engine_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"fletch/engine"
)

func listOf[T any](job *engine.Job, values ...T) engine.Dataset[T] {
	engine.Helper()
	return engine.FromSlice(job, values)
}

func nestedHelper(job *engine.Job, depth int) {
	engine.Helper()
	if depth > 0 {
		nestedHelper(job, depth-1)
		return
	}
	listOf(job, "a")
}

// closureHelper is small enough to be inlined, which changes the name of its closure.
func closureHelper(job *engine.Job) func() {
	return func() {
		engine.Helper()
		listOf(job, 1.5)
	}
}

// here returns the site of its caller. The arguments let a test add an operator in the same line.
func here(...any) string {
	_, _, line, _ := runtime.Caller(1)
	return fmt.Sprint("engine/site_test.go:", line)
}

func lateHelper(job *engine.Job) string {
	site := here(engine.Range(job, 0, 1))
	engine.Helper()
	return site
}

func TestHelper(t *testing.T) {
	for name, add := range map[string]func(*engine.Job) string{
		"none":     func(j *engine.Job) string { return here(engine.Range(j, 0, 1)) },
		"generic":  func(j *engine.Job) string { return here(listOf(j, 1)) },
		"instance": func(j *engine.Job) string { return here(listOf(j, "a")) },
		"value":    func(j *engine.Job) string { f := listOf[int8]; return here(f(j, 1)) },
		"nested":   func(j *engine.Job) string { nestedHelper(j, 50); return here() },
		"closure":  func(j *engine.Job) string { closureHelper(j)(); return here() },
		"late":     lateHelper,
		"outermost": func(j *engine.Job) (site string) {
			engine.Declare(func([]string) (*engine.Job, error) {
				engine.Helper()
				site = here(listOf(j, 1))
				return j, nil
			}, nil)
			return site
		},
	} {
		for pass := range 2 { // the marks of the first call must not change the second
			job := engine.NewJob("sites")
			want := add(job)
			if got := job.Program()[0].Site; got != want {
				t.Errorf("%s, pass %d: the site is %s, want %s", name, pass, got, want)
			}
		}
	}
}

func TestHelperInErrors(t *testing.T) {
	job := engine.NewJob("sites")
	want := here(listOf(job, make(chan int)))
	if err := job.Err(); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want an error at %s", err, want)
	}
}
