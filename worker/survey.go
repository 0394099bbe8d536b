package worker

import (
	"cmp"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"fletch/api"
	"fletch/internal/machine"
)

// survey is one measurement of the disk. The loop prepares it, and an actor takes it.
type survey struct {
	jobs     map[string]footprint
	owners   map[string]string   // by directory, its job
	failures []*api.AttemptEnded // that came before it

	size, free int64 // zero if they are unknown
	used       int64 // by the jobs
	passing    int64 // by what belongs to no job and won't stay, such as the files of one that has ended
	stored     int64 // in the data directory; only measured with Config.DiskBytes
	broken     bool  // no file can be written, although there is space; only tried after failures
}

// footprint is what a job has on the disk.
type footprint struct {
	user   string
	weight int64
	pid    int // of its executor, or zero
	bytes  int64
}

func (a *agent) newSurvey() *survey {
	s := &survey{jobs: map[string]footprint{}, owners: map[string]string{}}
	for id, j := range a.jobs {
		f := footprint{user: j.order.GetUser(), weight: int64(max(j.order.GetWeight(), 1))}
		if s.owners[j.dir] = id; j.child != nil {
			s.owners[j.child.dir], f.pid = id, j.child.process.pid()
		}
		s.jobs[id] = f
	}
	return s
}

// take measures. It runs outside the loop.
func (s *survey) take(a *agent) {
	work := a.dir.work()
	entries, _ := os.ReadDir(work) //nolint:errcheck // attempts fail then, and the test below finds out why
	bytes := map[string]int64{}
	for _, e := range entries {
		path := filepath.Join(work, e.Name())
		bytes[s.owners[path]] += machine.StoredBytes(path)
	}
	for id, j := range s.jobs {
		j.bytes = bytes[id] + machine.UnlinkedBytes(j.pid, work)
		s.jobs[id], s.used = j, s.used+j.bytes
	}
	if s.passing = bytes[""]; a.config.DiskBytes > 0 {
		s.stored = s.used + s.passing
		for _, dir := range []string{a.dir.plugins(), a.dir.archives(), a.dir.logs(), a.dir.profiles()} {
			s.stored += machine.StoredBytes(dir)
		}
		a.disk.stored.Store(s.stored)
	}
	if s.size, s.free = a.diskSpace(); len(s.failures) > 0 {
		test := filepath.Join(work, "test")
		err := cmp.Or(os.WriteFile(test, make([]byte, 4096), 0o600), os.Remove(test))
		if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
			s.free = 0 // it may lack inodes, or have a quota
		} else {
			s.broken = err != nil
		}
	}
}

// pause returns the time until the next survey. Surveys take 2% of a core at most, unless a job that writes 2 GB/s could fill the disk sooner.
func (s *survey) pause(took time.Duration) time.Duration {
	return min(max(time.Second/2, 50*took), max(time.Duration(s.free/2), took), 30*time.Second)
}

// room returns what all jobs together can have.
func (s *survey) room() int64 { return s.free + s.used + s.passing }

// hasRoom is false if the disk is full even without the jobs.
func (s *survey) hasRoom() bool { return s.room() >= min(s.size/20, 1<<30) }

// nearlyFull reports whether only a reserve is left, with which the other jobs go on while the largest one is stopped.
func (s *survey) nearlyFull() bool { return s.size > 0 && s.free+s.passing < min(s.room()/20, 1<<30) }

// filler returns the job that has filled the disk since the survey before, or "". isLocal says whether a failure is about this disk.
func (s *survey) filler(before *survey, isLocal func(*api.AttemptEnded) bool) string {
	failed := map[string]bool{}
	for _, m := range s.failures {
		if lacksSpace(m) && (isLocal(m) || s.nearlyFull()) {
			failed[jobOf(m)] = true
		}
	}
	switch {
	case s.size == 0 || !s.hasRoom():
		return ""
	case s.nearlyFull() && (s.used > before.used || len(failed) > 0):
		return largest(s.jobs)
	case len(failed) == 0:
		return ""
	}
	// The disk was full, but the attempts that failed have deleted their files. Any of their jobs may have had what no survey has seen.
	peaks, unseen := map[string]footprint{}, s.room()
	for id, j := range s.jobs {
		j.bytes = max(j.bytes, before.jobs[id].bytes)
		peaks[id], unseen = j, unseen-j.bytes
	}
	filler := largest(peaks)
	for id, j := range peaks {
		if failed[id] && id != filler {
			j.bytes += max(unseen, 0)
			peaks[id] = j
		}
	}
	if unseen > s.room()/2 || largest(peaks) != filler {
		return "" // a retry costs less than failing the wrong job
	}
	return filler
}

// largest returns the largest job of the user who has the most for their weight, or "" if there is none.
func largest(jobs map[string]footprint) string {
	if len(jobs) == 0 {
		return ""
	}
	users := map[string]int64{}
	for _, j := range jobs {
		users[j.user] += j.bytes / j.weight
	}
	return slices.MaxFunc(slices.Sorted(maps.Keys(jobs)), func(a, b string) int {
		return cmp.Or(cmp.Compare(users[jobs[a].user], users[jobs[b].user]), cmp.Compare(jobs[a].bytes, jobs[b].bytes))
	})
}
