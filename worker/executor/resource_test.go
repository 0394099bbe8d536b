package executor

import (
	"context"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/internal/base/plan"
)

type closer func()

func (c closer) Close() { c() }

// TestResource ends the connection while a function uses a resource. The resource is closed after the function has returned.
func TestResource(t *testing.T) {
	g, output := newGate(), filepath.Join(t.TempDir(), "out")
	var returned, closedAfter atomic.Bool
	declare := func([]string) (*engine.Job, error) {
		job := engine.NewJob("resource")
		r := engine.NewResource(job, func(context.Context) (closer, error) { return func() { closedAfter.Store(returned.Load()) }, nil })
		textio.Write(engine.Process(engine.Range(job, 0, 1), func(task *engine.Task, _ int64, _ func(string)) error {
			defer returned.Store(true)
			_, err := r.Get(task.Context())
			g.entered <- struct{}{}
			<-task.Context().Done()
			return err
		}), output)
		return job, nil
	}
	w := plans(t, declare)
	w.stage(t)
	w.splits = []plan.Split{{Count: 1}}
	a := newAgentWithGrace(t, opens(declare), time.Hour)
	if err := a.load(w.message()); err != nil {
		t.Fatal(err)
	}
	a.startSplits(w)
	<-g.entered
	if err := a.leave(); err != nil || !closedAfter.Load() {
		t.Errorf("closed after the function: %v; error %v", closedAfter.Load(), err)
	}
}
