package local

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"fletch/internal/base/auth/mask"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/diag/outage"
	"fletch/master/state"
)

// storeWatch logs the outages of object stores. It has its own goroutine, because the loop does not run during steps. Jobs that share a
// process see each other's outages.
type storeWatch struct {
	log *slog.Logger
	mu  struct {
		sync.Mutex
		polled  time.Time
		outages outage.Tracker
		notes   []state.Note // that the loop has not taken
	}
}

// watchStores watches until stop is called, even after ctx has ended: the clean-up needs the stores, too.
func watchStores(ctx context.Context, log *slog.Logger) (w *storeWatch, stop func()) {
	w = &storeWatch{log: log}
	return w, backoff.Every(context.WithoutCancel(ctx), outage.Interval, w.poll)
}

func (w *storeWatch) poll(ctx context.Context) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	for _, s := range outage.Statuses(w.mu.polled) {
		for _, e := range w.mu.outages.Observe(now, worker, s) {
			hide := mask.Own().Text
			e.Text, e.Store, e.Answer = hide(e.Text), hide(e.Store), hide(e.Answer)
			w.log.Log(ctx, e.Level, e.Text)
			w.mu.notes = append(w.mu.notes, state.Note{Text: e.Text, Incident: state.OutageIncident(e), At: now})
		}
	}
	w.mu.polled = now
}

// take returns the events since the last call.
func (w *storeWatch) take(ctx context.Context) (notes []state.Note) {
	w.poll(ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	notes, w.mu.notes = w.mu.notes, nil
	return notes
}

// noteOutages adds the latest outages to the job's events.
func (l *loop) noteOutages(ctx context.Context) error {
	for _, note := range l.storeWatch.take(ctx) {
		note.Job, l.logged[note.Text] = l.id, true
		if err := l.apply(note); err != nil {
			return err
		}
	}
	return nil
}
