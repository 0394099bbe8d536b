package storage

import (
	"fmt"

	"fletch/internal/plan"
)

// missingf returns the error for a pattern that matches no file on this machine.
func missingf(pattern, format string, args ...any) error {
	return permanentf("%s%.0w", fmt.Sprintf(format, args...), &plan.MissingInputError{Pattern: pattern})
}
