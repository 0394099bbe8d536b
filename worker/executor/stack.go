package executor

import (
	"fmt"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"

	"fletch/internal/cluster/api"
)

// stackLabel is the profiler's label that marks the goroutines of an attempt. Those that it starts inherit the label.
const stackLabel = "attempt"

// labelOf returns the value of stackLabel for a new attempt. A CPU profile grows with the number of values, so a job that records one reuses them.
func (j *job) labelOf(attempt string) string {
	if !j.Profile {
		return attempt
	}
	used := map[string]bool{}
	for _, r := range j.running {
		used[r.label] = true
	}
	for n := 0; ; n++ {
		if label := "slot " + strconv.Itoa(n); !used[label] {
			return label
		}
	}
}

// sendStack answers a StackRequest. It takes a goroutine profile: unlike runtime.Stack, that does not stop the other goroutines while it walks the
// stacks, and it has no arguments of functions, which may be the job's data.
func (x *executor) sendStack(attempt string) {
	m := &api.Stack{Attempt: attempt}
	if r := x.job.running[attempt]; r != nil {
		var profile strings.Builder
		pprof.Lookup("goroutine").WriteTo(&profile, 1) //nolint:errcheck // a Builder does not fail
		m.Text = api.StackText(stacksOf(profile.String(), r.label))
	}
	x.out.add(&api.ExecutorMessage{Message: &api.ExecutorMessage_Stack{Stack: m}})
}

// stacksOf picks the stacks with a label from the text of a goroutine profile. That of the attempt's coroutine comes first.
func stacksOf(profile, label string) string {
	_, profile, _ = strings.Cut(profile, "\n")
	var stacks []string
	for record := range strings.SplitSeq(profile, "\n\n") {
		count, _, _ := strings.Cut(record, " ")
		switch {
		case !strings.Contains(record, fmt.Sprintf("%q:%q", stackLabel, label)):
		case strings.Contains(record, "net/http.(*persistConn).readLoop"), strings.Contains(record, "net/http.(*persistConn).writeLoop"):
			// The attempt has opened this connection, but it belongs to a pool.
		case strings.Contains(record, "coro.(*Coroutine).body"):
			stacks = slices.Insert(stacks, 0, "the task:\n"+framesOf(record))
		case count == "1":
			stacks = append(stacks, "a goroutine that it has started:\n"+framesOf(record))
		default:
			stacks = append(stacks, count+" goroutines that it has started:\n"+framesOf(record))
		}
	}
	return strings.Join(stacks, "\n")
}

// framesOf formats the frames of a record like those of a panic. Each is a line with "#", an address, FUNCTION+OFFSET and FILE:LINE, between tabs.
func framesOf(record string) string {
	var b strings.Builder
	for line := range strings.SplitSeq(record, "\n") {
		if fields := strings.FieldsFunc(line, func(c rune) bool { return c == '\t' }); len(fields) == 4 {
			function, _, _ := strings.Cut(fields[2], "+0x")
			fmt.Fprintf(&b, "%s\n\t%s\n", function, fields[3])
		}
	}
	return b.String()
}
