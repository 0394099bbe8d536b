package saved

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/files/provider"
)

// load is a segment that a goroutine reads and decodes.
type load struct {
	segment
	done chan struct{} // closed by the goroutine, after it has set the rest

	content []byte
	batches []arrow.Record
	damage  error
	err     error
}

func (s *Store) startLoad(ctx context.Context, p segment) *load {
	l := &load{segment: p, done: make(chan struct{})}
	go func() {
		defer close(l.done)
		if p.bytes > maxBytes {
			l.damage = errors.New("it is larger than any that Fletch writes")
		} else if l.content, l.err = s.folder.Get(ctx, provider.Info{Name: p.name(), Size: int64(p.bytes)}); l.err == nil {
			l.batches, l.damage = s.decode(p, l.content)
		}
	}()
	return l
}

// finishLoad waits for the batches of a segment. There are none if it is gone, private or damaged.
func (s *Store) finishLoad(ctx context.Context, l *load) ([]arrow.Record, error) {
	<-l.done
	switch {
	case errors.Is(l.err, provider.ErrGone):
		return nil, nil
	case errors.Is(l.err, fs.ErrPermission):
		s.cfg.Warn(fmt.Sprintf("this user may not read some results in %s, so their calls are made again", s.folder))
		return nil, nil
	case l.damage != nil:
		text := fmt.Sprintf("the saved results in %s/%s are damaged (%v), so their calls are made again", s.folder, l.name(), l.damage)
		if err := s.setAside(ctx, l); err != nil {
			text += fmt.Sprintf("; delete the file, which the job could not do: %v", err)
		}
		s.cfg.Warn(text)
	}
	return l.batches, l.err
}

// setAside hides a damaged segment from all readers. It keeps the bytes, because they were paid for and someone may want to recover them.
func (s *Store) setAside(ctx context.Context, l *load) error {
	if len(l.content) > 0 {
		if err := s.folder.Put(ctx, ".damaged-"+l.name(), l.content); err != nil {
			return err
		}
	}
	return s.folder.Delete(ctx, l.name())
}

// abandon cancels the context of loads, and waits for their goroutines.
func abandon(cancel context.CancelFunc, loads []*load) {
	cancel()
	for _, l := range loads {
		<-l.done
	}
}
