package stored

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/test/stored/internal/fixture"
)

// request has times, so they are part of the key under which its result is saved.
type request struct {
	N    int64
	At   time.Time
	Stay stay
}

// declareCalls makes a job whose calls return visits. Its arguments are the place for the saved results, and the number
// of calls.
func declareCalls(args []string) (*engine.Job, error) {
	calls, err := strconv.ParseInt(args[1], 10, 64)
	if err != nil {
		return nil, err
	}
	job := engine.NewJob("calls")
	requests := engine.Map(engine.Range(job, 0, calls), func(n int64) request {
		v := newVisit(n, east, "")
		return request{N: n, At: v.At, Stay: v.Stay}
	})
	results, _ := engine.Call(requests, func(_ context.Context, r request) (visit, error) {
		if author() == byRelease {
			return newVisit(r.N, east, byRelease), nil
		}
		return newVisit(r.N, time.UTC, author()), nil // only the zone of a stored result is under test
	}, engine.CallOptions[request]{Name: "visit", Saved: args[0], Tasks: 2})
	textio.WriteWith(engine.Map(results, visit.String), workDir+"out", sink.Replace())
	return job, nil
}

// TestSavedResults makes more calls than the release did. Its results must be reused, with their times in UTC.
func TestSavedResults(t *testing.T) {
	const saved, all = 6, 9
	for place, dir := range map[string]string{"directory": workDir + "saved", "store": bucketURL + "saved"} {
		call := func(t *testing.T, calls int, author string) {
			command{job: "calls", args: []string{dir, fmt.Sprint(calls)}}.by(author).succeed(t)
		}
		write := func(t *testing.T) { call(t, saved, byRelease) }
		fixture.Fixture{Name: "saved-results-in-" + place, Since: "1.8", Write: write}.Test(t, func(t *testing.T) {
			var want []string
			for n := range int64(all) {
				author := byToday
				if n < saved {
					author = byRelease
				}
				want = append(want, newVisit(n, time.UTC, author).String())
			}
			call(t, all, byToday)
			wantLines(t, readLines(t, "out"), want)

			call(t, all, "tomorrow") // reads segments of both versions
			wantLines(t, readLines(t, "out"), want)
		})
	}
}
