package localfs

import (
	"testing"
	"testing/synctest"
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
)

// TestFileSystemHangs has a file system that answers only after the timeout.
func TestFileSystemHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := func(takes time.Duration) func() (string, error) {
			return func() (string, error) { time.Sleep(takes); return "a file", nil }
		}
		closed := make(chan string, 2)
		late := func(file string) { closed <- file }
		if file, err := WithTimeout("/mnt/a", time.Minute, slow(time.Minute-1), late); file != "a file" || err != nil {
			t.Errorf("%q, %v", file, err)
		}
		_, err := WithTimeout("/mnt/a", time.Minute, slow(time.Hour), late)
		faulttest.Want(t, err, fault.Retryable, "/mnt/a does not respond")
		if !fault.IsOfMachine(err) || len(closed) > 0 {
			t.Errorf("%v; %d files were closed", err, len(closed))
		}
		time.Sleep(time.Hour)
		synctest.Wait()
		if len(closed) != 1 || <-closed != "a file" {
			t.Error("what was opened too late stays open")
		}
	})
}
