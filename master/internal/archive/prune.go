package archive

import (
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"fletch/master/state"
)

// storedJob describes the files of an ended job.
type storedJob struct {
	job   string
	files []string
	bytes int64
	at    time.Time
}

// prune removes the journals and logs of ended jobs that the master has forgotten, that are too old, or for which there is no room.
func (a *Archive) prune(now time.Time) {
	known := a.config.Known()
	if known == nil {
		return
	}
	total := int64(0)
	for _, k := range a.stored(func(job string) bool { ended, isKnown := known[job]; return ended || !isKnown }) {
		_, isKnown := known[k.job]
		if age := now.Sub(k.at); age > a.config.Age || !isKnown && age > pruneInterval {
			a.remove(k)
		} else if total += k.bytes; total > a.config.Bytes {
			a.remove(k)
		}
	}
}

// Shrink removes the journals and logs of ended jobs in the same order, until it has freed enough bytes or at most keep bytes are left. It returns what it has
// freed. It needs neither Run nor the master's state.
func (a *Archive) Shrink(bytes, keep int64) (freed int64) {
	ended := a.stored(func(job string) bool { e := a.entry(job); return e != nil && e.hasEnded() })
	total := int64(0)
	for _, k := range ended {
		total += k.bytes
	}
	for _, k := range slices.Backward(ended) {
		if freed >= bytes || total-freed <= keep {
			break
		}
		a.remove(k)
		freed += k.bytes
	}
	return freed
}

// stored returns the files of the selected jobs. The last one is the oldest of the user who has most.
func (a *Archive) stored(selected func(job string) bool) []*storedJob {
	files, err := os.ReadDir(a.config.Dir)
	if err != nil {
		a.config.Log.Warn("can't look for old journals", "error", err)
		return nil
	}
	jobs := map[string]*storedJob{}
	for _, f := range files {
		info, err := f.Info()
		job := jobOf(f.Name())
		if err != nil || !selected(job) {
			continue
		}
		if jobs[job] == nil {
			jobs[job] = &storedJob{job: job}
		}
		jobs[job].files = append(jobs[job].files, f.Name())
		jobs[job].bytes += info.Size()
		if info.ModTime().After(jobs[job].at) {
			jobs[job].at = info.ModTime()
		}
	}
	byAge := slices.SortedFunc(maps.Values(jobs), func(x, y *storedJob) int { return x.at.Compare(y.at) })
	return state.FairOrder(byAge, func(k *storedJob) (string, int64) { return a.config.Owner(k.job), k.bytes })
}

func (a *Archive) remove(k *storedJob) {
	a.mu.Lock()
	delete(a.mu.jobs, k.job)
	a.mu.Unlock()
	for _, f := range k.files {
		if err := os.Remove(filepath.Join(a.config.Dir, f)); err != nil && !errors.Is(err, os.ErrNotExist) {
			a.config.Log.Warn("can't remove an old journal", "job", k.job, "error", err)
		}
	}
}

var errNoRoom = errors.New("no space left on the disk, besides what the master's log needs")

// limited writes to a file as long as Config.HasRoom allows it.
type limited struct {
	file    io.Writer
	hasRoom func(bytes int) bool
}

func (l limited) Write(p []byte) (int, error) {
	if !l.hasRoom(len(p)) {
		return 0, errNoRoom
	}
	return l.file.Write(p)
}
