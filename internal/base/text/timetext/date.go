package timetext

import (
	"errors"
	"math"
	"time"
)

// The errors for what is no date.
const (
	notMidnight     Hint = "it has a time of day: read it as a time.Time, and convert it in the job with engine.DateOf"
	tooFar          Hint = "it is millions of years away: read it as a time.Time"
	otherDateLayout Hint = "write it in a layout such as 2006-01-02, or read it as a string and convert it in the job"
)

// ParseDate parses a date in any form that Parse accepts, and returns its days since 1970. The error is a Hint.
func ParseDate(s []byte) (int32, error) {
	t, err := Parse(s)
	if errors.Is(err, OtherLayout) {
		return 0, otherDateLayout
	}
	if err != nil {
		return 0, err
	}
	return DateOf(t)
}

// DateOf returns the days since 1970 of a time that is midnight in its own zone. Any other time would lose its time of day.
func DateOf(t time.Time) (int32, error) {
	if hour, minute, second := t.Clock(); hour|minute|second|t.Nanosecond() != 0 {
		return 0, notMidnight
	}
	_, offset := t.Zone()
	days := (t.Unix() + int64(offset)) / (24 * 60 * 60)
	if days < math.MinInt32 || days > math.MaxInt32 {
		return 0, tooFar
	}
	return int32(days), nil
}
