package local_test

import (
	"fmt"
	"testing"

	"fletch/engine"
	"fletch/local"
)

func TestRepairs(t *testing.T) { playScripts(t, "testdata/repair") }

func TestRedoHasTheTimeOfItsRun(t *testing.T) {
	p := newPipeline(t, true, "lake")
	var first string
	p.each = func(job *engine.Job, _ string) (string, error) {
		first = fmt.Sprint(job.Submitted().UnixNano())
		return "wrong", nil
	}
	p.run(named(monday), "")
	p.each = func(job *engine.Job, _ string) (string, error) { return fmt.Sprint(job.Submitted().UnixNano()), nil }
	p.run(local.Config{RunID: monday, Redo: true}, "")
	p.expect(first + " " + first)
}
