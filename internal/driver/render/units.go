package render

import (
	"fmt"
	"strconv"

	"fletch/internal/base/text/units"
)

// speed returns a rate, always in MB/s so that rates are easy to compare. It is empty if nothing was read or no time
// has passed.
func speed(bytes int64, seconds float64) string {
	if bytes <= 0 || seconds <= 0 {
		return ""
	}
	return units.Number(float64(bytes)/seconds/1e6) + " MB/s"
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
