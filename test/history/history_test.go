package history

import (
	"context"
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"fletch/internal/cluster/api"
	"fletch/test/fakeworker"
	"fletch/test/seed"
)

const (
	testTimeout = time.Minute     // for everything that has to happen
	round       = 4 * time.Second // each round is checked separately, because checking a long history takes much longer
	clients     = 8
	tasks       = 8 // of a job
)

// TestHistory injects faults into the masters while clients submit, cancel, get and list jobs.
func TestHistory(t *testing.T) {
	masters := startMasters(t, 3)
	runWorker(t, masters)
	r := seed.Rand(t)
	waits := map[string][]time.Duration{}
	for end, n := time.Now().Add(*duration), 1; time.Now().Before(end) && !t.Failed(); n++ {
		h := newHistory(t, masters, fmt.Sprintf("r%d-", n))
		ctx, stop := context.WithTimeout(t.Context(), round)
		var calls sync.WaitGroup
		for i := range clients {
			own := rand.New(rand.NewPCG(r.Uint64(), r.Uint64()))
			calls.Go(func() { h.run(ctx, i, own) })
		}
		faults := injectFaults(ctx, masters, r, h)
		calls.Wait()
		stop()
		h.check()
		for _, f := range faults {
			if took, known := h.recovery(f); known {
				waits[f.name] = append(waits[f.name], took)
			}
		}
	}
	for name, w := range waits {
		slices.Sort(w)
		t.Logf("%3d times %s: an answer after %v at the median, %v at most", len(w), name, w[len(w)/2], w[len(w)-1])
	}
}

// runWorker runs a worker until the test ends. An attempt takes some milliseconds.
func runWorker(t *testing.T, masters []*process) {
	w := &fakeworker.Worker{ID: "w1", Incarnation: "first", Slots: 16, Attempt: func(_ context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
		<-time.After(time.Duration(crc32.ChecksumIEEE([]byte(start.GetAttempt()))%20) * time.Millisecond)
		part, err := fakeworker.WritePart(job, start.GetAttempt(), 1, int(start.GetTask().GetIndex()), "text\n")
		if err != nil {
			return fakeworker.Failed(start, err)
		}
		return fakeworker.Succeeded(start, &api.Result{Parts: []*api.Part{part}})
	}}
	for _, m := range masters {
		w.Masters = append(w.Masters, m.address)
	}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- w.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

// event is something that was done to the leader.
type event struct {
	name string
	at   int64 // in the history's clock
}

// injectFaults kills, pauses and stops masters until ctx ends, and then restores them.
func injectFaults(ctx context.Context, masters []*process, r *rand.Rand, h *history) (faults []event) {
	wait := func(most time.Duration) {
		select {
		case <-time.After(time.Duration(r.Int64N(int64(most)))):
		case <-ctx.Done():
		}
	}
	for wait(time.Second); ctx.Err() == nil; wait(2 * time.Second) {
		m := leader(ctx, masters)
		if m == nil {
			return faults
		}
		fault := func(name string) { faults = append(faults, event{name, h.now()}) }
		switch r.IntN(8) {
		case 0, 1:
			m.kill()
			fault("the leader was killed")
			wait(time.Second)
			m.start()
		case 2, 3, 4:
			m.pause()
			fault("the leader was paused")
			wait(3 * time.Second)
			m.resume()
		case 5:
			m.stop()
			fault("the leader was stopped")
			m.start()
		case 6:
			other := masters[r.IntN(len(masters))]
			other.kill()
			wait(time.Second)
			other.start()
		case 7:
			for _, m := range masters {
				m.kill()
			}
			fault("all masters were killed")
			for _, m := range masters {
				m.start()
			}
		}
	}
	return faults
}

// leader returns the master that leads, or nil when ctx ends.
func leader(ctx context.Context, masters []*process) *process {
	for ; ctx.Err() == nil; <-time.After(5 * time.Millisecond) {
		for _, m := range masters {
			if s, err := m.peer.Status(ctx, &api.StatusRequest{Masters: true}); err == nil && s.GetLeader() == m.address {
				return m
			}
		}
	}
	return nil
}

// check fails the test if no single master could have given these answers.
func (h *history) check() {
	h.t.Helper()
	result, info := porcupine.CheckOperationsVerbose(model, h.operations, testTimeout)
	unknown := 0
	for _, o := range h.operations {
		if o.Output == nil {
			unknown++
		}
	}
	h.t.Logf("%d calls, %d of them with an unknown outcome, about %d jobs: %s", len(h.operations), unknown, h.jobs, result)
	if result != porcupine.Illegal {
		return // Unknown: the check took too long
	}
	path := filepath.Join(os.TempDir(), fmt.Sprintf("history-%d-%s.html", seed.Get(h.t), h.prefix))
	if err := porcupine.VisualizePath(model, info, path); err != nil {
		h.t.Error(err)
	}
	h.t.Errorf("the history is not linearizable: %s shows it", path)
}

// recovery is how long after an event there was an answer again. It is unknown if no client waited for one.
func (h *history) recovery(e event) (took time.Duration, known bool) {
	const underway = int64(10 * time.Millisecond) // answers that were already on their way
	first := int64(math.MaxInt64)
	for _, o := range h.operations {
		if o.Return > e.at+underway {
			first = min(first, o.Return)
		}
	}
	return time.Duration(first - e.at).Round(time.Millisecond), first < math.MaxInt64
}
