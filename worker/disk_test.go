package worker

import (
	"encoding/base64"
	"io"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// endsAs returns the script of an attempt whose executor reports e.
func endsAs(e *api.AttemptEnded) string {
	wire, _ := proto.Marshal(&api.ExecutorMessage{Message: &api.ExecutorMessage_Ended{Ended: e}})
	return "recorded " + base64.StdEncoding.EncodeToString(wire)
}

func (s *session) step(job, name string, kind api.Step_Kind, script int32) {
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Start{Start: &api.StartOrder{Attempt: name, Job: job, Task: &api.Task{Index: script, Step: &api.Step{Kind: kind}}}}})
}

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
	s.job("small", b.plugin, "ok", "store 3", "fail sort: No space left on device", "fail bad record",
		endsAs(&api.AttemptEnded{Attempt: "small_list", Error: &api.Error{Message: "no space left on device"}, Result: &api.Result{Step: &api.StepResult{}}}),
		endsAs(&api.AttemptEnded{Attempt: "small_4", Error: &api.Error{Disk: api.Error_BROKEN}}))
	s.start("small", "small_0", 0)
	want(t, s.end("large_2"), fault.Retryable, "no space left", "7.0 MiB")
	s.beat("free space", func(h *api.Heartbeat) bool { return h.GetDiskFreeBytes()>>20 == 6 })

	b.inLoop(func(a *agent) { a.disk.filler, a.disk.filledAt = "large", time.Now().Add(never) })
	s.start("small", "small_1", 1)
	if e := s.end("small_1").GetError(); e.GetDisk() != api.Error_CROWDED_OUT {
		t.Errorf("a lack of space is reported as %v", e)
	}
	s.step("small", "small_list", api.Step_LIST, 3)
	if e := s.end("small_list"); want(t, e, fault.Interrupted) != nil && e.GetResult() != nil {
		t.Error("the step has a result, so it is not tried again")
	}
	s.start("small", "small_4", 4)
	if e := s.end("small_4").GetError(); e.GetDisk() != api.Error_UNRELATED {
		t.Errorf("the executor has decided on %v", e)
	}
	s.start("small", "small_2", 2)
	want(t, s.end("small_2"), fault.User, "bad record")
}

// TestUploadsFillTheDisk has a job whose plugin leaves no room for that of another one.
func TestUploadsFillTheDisk(t *testing.T) {
	b := newBench(t, func(c *Config) { c.DiskBytes = 1 << 20 })
	s := b.master.session()
	s.job("large", b.master.plugin(strings.Repeat("x", 900<<10)), "ok")
	b.until("the plugin", func(a *agent) bool { return a.disk.last.jobs["large"].uploads == 900<<10 && len(a.fetching) == 0 })
	program := strings.Repeat("y", 200<<10)
	sum := b.master.plugin(program)
	b.inLoop(func(a *agent) { a.jobs["large"].order.Program = sum })
	arrival, sender := io.Pipe()
	defer sender.Close()
	go b.worker.plugins.Put(t.Context(), sum, 1<<20, io.MultiReader(strings.NewReader(program), arrival))
	b.until("an unfinished download", func(a *agent) bool { return a.disk.last.jobs["large"].uploads == 1100<<10 })

	s.job("small", b.plugin, "ok", "ok")
	s.start("small", "small_0", 0)
	if e := s.end("small_0").GetError(); e.GetDisk() != api.Error_CROWDED_OUT {
		t.Errorf("the small job has the error %v", e)
	}
	b.inLoop(func(a *agent) { a.jobs["large"].order.Plugin = "" }) // as if an ended job had left it in the cache
	b.until("the cache is emptied", func(a *agent) bool { return a.disk.last.uploads < 900<<10 })
	s.start("small", "small_1", 0)
	succeeded(t, s.end("small_1"))
}

func TestFillerMayPublish(t *testing.T) {
	b := newBench(t, func(c *Config) { c.DiskBytes = 4200 << 10 })
	s := b.master.session()
	s.job("large", b.plugin, "store 3", "wait")
	s.step("large", "large_commit", api.Step_COMMIT, 0)
	b.until("its files", func(a *agent) bool { return a.disk.last.jobs["large"].bytes >= 3<<20 })
	s.job("small", b.plugin, "ok", "store 1")
	s.start("small", "small_0", 0)
	b.until("a full disk", func(a *agent) bool { return !a.disk.filledAt.IsZero() })
	b.inLoop(func(a *agent) {
		if c := a.jobs["large"].child; c == nil || c.killReason != nil {
			t.Error("its executor was killed")
		}
	})
}

// TestBlameOnALargeDisk has one job with data, and another one that fails for lack of space.
func TestBlameOnALargeDisk(t *testing.T) {
	for name, c := range map[string]struct {
		usedMiB, freeMiB int64
		path             string
		want             api.Error_Disk
	}{
		"made up":                  {600_000, 400_000, "/worker/x", api.Error_EXCEEDED},
		"full output":              {1, 100, "/output/x", api.Error_EXCEEDED},
		"foreign data":             {100, 0, "/worker/x", api.Error_BROKEN},
		"a job has taken the rest": {900, 0, "/worker/x", api.Error_CROWDED_OUT},
	} {
		a := &agent{Worker: &Worker{dir: &directory{path: "/worker"}}}
		f := a.classify(&api.AttemptEnded{Attempt: "b_0", Error: &api.Error{Message: c.path + ": no space left on device"}})
		s := &survey{size: 1 << 40, used: c.usedMiB << 20, free: c.freeMiB << 20, failures: []diskFailure{f},
			jobs: map[string]footprint{"a": {weight: 1, bytes: c.usedMiB << 20}, "b": {weight: 1}}}
		a.disk.filler = s.filler(s)
		if got := a.diskCause(f, s); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestOwnKillNeedsNoText(t *testing.T) {
	a := &agent{Worker: &Worker{dir: &directory{path: "/worker"}}}
	if f := a.classify(&api.AttemptEnded{Error: &api.Error{Disk: api.Error_EXCEEDED}}); !f.noSpace || !f.local {
		t.Errorf("it is classified as %+v", f)
	}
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
			s.failures = []diskFailure{{job: c.failed, noSpace: true, local: true}}
		}
		if got := s.filler(of(c.before, c.foreign)); got != c.want {
			t.Errorf("%s: the filler is %q, want %q", name, got, c.want)
		}
	}
}
