package jsonio

import (
	"bytes"
	"fmt"

	"fletch/format/internal/input"
	"fletch/format/internal/lines"
)

// tooLong quarantines the record at the current offset, of which the window has more than the limit, or returns its error.
func (r *reader) tooLong() error {
	most := r.blocks.MaxLine
	if r.long == nil {
		return r.withAdvice(lines.TooLong(input.Position(r.in.Path, r.offset()), most))
	}
	long := input.NewLong(r.in.Path, r.offset(), r.rest(), most)
	ended, err := r.skipLong()
	switch long.Bytes = r.offset() - long.Offset; {
	case err != nil:
		return err
	case ended && long.Bytes >= int64(most):
		return r.long(long)
	case r.sample: // the task that reads this range reports it
		return nil
	}
	return r.errorAt(long.Offset, fmt.Errorf("the record is broken, and %d bytes do not show where it ends, so it can't be quarantined: "+
		"raise --max-line, or repair the file", most))
}

// skipLong moves past that record without keeping it, and reports whether it has found the end. The result does not depend on how much
// text the window has. A long line among JSON Lines ends with its newline, whatever it holds. Any other record must close its brackets.
func (r *reader) skipLong() (ended bool, err error) {
	isLine := r.fresh && len(r.around) == 0 && !r.spansLines(r.at, r.at+r.blocks.MaxLine)
	var b brackets
	for {
		line, _, whole := bytes.Cut(r.rest(), newline)
		if !isLine || r.form.whole {
			if n := b.end(line); n >= 0 {
				r.consume(r.at + n)
				return true, nil
			}
		}
		if r.consume(r.at + len(line)); whole && isLine {
			return true, nil
		} else if whole {
			b.end(newline)
			r.at++
		}
		if ok, err := r.ensure(); !ok {
			return isLine, err
		}
		if len(r.around) == 0 && isBorder(r.before(), r.Bytes[r.at]) { // another task may begin here
			return false, nil
		}
	}
}
