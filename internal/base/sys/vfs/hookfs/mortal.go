package hookfs

import (
	"errors"
	"fmt"
	"testing"

	"fletch/internal/base/sys/vfs"
)

// ErrDied is the error of all steps of a Mortal from its death on.
var ErrDied = errors.New("the process died")

// Mortal is a process that dies at one of its steps on a disk. That step fails, whether it had its effect or not, and
// so do all later ones.
type Mortal struct {
	Fsys  vfs.FS
	Steps int  // before its death
	done  bool // the last step still has its effect
	Died  bool
	Stall func() // if it is set, another process runs it before that step, and this one lives on
}

// Run calls a function as this process.
func (m *Mortal) Run(do func() error) error {
	return RunOn(New(m.Fsys, ^(OpLock|OpLookUp), m.Step), do)
}

// Step is the hook that counts the steps.
func (m *Mortal) Step(c Call) error {
	if m.Died {
		return ErrDied
	}
	if m.Steps--; m.Steps == -1 && m.Stall != nil {
		defer vfs.Use(m.Fsys)()
		m.Stall()
	}
	if m.Steps >= 0 || m.Stall != nil {
		return c.Perform()
	}
	m.Died = true
	if m.done {
		if err := c.Perform(); err != nil {
			return err
		}
	}
	return ErrDied
}

// Deaths is DeathsOn for each of FileSystems.
func Deaths(t *testing.T, test func(t *testing.T, m *Mortal)) {
	for name, fsys := range FileSystems {
		t.Run(name, func(t *testing.T) { DeathsOn(t, fsys, test) })
	}
}

// DeathsOn runs a test with a death at each step, once with and once without the effect of that step, until there are
// no more steps.
func DeathsOn(t *testing.T, fsys vfs.FS, test func(t *testing.T, m *Mortal)) {
	fsys = WithoutSyncs(fsys)
	Use(t, fsys)
	for _, done := range []bool{false, true} {
		steps := 0
		for died := true; died; steps++ {
			m := &Mortal{Fsys: fsys, Steps: steps, done: done}
			RunOnFakeClock(t, fmt.Sprintf("step %d, done %t", steps, done), func(t *testing.T) { test(t, m) })
			died = m.Died
		}
		if steps < 3 {
			t.Errorf("there were only %d steps", steps)
		}
	}
}
