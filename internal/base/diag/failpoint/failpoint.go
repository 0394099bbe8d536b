// Package failpoint lets a test crash, stop or delay a process at an exact place, or cause an error there. The code
// passes a named Point wherever this matters most. Points are always compiled. They are off unless the process was
// started with the variable FLETCH_FAILPOINTS, and then cost one atomic load each.
//
// The variable names a directory that only the user may write to. A process reads it whenever it passes a point, so a
// test can arm points while the processes run:
//
//	DIR/<point>   the action at the point, and at which passage from now on, counted over all processes: "kill 3"
//	DIR/fired     one line for each executed action: the time, the process, the point and the action
//
// The line is on the disk before the action is executed. So a test can prove that its fault has happened.
package failpoint

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/platform"
)

// Variable is the environment variable that names the directory.
const Variable = "FLETCH_FAILPOINTS"

// directory is nil while all points are off.
var directory atomic.Pointer[string]

// Open enables the points if the environment names a directory, and reports whether it does.
func Open() (on bool, err error) {
	dir := os.Getenv(Variable)
	if dir == "" {
		return false, nil
	}
	info, err := os.Stat(dir)
	switch {
	case err != nil:
		return false, fmt.Errorf("%s: %w", Variable, err)
	case !info.IsDir() || !filepath.IsAbs(dir) || info.Mode().Perm()&0o022 != 0:
		return false, fmt.Errorf("%s=%s: it must be the absolute path of a directory that only its owner can write to", Variable, dir)
	}
	directory.Store(&dir)
	return true, nil
}

// Pass passes a point at which no error can be returned.
func Pass(p Point) {
	if directory.Load() != nil {
		mustPass(p)
	}
}

// Check passes a point at which an error can be returned. It returns the error that a test has ordered.
func Check(p Point) error {
	if directory.Load() == nil {
		return nil
	}
	return pass(p)
}

func mustPass(p Point) {
	if err := pass(p); err != nil {
		panic(fmt.Sprintf("the test is wrong, or this point can't return an error: %v", err))
	}
}

// passing is held while a goroutine counts its passage. A process must not stop then, because others would wait for it.
var passing sync.Mutex

// pass executes the action that is due at this passage, if any.
func pass(p Point) error {
	passing.Lock()
	o, err := take(*directory.Load(), p)
	if err == nil && o != nil && o.Action == Stop {
		err = platform.Raise(unix.SIGSTOP)
	}
	passing.Unlock()
	if err != nil || o == nil {
		return err
	}
	switch o.Action {
	case Kill:
		if err := platform.Raise(unix.SIGKILL); err != nil {
			return fmt.Errorf("failpoint %s: %w", p, err)
		}
	case Wait:
		time.Sleep(o.For)
	case Fail:
		return fmt.Errorf("failpoint %s: %w", p, errAsked)
	}
	return nil
}

var errAsked = errors.New("a test has ordered this error")
