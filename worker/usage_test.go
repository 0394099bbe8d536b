package worker

import (
	"errors"
	"testing"
	"time"

	"fletch/internal/cluster/api"
)

// TestJobUsage reports what a job has used together with the end of its attempt, however short that is, and keeps it when the executor dies.
func TestJobUsage(t *testing.T) {
	b := newBench(t, func(c *Config) { c.waits.poll = never })
	s := b.master.session()
	s.job("job", b.plugin, "ok", "spin 50", "exit 1")
	for i, attempt := range []string{"job_0", "job_1"} {
		s.start("job", attempt, int32(i))
		beat := s.beat("the end", func(h *api.Heartbeat) bool { return len(h.GetEnded()) > 0 && h.GetEnded()[0].GetAttempt() == attempt })
		s.done(attempt)
		if jobs := beat.GetJobs(); len(jobs) != 1 || jobs[0].GetCpuNanos() < int64(30*time.Millisecond) || jobs[0].GetPeakBytes() < 1<<20 {
			t.Errorf("after %s: %v", attempt, jobs) // the kernel rounds two times down to 10 ms
		}
	}
}

func TestBytesOfAJobsOutputs(t *testing.T) {
	all, err := newOutputs(100)
	if err != nil {
		t.Fatal(err)
	}
	j := &job{outputs: all.newJob("job", t.TempDir())}
	for _, attempt := range []string{"kept", "released"} {
		f, err := j.outputs.reserve(attempt, 20)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.WriteString("blocks"); err != nil || f.Close() != nil {
			t.Fatal(err)
		}
	}
	j.notePeak(1000)
	if err := errors.Join(j.outputs.commit("kept"), j.outputs.release("released"), j.outputs.end()()); err != nil {
		t.Fatal(err)
	}
	if j.notePeak(1000); j.usage.peakBytes != 1040 || j.outputs.bytes.Load() != 0 {
		t.Errorf("the peak is %d bytes, and %d are left", j.usage.peakBytes, j.outputs.bytes.Load())
	}
}
