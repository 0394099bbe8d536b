package csvio

import (
	"bytes"
	"errors"
	"fmt"

	"fletch/fault"
	"fletch/format/internal/input"
)

// recordError returns the error for a bad record in a block. It reads the file from the beginning to count lines,
// because nothing else counts them. Meanwhile it reports that the task makes progress.
func (r *reader) recordError(b block, wrong *badRecord) error {
	at := b.start + int64(wrong.from)
	where := input.Position(b.in.Path, at)
	err := r.blocks.do(func() error {
		line, err := input.LineAt(r.blocks.ctx, b.in, at, r.blocks.alive)
		if err == nil {
			where = fmt.Sprintf("%s line %d", b.in.Path, line)
		}
		return err
	})
	if err != nil && r.blocks.ctx.Err() != nil {
		return err
	}
	if s := r.blocks.scanner; s.escapes > 0 || s.sawEscapes {
		wrong.why += `; the file seems to have backslash escapes: give Read the option csvio.Escape('\\')`
	}
	// If the file could not be read again, the bad record is still the more useful error.
	return fault.WithClass(fault.User, errors.New(describe(b, wrong, where)))
}

// describe says what is wrong and where.
func describe(b block, wrong *badRecord, where string) string {
	const hint = " (--max-failed-records quarantines such records)"
	what := excerpt(b.text[wrong.from:wrong.to])
	if wrong.column >= 0 {
		return fmt.Sprintf("%s, %s: %s %s%s", where, b.column(wrong.column), what, wrong.why, hint)
	}
	return fmt.Sprintf("%s: the record %s %s%s", where, what, wrong.why, hint)
}

// column returns the number and the name of a column.
func (b *block) column(i int) string {
	if i < len(b.head.names) && trim(b.head.names[i]) != "" {
		return fmt.Sprintf("column %d (%.40s)", i+1, trim(b.head.names[i]))
	}
	return fmt.Sprintf("column %d", i+1)
}

// rejecter is engine.Task.Reject.
type rejecter func(file string, offset int64, record []byte, why error) (quarantined bool, err error)

// quarantine reports whether a bad record was quarantined. The record begins at an offset of the block's text. It is
// not quarantined if the beginnings of the block's records are only guessed.
func (r *settings) quarantine(b *block, wrong *badRecord, begin int, record []byte) (quarantined bool, err error) {
	if r.reject == nil || b.guess {
		return false, nil
	}
	why := fmt.Sprintf("the record %s", wrong.why)
	if wrong.column >= 0 {
		why = fmt.Sprintf("%s: %s %s", b.column(wrong.column), excerpt(b.text[wrong.from:wrong.to]), wrong.why)
	}
	return r.reject(b.in.Path, b.start+int64(begin), bytes.TrimRight(record, "\r\n"), errors.New(why))
}

// excerpt returns the beginning of a text in quotes.
func excerpt(text []byte) string {
	const most = 40
	if len(text) > most {
		return fmt.Sprintf("%q...", text[:most])
	}
	return fmt.Sprintf("%q", text)
}
