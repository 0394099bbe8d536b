package inspect

import (
	"context"
	"sync"

	"fletch/engine/exec"
	"fletch/internal/files/readnotes"
)

// doubts holds what the readers have reported to package readnotes. Its fields are valid once the readers are closed.
type doubts struct {
	mu              sync.Mutex
	pointer, damage error
}

// watch returns a context whose doubts go to d. Files are read in parallel, so it keeps the first by name.
func (d *doubts) watch(ctx context.Context) context.Context {
	return readnotes.WatchDoubts(ctx, func(doubt error) {
		d.mu.Lock()
		defer d.mu.Unlock()
		kept := &d.pointer
		if exec.DamageOf(doubt) != nil {
			kept = &d.damage
		}
		if *kept == nil || doubt.Error() < (*kept).Error() {
			*kept = doubt
		}
	})
}

// weigh returns the error of an examination, or the doubt that explains it better. Other doubts become notes.
func (in *Input) weigh(d *doubts, err error) error {
	if d.pointer != nil {
		if err != nil || in.Format != Text && in.namedFormat("") == "" { // a pointer has no columns to guess
			return d.pointer
		}
		in.note("%v.", d.pointer)
	}
	if d.damage != nil {
		if err != nil {
			return d.damage
		}
		in.Failure = failureNote(d.damage)
	}
	return err
}
