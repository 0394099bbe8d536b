package inspect

import (
	"context"
	"sync"

	"fletch/internal/files/readnotes"
)

// doubts holds what the readers have reported to package readnotes. Its fields are valid once the readers are closed.
type doubts struct {
	mu     sync.Mutex
	damage error
}

// watch returns a context whose doubts go to d. Files are read in parallel, so it keeps the first by name.
func (d *doubts) watch(ctx context.Context) context.Context {
	return readnotes.WatchDoubts(ctx, func(doubt error) {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.damage == nil || doubt.Error() < d.damage.Error() {
			d.damage = doubt
		}
	})
}

// weigh returns the error of an examination, or the doubt that explains it better. Other doubts become notes.
func (in *Input) weigh(d *doubts, err error) error {
	if d.damage != nil {
		if err != nil {
			return d.damage
		}
		in.Failure = failureNote(d.damage)
	}
	return err
}
