//go:build integration

package chaos

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"
)

// The targets for the time between the end of a leader and the next start of an attempt. They apply from this number of samples on: with
// fewer, one slow start would decide.
const (
	resumedMedian  = 2 * time.Second
	resumedMost    = 5 * time.Second
	resumedSamples = 20
)

// figures are the results of a storm.
type figures struct {
	storm   string
	took    []time.Duration // by the jobs that succeeded
	failed  []uint64        // seeds of the others
	faults  map[string]int  // faults that happened, by kind
	again   int             // attempts beyond one for each task that were committed or failed
	once    bool            // no such attempts are allowed
	resumed []time.Duration // from the end of a leader to the next start of an attempt
	refused int             // late ends of attempts that were refused
	seconds int             // second attempts
}

// check compares the figures with their targets.
func (f *figures) check(t *testing.T) {
	t.Helper()
	if f.once && f.again != 0 {
		t.Errorf("%d tasks ran again", f.again)
	}
	if len(f.resumed) >= resumedSamples && (quantile(f.resumed, 0.5) > resumedMedian || quantile(f.resumed, 0.99) > resumedMost) {
		t.Errorf("attempts were started again too late: %v", f.resumed)
	}
}

// quantile returns the smallest value that this fraction of the list does not exceed, or zero for an empty list.
func quantile(list []time.Duration, part float64) time.Duration {
	if len(list) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(list))[min(len(list)-1, int(part*float64(len(list))))]
}

// table shows the storms that ran.
func table(all []*figures) string {
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "\nSTORM\tJOBS\tFAILED\tMEDIAN\tLONGEST\tAGAIN\tFAULTS")
	for _, f := range all {
		if len(f.took)+len(f.failed) > 0 {
			fmt.Fprintf(w, "%s\t%d\t%d\t%.1f s\t%.1f s\t%d\t%s\n", f.storm, len(f.took)+len(f.failed), len(f.failed),
				quantile(f.took, 0.5).Seconds(), quantile(f.took, 1).Seconds(), f.again, strings.Join(f.notes(), ", "))
		}
	}
	w.Flush()
	return text.String()
}

// notes says what happened.
func (f *figures) notes() (notes []string) {
	for kind, n := range f.faults {
		notes = append(notes, fmt.Sprint(n, " ", kind))
	}
	slices.Sort(notes)
	if f.refused > 0 {
		notes = append(notes, fmt.Sprint(f.refused, " late ends refused"))
	}
	if f.seconds > 0 {
		notes = append(notes, fmt.Sprint(f.seconds, " second attempts"))
	}
	if len(f.resumed) > 0 {
		notes = append(notes, fmt.Sprintf("starts resumed after %.2f s (median), %.2f s (99%%)",
			quantile(f.resumed, 0.5).Seconds(), quantile(f.resumed, 0.99).Seconds()))
	}
	return notes
}
