package worker

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"fletch/api"
	"fletch/fault"
	"fletch/internal/disktest"
)

// TestDiskLimit counts files with and without a name. When a small job takes the last space, the large one loses its executor.
func TestDiskLimit(t *testing.T) {
	b := newBench(t, func(c *Config) { c.DiskBytes = 10 << 20 })
	s := b.master.session()
	s.job("large", b.plugin, "ok", "store 3", "unlinked 4", "work")
	for i, name := range []string{"large_0", "large_1", "large_2"} {
		s.start("large", name, int32(i))
	}
	s.beat("7 MiB of 10", func(h *api.Heartbeat) bool {
		jobs := h.GetJobs()
		return len(jobs) == 1 && jobs[0].GetDiskBytes()>>20 == 7 && jobs[0].GetMemoryBytes() > 1<<20 && h.GetDiskBytes() == 10<<20 && h.GetDiskFreeBytes() <= 3<<20
	})
	s.job("small", b.plugin, "ok", "store 3", "fail sort: No space left on device", "fail bad record")
	s.start("small", "small_0", 0)
	want(t, s.end("large_2"), fault.Retryable, "no space left", "7.0 MiB")
	s.beat("free space", func(h *api.Heartbeat) bool { return h.GetDiskFreeBytes()>>20 == 6 })

	b.inLoop(func(a *agent) { a.disk.filler, a.disk.filledAt = "large", time.Now().Add(never) })
	s.start("small", "small_1", 1)
	if e := s.end("small_1").GetError(); e.GetDisk() != api.Error_CROWDED_OUT {
		t.Errorf("a lack of space is reported as %v", e)
	}
	s.start("small", "small_2", 2)
	want(t, s.end("small_2"), fault.User, "bad record")
}

func TestBrokenDisk(t *testing.T) {
	if !disktest.OwnMounts(t) {
		return
	}
	dir := disktest.Small(t, 4<<20)
	b := newBench(t, func(c *Config) { c.Dir = filepath.Join(dir, "worker") })
	s := b.master.session()
	s.job("job", b.plugin, "ok", "read "+b.worker.dir.work()+"/missing", "store 1")
	expect := func(name string, script int32, want api.Error_Disk) {
		s.start("job", name, script)
		if e := s.end(name).GetError(); e.GetDisk() != want {
			t.Errorf("%s has the error %v, want %v", name, e, want)
		}
	}
	expect("job_healthy", 0, api.Error_UNRELATED)
	if err := os.Mkdir(filepath.Join(b.worker.dir.work(), "test"), 0o700); err != nil {
		t.Fatal(err)
	}
	expect("job_unwritable", 0, api.Error_BROKEN)
	disktest.Fill(t, dir)
	expect("job_foreign", 1, api.Error_BROKEN)
}

// TestFiller has a disk of 100 bytes. The jobs a and b belong to one user, and c to another one with twice the weight.
func TestFiller(t *testing.T) {
	of := func(bytes [3]int64, foreign int64) *survey {
		used := bytes[0] + bytes[1] + bytes[2]
		return &survey{size: 100, used: used, free: 100 - used - foreign, jobs: map[string]footprint{
			"a": {user: "x", weight: 1, bytes: bytes[0]}, "b": {user: "x", weight: 1, bytes: bytes[1]}, "c": {user: "y", weight: 2, bytes: bytes[2]},
		}}
	}
	for name, c := range map[string]struct {
		before, now      [3]int64
		foreign, passing int64
		failed, want     string
	}{
		"room":                {now: [3]int64{90}},
		"by user and weight":  {now: [3]int64{15, 25, 58}, want: "b"},
		"nothing grows":       {before: [3]int64{98}, now: [3]int64{98}},
		"half foreign":        {now: [3]int64{49}, foreign: 50, want: "a"},
		"foreign":             {now: [3]int64{2}, foreign: 98, failed: "a"},
		"an ended job":        {now: [3]int64{10}, foreign: 90, passing: 90},
		"deleted spill":       {before: [3]int64{1, 0, 90}, now: [3]int64{1}, failed: "a", want: "c"},
		"too fast to be seen": {now: [3]int64{5}, failed: "a"},
		"either":              {now: [3]int64{0, 0, 60}, failed: "a"},
	} {
		s := of(c.now, c.foreign)
		if s.passing = c.passing; c.failed != "" {
			s.failures = []*api.AttemptEnded{{Attempt: c.failed + "_0", Error: &api.Error{Message: "no space left on device"}}}
		}
		if got := s.filler(of(c.before, c.foreign), func(*api.AttemptEnded) bool { return true }); got != c.want {
			t.Errorf("%s: the filler is %q, want %q", name, got, c.want)
		}
	}
}
