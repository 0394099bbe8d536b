package storage

import (
	"errors"
	"fmt"
	"testing"

	"fletch/internal/plan"
	"fletch/internal/sys/vfs"
)

var errDied = errors.New("the process died")

// mortal is a process that dies at one of its steps on a disk. That step fails, whether it had its effect or not, and
// so do all later ones.
type mortal struct {
	fsys  vfs.FS
	steps int  // before its death
	done  bool // the last step still has its effect
	died  bool
	stall func() // if it is set, another process runs it before that step, and this one lives on
}

// run calls a function as this process.
func (m *mortal) run(do func() error) error {
	return runOn(hook(m.fsys, ^(opLock|opLookUp), m.step), do)
}

func (m *mortal) publish(o Output, parts []plan.Part, quarantine ...plan.Part) error {
	return m.run(func() error { return o.Publish(parts, quarantine...) })
}

func (m *mortal) step(c call) error {
	if m.died {
		return errDied
	}
	if m.steps--; m.steps == -1 && m.stall != nil {
		defer vfs.Use(m.fsys)()
		m.stall()
	}
	if m.steps >= 0 || m.stall != nil {
		return c.perform()
	}
	m.died = true
	if m.done {
		if err := c.perform(); err != nil {
			return err
		}
	}
	return errDied
}

// deaths is deathsOn for each of fileSystems.
func deaths(t *testing.T, test func(t *testing.T, m *mortal)) {
	for name, fsys := range fileSystems {
		t.Run(name, func(t *testing.T) { deathsOn(t, fsys, test) })
	}
}

// deathsOn runs a test with a death at each step, once with and once without the effect of that step, until there are
// no more steps.
func deathsOn(t *testing.T, fsys vfs.FS, test func(t *testing.T, m *mortal)) {
	fsys = withoutSyncs(fsys)
	use(t, fsys)
	for _, done := range []bool{false, true} {
		steps := 0
		for died := true; died; steps++ {
			m := &mortal{fsys: fsys, steps: steps, done: done}
			runOnFakeClock(t, fmt.Sprintf("step %d, done %t", steps, done), func(t *testing.T) { test(t, m) })
			died = m.died
		}
		if steps < 3 {
			t.Errorf("there were only %d steps", steps)
		}
	}
}
