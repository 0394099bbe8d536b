package shuffle

import (
	"errors"
	"fmt"
	"syscall"

	"fletch/fault"
	"fletch/internal/base/text/units"
)

// errNoOutput means that the Store has no committed output of an attempt.
var errNoOutput = errors.New("no such output")

// LostError means that a producer's output is gone or damaged. The producer runs again, and the reading attempt is not blamed. Its class is
// fault.FetchFailed.
type LostError struct {
	Attempts  []string // all producers that are known to be lost
	Exchange  int
	Partition int
	Err       error
}

func (e *LostError) Error() string {
	return fmt.Sprintf("output of %s for exchange %d, partition %d is lost: %v", names(e.Attempts), e.Exchange, e.Partition, e.Err)
}

// LostAttempts returns the attempts whose outputs are lost, in the form that package api expects.
func (e *LostError) LostAttempts() []string { return e.Attempts }

func (e *LostError) Unwrap() error { return e.Err }

// lost blames the producers for err, unless err says that this process has run out of a resource.
func lost(attempts []string, exchange, partition int, err error) error {
	if Exhausted(err) {
		return fmt.Errorf("read output of %s: %w", names(attempts), err)
	}
	return fault.WithClass(fault.FetchFailed, &LostError{Attempts: attempts, Exchange: exchange, Partition: partition, Err: err})
}

// Exhausted reports whether err says that this process has run out of a resource.
func Exhausted(err error) bool {
	for _, own := range []error{syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.EADDRNOTAVAIL} {
		if errors.Is(err, own) {
			return true
		}
	}
	return false
}

// names lists attempts for a message. Of many it names the first few.
func names(attempts []string) string {
	const most = 3
	if len(attempts) == 1 {
		return "attempt " + attempts[0]
	}
	return "attempts " + units.List(attempts, most)
}
