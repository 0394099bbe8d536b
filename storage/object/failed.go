package object

import (
	"errors"
	"io"
)

// Failed wraps the error of an incomplete read. The result matches neither io.EOF nor io.ErrUnexpectedEOF. A closed connection causes these, and
// formats would take them for the end of the file.
func Failed(err error) error {
	if err == nil {
		return nil
	}
	return &failed{err}
}

// failed has no Unwrap, which would expose the whole chain.
type failed struct{ error }

func (e *failed) Is(target error) bool {
	return target != io.EOF && target != io.ErrUnexpectedEOF && errors.Is(e.error, target)
}

func (e *failed) As(target any) bool { return errors.As(e.error, target) }
