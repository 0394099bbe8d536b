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

	"fletch/internal/base/sys/machine"
)

// survey is one measurement of the disk. The loop prepares it, and an actor takes it.
type survey struct {
	jobs     map[string]footprint
	owners   map[string]string   // by directory, its job
	needed   map[string][]string // see neededFiles
	failures []diskFailure       // that came before it

	size, free int64 // zero if they are unknown
	used       int64 // by the jobs
	passing    int64 // by what belongs to no job and won't stay, such as the files of one that has ended
	uploads    int64 // the part of used and passing that is plugins and archives
	cached     int64 // the part of uploads that no job needs
	broken     bool  // no file can be written, although there is space; only tried after failures
}

// footprint is what a job has on the disk.
type footprint struct {
	user    string
	weight  int64
	pid     int   // of its executor, or zero
	bytes   int64 // in its directories
	uploads int64 // its share of the plugins and archives that it needs
}

func (f footprint) total() int64 { return f.bytes + f.uploads }

func (a *agent) newSurvey() *survey {
	s := &survey{jobs: map[string]footprint{}, owners: map[string]string{}, needed: a.neededFiles()}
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
	uploads := map[string]int64{}
	for _, sizes := range []map[string]int64{a.plugins.Sizes(), a.archives.Sizes()} {
		for sum, size := range sizes {
			if s.uploads += size; s.needed[sum] == nil {
				s.cached += size
			}
			for _, id := range s.needed[sum] {
				uploads[id] += size / int64(len(s.needed[sum]))
			}
		}
	}
	for id, j := range s.jobs {
		j.bytes, j.uploads = bytes[id]+machine.UnlinkedBytes(j.pid, work), uploads[id]
		s.jobs[id], s.used = j, s.used+j.bytes
	}
	if s.used, s.passing = s.used+s.uploads-s.cached, bytes[""]+s.cached; a.config.DiskBytes > 0 {
		a.disk.stored.Store(s.used + s.passing + machine.StoredBytes(a.dir.logs()) + machine.StoredBytes(a.dir.profiles()))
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

// pause returns the time until the next survey. Surveys take 2% of a core at most, or 20% if a job that writes 2 GB/s could fill the disk sooner.
func (s *survey) pause(took time.Duration) time.Duration {
	return min(max(time.Second/2, 50*took), max(time.Duration(s.free/2), 4*took), 30*time.Second)
}

// room returns what all jobs together can have.
func (s *survey) room() int64 { return s.free + s.used + s.passing }

// hasRoom is false if the disk is full even without the jobs. Every job has a plugin, so only large uploads can be the cause.
func (s *survey) hasRoom() bool {
	return s.room()-s.uploads >= min(s.size/20, 256<<20) || s.uploads >= min(s.size/2, 1<<30)
}

// nearlyFull reports whether only a reserve is left, with which the other jobs go on while the largest one is stopped.
func (s *survey) nearlyFull() bool { return s.size > 0 && s.free+s.passing < min(s.room()/20, 1<<30) }

// filler returns the job that has filled the disk since the survey before, or "".
func (s *survey) filler(before *survey) string {
	failed := map[string]bool{}
	for _, f := range s.failures {
		if f.noSpace && (f.local || s.nearlyFull()) {
			failed[f.job] = true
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
		j.bytes, j.uploads = max(j.bytes, before.jobs[id].bytes), max(j.uploads, before.jobs[id].uploads)
		peaks[id], unseen = j, unseen-j.total()
	}
	filler := largest(peaks)
	for id, j := range peaks {
		if failed[id] && id != filler {
			j.bytes += max(unseen, 0)
			peaks[id] = j
		}
	}
	// Surveys are too frequent to miss gigabytes. Such an error is made up, or comes from an allocation that was refused as a whole.
	if unseen > min(s.room()/2, 2<<30) || largest(peaks) != filler {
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
		users[j.user] += j.total() / j.weight
	}
	return slices.MaxFunc(slices.Sorted(maps.Keys(jobs)), func(a, b string) int {
		return cmp.Or(cmp.Compare(users[jobs[a].user], users[jobs[b].user]), cmp.Compare(jobs[a].total(), jobs[b].total()))
	})
}
