package archive

import (
	"os"
	"path/filepath"
	"slices"
	"time"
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
	files, err := os.ReadDir(a.config.Dir)
	if err != nil {
		a.config.Log.Warn("can't look for old journals", "error", err)
		return
	}
	jobs := map[string]*storedJob{}
	for _, f := range files {
		info, err := f.Info()
		job := jobOf(f.Name())
		if ended, isKnown := known[job]; err != nil || isKnown && !ended {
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
	var latest []*storedJob
	for _, k := range jobs {
		latest = append(latest, k)
	}
	slices.SortFunc(latest, func(x, y *storedJob) int { return y.at.Compare(x.at) })
	total := int64(0)
	for _, k := range latest {
		_, isKnown := known[k.job]
		age := now.Sub(k.at)
		if total += k.bytes; total > a.config.Bytes || age > a.config.Age || !isKnown && age > pruneInterval {
			a.remove(k)
		}
	}
}

func (a *Archive) remove(k *storedJob) {
	a.mu.Lock()
	delete(a.mu.jobs, k.job)
	a.mu.Unlock()
	for _, f := range k.files {
		if err := os.Remove(filepath.Join(a.config.Dir, f)); err != nil {
			a.config.Log.Warn("can't remove an old journal", "job", k.job, "error", err)
		}
	}
}
