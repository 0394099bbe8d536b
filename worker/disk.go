package worker

import (
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"fletch/fault"
	"fletch/internal/base/sys/machine"
	"fletch/internal/base/text/units"
	"fletch/internal/cluster/api"
)

// disk watches the worker's disk. Jobs and their programs write without asking, so the agent takes surveys. If jobs have filled the disk, it
// names one of them as the filler and kills its executor, which frees all but its outputs. The leader decides whether that job can go on elsewhere.
type disk struct {
	stored atomic.Int64 // in the data directory, if there is a Config.DiskBytes; the loop owns the other fields

	last      survey
	surveying bool
	took      time.Duration // by the latest survey
	due       time.Time     // of the next survey
	failures  []diskFailure // that wait for the next survey to explain them
	filler    string        // a job, or empty
	filledAt  time.Time
}

const (
	// fillerTime is how long a full disk is blamed on the same job. Its space is not free at once, and the next largest job is not at fault.
	fillerTime = 5 * time.Second
	// idleSurveys is the time between the surveys of a worker without jobs.
	idleSurveys = 5 * time.Second
)

// diskSpace returns the size and the free space of the disk, within Config.DiskBytes. It may be called from anywhere but the loop.
func (a *agent) diskSpace() (size, free int64) {
	size, free = machine.Disk(a.dir.work())
	if limit := a.config.DiskBytes; limit > 0 {
		if size == 0 {
			size, free = limit, limit
		}
		return min(size, limit), min(free, max(limit-a.disk.stored.Load(), 0))
	}
	return size, free
}

// exceedsDisk reports whether Config.DiskBytes is reached, which the kernel does not enforce. It may be called from anywhere.
func (a *agent) exceedsDisk() bool {
	return a.config.DiskBytes > 0 && a.disk.stored.Load() >= a.config.DiskBytes
}

// diskFailure is the end of an attempt that the disk may have caused.
type diskFailure struct {
	end     *api.AttemptEnded
	job     string
	noSpace bool // some disk was full
	local   bool // it is about a file of this worker
}

// classify returns what the end of an attempt says about the disk. Unless the agent itself has ended the attempt, it
// looks for the operating system's words: the failure may come from any program that the job runs, such as sort.
func (a *agent) classify(m *api.AttemptEnded) diskFailure {
	job, _, _ := strings.Cut(m.GetAttempt(), "_")
	if m.GetError().GetDisk() == api.Error_EXCEEDED {
		return diskFailure{end: m, job: job, noSpace: true, local: true}
	}
	text := m.GetError().GetMessage()
	says := func(errno syscall.Errno) bool { return strings.Contains(strings.ToLower(text), errno.Error()) }
	noSpace := says(syscall.ENOSPC) || says(syscall.EDQUOT)
	return diskFailure{end: m, job: job, noSpace: noSpace, local: strings.Contains(text, a.dir.path+"/")}
}

// checkDisk starts a survey if one is due.
func (a *agent) checkDisk(now time.Time) {
	d := &a.disk
	if d.surveying || len(d.failures) == 0 && (now.Before(d.due) || len(a.jobs) == 0 && now.Sub(d.due) < idleSurveys) {
		return
	}
	s := a.newSurvey()
	s.failures, d.failures, d.surveying = d.failures, nil, true
	a.group.Go(func() error {
		s.take(a)
		a.post(func() {
			took := time.Since(now)
			d.surveying, d.due, d.took = false, time.Now().Add(s.pause(min(took, d.took))), took // one slow survey may be a stall
			a.surveyed(time.Now(), s)
		})
		return nil
	})
}

// surveyed acts on a survey.
func (a *agent) surveyed(now time.Time, s *survey) {
	d := &a.disk
	if now.Sub(d.filledAt) > fillerTime {
		d.filler = ""
	}
	if s.cached > 0 && s.free < cacheRoom {
		a.collectFiles()
	}
	freeing := false
	if filler := s.filler(&d.last); filler != "" {
		if d.filler == "" {
			d.filler, d.filledAt = filler, now
			a.config.Log.Warn("a job has filled the disk", "job", filler, "bytes", s.jobs[filler].total(), "free", s.free)
			a.link.wake()
		}
		freeing = a.stopWriting(d.filler, s)
	}
	if a.exceedsDisk() && !freeing {
		for id, j := range s.jobs {
			if j.bytes > d.last.jobs[id].bytes {
				a.stopWriting(id, s)
			}
		}
	}
	for _, f := range s.failures {
		m := f.end
		if m.Error.Disk = a.diskCause(f, s); m.Error.Disk == api.Error_CROWDED_OUT {
			m.Error.Class, m.Result = uint32(fault.Interrupted), nil // a step without a result is tried again
		}
		a.outcomes.hold(m.GetAttempt(), false)
		a.link.wake()
	}
	d.last = *s
}

// stopWriting kills the executor of a job for lack of space, and reports whether that may free some.
func (a *agent) stopWriting(id string, s *survey) bool {
	j := a.jobs[id]
	if j == nil || j.child == nil {
		return false
	}
	for _, t := range j.attempts {
		if t.order.GetTask().GetStep().GetKind() == api.Step_COMMIT && s.jobs[id].bytes <= a.disk.last.jobs[id].bytes {
			return false // the leader does not abort a job that publishes, so only its end frees its outputs
		}
	}
	if c := j.child; c.killReason == nil {
		what := fmt.Sprintf("%v: the job had %s in %s/, and %s were left: "+
			"give the workers larger disks (or --disk), or make the job store less",
			syscall.ENOSPC, units.Memory(s.jobs[id].total()), a.dir.path, units.Memory(s.free))
		c.killReason = &killReason{what: what, class: fault.Retryable, disk: api.Error_EXCEEDED}
		c.process.kill()
	}
	return true
}

// diskCause says what the disk has to do with a failure.
func (a *agent) diskCause(f diskFailure, s *survey) api.Error_Disk {
	switch filler := a.disk.filler; {
	case s.broken:
		return api.Error_BROKEN
	case !f.noSpace:
		return api.Error_UNRELATED
	case filler != "" && filler != f.job:
		return api.Error_CROWDED_OUT
	case filler == "" && !s.hasRoom() && (s.free == 0 || f.local): // otherwise an output may be what is full
		return api.Error_BROKEN
	}
	return api.Error_EXCEEDED
}
