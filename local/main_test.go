package local

import (
	"errors"
	"fmt"
	"testing"

	"fletch/fault"
	"fletch/internal/base/files/publish"
)

func TestClosedPipeHidesNoOtherError(t *testing.T) {
	closed := fault.WithClass(fault.Cancelled, errClosedPipe)
	for err, want := range map[error]int{
		errors.Join(closed, nil): ExitClosedPipe,
		fmt.Errorf("the result %w elsewhere: %w", publish.ErrPublished, closed):                     ExitClosedPipe,
		errors.Join(closed, errors.New("write the journal")):                                        ExitFailed,
		errors.Join(closed, fmt.Errorf("it %w, but: %w", publish.ErrPublished, errors.New("sync"))): ExitFailed,
	} {
		if got := exitCode(t.Context(), err); got != want {
			t.Errorf("%v: exit code %d, want %d", err, got, want)
		}
	}
}
