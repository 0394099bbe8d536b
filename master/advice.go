package master

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"fletch/internal/driver/control/advice"
	"fletch/internal/driver/control/journal"
	"fletch/internal/driver/control/view"
	"fletch/master/internal/archive"
	"fletch/master/state"
	"fletch/report"
)

const (
	// adviceWait is how long an answer waits for a journal that lags behind its job.
	adviceWait = 2 * time.Second
	// adviceRest is how many times as long as it took to compute advice is reused. So a running job's advice takes 1% of a core at most,
	// unless that would make it older than maxAdviceAge.
	adviceRest   = 100
	maxAdviceAge = 30 * time.Second
	// adviserIdle is how long an adviser is kept after the last request.
	adviserIdle = time.Minute
)

// advise adds the advice and the parts of the wall time to a job. It adds none if the journal can't be read: the job's status must not depend on that.
func (l *leader) advise(ctx context.Context, s *state.Job, job *report.Job, running []view.Attempt) {
	if job.Seconds < advice.MinSeconds {
		return
	}
	live, now := &advice.Live{Job: job}, time.Now()
	for _, r := range running {
		live.Running = append(live.Running, journal.Attempt{
			Stage: r.Stage, Task: r.Task, Worker: r.Worker, RowsIn: r.Rows, BytesIn: r.Bytes,
			Start: r.Ordered.Sub(s.Submitted).Microseconds(), Time: now.Sub(r.Ordered).Microseconds(),
		})
	}
	ctx, cancel := context.WithTimeout(ctx, adviceWait)
	defer cancel()
	p, err := l.currentJournal(ctx, s.ID)
	if err == nil {
		err = errors.Join(l.advisers.of(s.ID).advise(p, live), p.Close())
	}
	if err != nil && !errors.Is(err, archive.ErrUnknown) {
		l.config.Log.Warn("can't read the journal of a job", "job", s.ID, "error", err)
	}
}

// advisers has an adviser for each job that somebody looks at. The zero value is ready.
type advisers struct {
	mu   sync.Mutex
	jobs map[string]*adviser
}

func (all *advisers) of(job string) *adviser {
	all.mu.Lock()
	defer all.mu.Unlock()
	if a := all.jobs[job]; a != nil {
		a.idle.Reset(adviserIdle)
		return a
	}
	if all.jobs == nil {
		all.jobs = map[string]*adviser{}
	}
	all.jobs[job] = &adviser{idle: time.AfterFunc(adviserIdle, func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		delete(all.jobs, job)
	})}
	return all.jobs[job]
}

// adviser reads each line of a job's journal once, and shares the advice among all who ask.
type adviser struct {
	idle *time.Timer

	mu      sync.Mutex
	journal string          // the ID of the one that was read
	read    int64           // bytes of it
	history *advice.History // nil once list is final
	list    []report.Advice
	parts   []report.TimePart
	until   time.Time // when list is stale
}

// advise adds its results to live.Job.
func (a *adviser) advise(p *archive.Excerpt, live *advice.Live) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if p.ID != a.journal {
		a.journal, a.read, a.history = p.ID, 0, &advice.History{}
	} else if a.history == nil || !p.Ended && time.Now().Before(a.until) {
		live.Job.Advice, live.Job.WallTime = a.list, a.parts
		return nil
	}
	n, err := io.Copy(a.history, io.NewSectionReader(p, a.read, max(p.Size()-a.read, 0))) // a later request may have read further
	if a.read += n; err != nil {
		return err
	}
	began := time.Now()
	a.list, a.parts = a.history.Advise(live)
	a.until = time.Now().Add(min(adviceRest*time.Since(began), maxAdviceAge))
	if p.Ended {
		a.history = nil
	}
	live.Job.Advice, live.Job.WallTime = a.list, a.parts
	return nil
}
