package harness

import (
	"fmt"
	"testing"
	"time"

	"fletch/internal/base/coord/backoff"
)

// Timeout is how long anything may take. Only something that hangs takes that long.
const Timeout = 90 * time.Second

// Eventually polls until f returns true.
func Eventually(t *testing.T, what string, f func() bool) {
	t.Helper()
	Await(t, func() error {
		if !f() {
			return fmt.Errorf("it is not so that %s", what)
		}
		return nil
	})
}

// Await polls until f returns nil. If it never does, the test fails with its last error.
func Await(t *testing.T, f func() error) {
	t.Helper()
	late := time.After(Timeout)
	pauses := backoff.Backoff{First: 20 * time.Millisecond, Max: 200 * time.Millisecond} // f often starts a process
	for err := f(); err != nil; err = f() {
		select {
		case <-time.After(pauses.Next()):
		case <-late:
			t.Fatalf("still after %v: %v", Timeout, err)
		}
	}
}

// Must ends the test if there is an error.
func Must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
