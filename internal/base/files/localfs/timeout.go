package localfs

import (
	"fmt"
	"time"

	"fletch/fault"
)

// OpenTimeout is how long a file system may take to open a file or to find a directory. If its server is gone, a call
// may hang forever.
const OpenTimeout = 20 * time.Second

// WithTimeout returns what f returns for a path, or an error if that takes too long. A call that hangs in the kernel
// can't be stopped, so f continues. If it succeeds later, late receives the result.
func WithTimeout[T any](path string, within time.Duration, f func() (T, error), late func(T)) (T, error) {
	type answer struct {
		value T
		err   error
	}
	answers := make(chan answer, 1)
	go func() {
		value, err := f()
		answers <- answer{value, err}
	}()
	select {
	case a := <-answers:
		return a.value, a.err
	case <-time.After(within):
		go func() {
			if a := <-answers; a.err == nil {
				late(a.value)
			}
		}()
		var none T
		return none, fault.OfMachine(fmt.Errorf("the file system of %s does not respond on this machine: no answer within %v", path, within))
	}
}
