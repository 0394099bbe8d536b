package timetext

import (
	"time"

	"fletch/engine/batch"
)

// NotMidnight is the error for a time that is more than a date.
const NotMidnight Hint = "it has a time of day: read it as a time.Time, and convert it in the job with engine.DateOf"

// ParseDate parses a date in any form that Parse accepts. The error is a Hint.
func ParseDate(s []byte) (batch.Date, error) {
	t, err := Parse(s)
	if err == OtherLayout { //nolint:errorlint // Parse wraps nothing
		return 0, Hint("write it in a layout such as 2006-01-02, or read it as a string and convert it in the job")
	}
	if err != nil {
		return 0, err
	}
	return DateOf(t)
}

// DateOf returns the date of a time that is midnight in its own zone. Any other time would lose its time of day.
func DateOf(t time.Time) (batch.Date, error) {
	if hour, minute, second := t.Clock(); hour|minute|second|t.Nanosecond() != 0 {
		return 0, NotMidnight
	}
	return batch.DateOf(t), nil
}
