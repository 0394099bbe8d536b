package report

import (
	"fmt"
	"strconv"
	"time"

	"fletch/internal/text/units"
)

// speed returns a rate, always in MB/s so that rates are easy to compare. It is empty if nothing was read or no time
// has passed.
func speed(bytes int64, seconds float64) string {
	if bytes <= 0 || seconds <= 0 {
		return ""
	}
	return units.Number(float64(bytes)/seconds/1e6) + " MB/s"
}

// Duration returns a time: 340 ms, 12.4 s, 1m12s, 2h05m.
func Duration(seconds float64) string {
	d := time.Duration(seconds * float64(time.Second))
	switch {
	case d <= 0:
		return "0 s"
	case d < time.Millisecond:
		return "<1 ms"
	case d < 999500*time.Microsecond:
		return fmt.Sprintf("%d ms", d.Round(time.Millisecond)/time.Millisecond)
	case d < 59950*time.Millisecond:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d < time.Hour-time.Second/2:
		d = d.Round(time.Second)
		return fmt.Sprintf("%dm%02ds", d/time.Minute, d%time.Minute/time.Second)
	default:
		d = d.Round(time.Minute)
		return fmt.Sprintf("%dh%02dm", d/time.Hour, d%time.Hour/time.Minute)
	}
}

// exact returns every digit, in groups of three.
func exact(n int64) string {
	s := strconv.FormatInt(n, 10)
	first := 0
	if n < 0 {
		first = 1
	}
	for i := len(s) - 3; i > first; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// ofTasks returns the number of completed tasks out of all.
func ofTasks(completed, tasks int) string { return fmt.Sprintf("%d/%d", completed, tasks) }
