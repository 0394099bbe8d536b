package parquet

import (
	"errors"
	"fmt"
)

type damageError struct{ error }

func (e *damageError) Unwrap() error { return e.error }

// Damagef returns an error that no valid file causes.
func Damagef(format string, args ...any) error { return &damageError{fmt.Errorf(format, args...)} }

// IsDamage reports whether err comes from Damagef.
func IsDamage(err error) bool {
	_, is := errors.AsType[*damageError](err)
	return is
}
