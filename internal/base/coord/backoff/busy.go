package backoff

import (
	"errors"
	"syscall"
	"time"
)

// RetryBusy calls start again while it fails with ETXTBSY, for one to two seconds. A process that was forked while an
// executable was being written holds that file open for a moment.
func RetryBusy(start func() error) error {
	const retries = 12
	pauses := Backoff{First: time.Millisecond, Max: 512 * time.Millisecond}
	for try := 0; ; try++ {
		if err := start(); !errors.Is(err, syscall.ETXTBSY) || try == retries {
			return err
		}
		time.Sleep(pauses.Next())
	}
}
