//go:build integration

package chaos

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"

	"fletch/test/harness"
	"fletch/test/mockapi"
)

// TestCalls kills leaders, workers and executors under a job that calls a service. The rate limit must hold throughout, no call may be
// repeated once its result is saved, and the output must have each line once, in order.
func TestCalls(t *testing.T) { t.Run("calls", callStorms) }

func callStorms(t *testing.T) {
	plugin := fletch.Plugin(t, "../../examples/enrich")
	// A killed worker is lost at once, because its port refuses connections. One that is only slow must not be: its tasks would run twice.
	c := fletch.Cluster(t, harness.Size{Masters: 3, Workers: 3, Memory: "768MiB", Slots: 2, Environment: harness.Patient})
	s := storm{name: "calls", short: 1, long: 30}
	for i := range uint64(s.jobs()) {
		t.Run(fmt.Sprintf("seed=%d", *seed+i), func(t *testing.T) { callStorm(t, c, plugin, rand.New(rand.NewPCG(*seed+i, 0))) })
	}
}

func callStorm(t *testing.T, c *harness.Cluster, plugin string, random *rand.Rand) {
	const lines, rate, concurrency = 3000, 500, 24
	service, dir := mockapi.Start(t), t.TempDir()
	input, want := mockapi.Input(t, lines)
	service.SetStatus(func(n int, _ string) int {
		return map[bool]int{false: http.StatusOK, true: http.StatusServiceUnavailable}[n%97 == 0 && n < lines/2]
	})
	worker := func() harness.Process { return c.Workers[random.IntN(len(c.Workers))] }
	faults := []func() []int{
		func() []int { return []int{c.Leader(t).PID} },
		func() []int { return []int{worker().PID} },
		func() []int { return fletch.Executors(worker()) },
		func() []int { return []int{worker().PID, c.Leader(t).PID} },
	}
	random.Shuffle(len(faults), func(a, b int) { faults[a], faults[b] = faults[b], faults[a] })
	next := 100 + random.IntN(500)
	service.Hold(next) // so that the job can't end before its faults
	id := c.Detach(t, plugin, "--input", input, "--url", service.URL, "--concurrency", fmt.Sprint(concurrency), "--rate", fmt.Sprint(rate),
		"--timeout", "1h", "--saved", dir+"/saved", "--output", dir+"/out")
	savedAt := map[string]int{} // by key: the number of calls when its result was known to be saved
	for i, victims := range faults {
		harness.Eventually(t, "calls", func() bool { return len(service.Calls()) > next })
		saved, pids := mockapi.Saved(t, dir+"/saved"), victims()
		next = len(service.Calls())
		for key := range saved {
			if _, known := savedAt[key]; !known {
				savedAt[key] = next
			}
		}
		if service.Release(); i < len(faults)-1 {
			next += 100 + random.IntN(400)
			service.Hold(next)
		}
		fletch.Kill(t, pids...)
		harness.Must(t, c.Up())
	}
	c.Run(t, 0, "job", "wait", id)

	parts := harness.Parts(t, dir+"/out")
	var got bytes.Buffer
	for _, name := range slices.Sorted(maps.Keys(parts)) {
		got.Write(parts[name])
	}
	if got.String() != want {
		t.Errorf("the output is wrong:\n%.500s", &got)
	}
	for n, call := range service.Calls() {
		if at, known := savedAt[call.Key]; known && n >= at {
			t.Errorf("call %d repeats the request %s, whose result was saved before call %d", n, call.ID, at)
		}
	}
	service.CheckRate(t, rate, concurrency)
	t.Logf("%d calls for %d lines; %d results were known to be saved", len(service.Calls()), lines, len(savedAt))
}
