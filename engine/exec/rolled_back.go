package exec

import (
	"errors"

	"fletch/fault"
)

// rolledBack marks an error, and keeps its text and class.
type rolledBack struct{ error }

func (e rolledBack) Unwrap() error { return e.error }

// RolledBack is connector.RolledBack.
func RolledBack(err error) error {
	if err == nil {
		return nil
	}
	return rolledBack{err}
}

// IsRolledBack reports whether RolledBack has marked an error that another try may fix.
func IsRolledBack(err error) bool {
	return errors.As(err, new(rolledBack)) && fault.ClassOf(err) == fault.Retryable
}
