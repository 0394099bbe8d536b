package storage

import (
	"fmt"

	"fletch/engine/plan/where"
	"fletch/internal/plan"
)

// missingf returns the error for a pattern that matches no file on this machine. If there are conditions, they may be
// the cause instead.
func missingf(pattern string, conditions []where.Condition, format string, args ...any) error {
	if len(conditions) > 0 {
		return permanentf(format, args...)
	}
	return permanentf("%s%.0w", fmt.Sprintf(format, args...), &plan.MissingInputError{Pattern: pattern})
}
