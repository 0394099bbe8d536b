package call

import (
	"context"
	"fmt"
	"sync"
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

const (
	// saveEvery leaves time to write within the second after which a result has to be saved.
	saveEvery = 750 * time.Millisecond
	// behindAfter is how long one write may take before calls stop, because their results could not be saved either.
	behindAfter = time.Second
	// saveTimeout limits one write, with the retries of a store.
	saveTimeout = 5 * time.Minute
)

// saver saves the results of a task's calls. It has its own goroutine, and the calls add their results directly. So saving does not depend on
// the task's coroutine, which may wait for a core or be unwinding. A nil saver saves nothing.
type saver struct {
	*callTask
	store  exec.SavedStore
	result *layout.Layout
	most   int           // bytes that are worth writing at once
	failed func()        // wakes the task
	due    chan struct{} // asks for a write; capacity 1, never closed
	stop   chan struct{} // closed by close
	done   chan struct{} // closed when the goroutine has ended

	mu struct {
		sync.Mutex
		written     sync.Cond // a write has ended
		record      unsafe.Pointer
		builder     *batch.RowBuilder
		refused     []uint64  // digests whose markers are still to be written
		markers     int       // how many digests refuse has taken
		writing     time.Time // when the current write began; zero if there is none
		hurried     bool      // the task is ending, and the process may follow
		closed      bool
		storeFailed bool  // so another write would only delay the task's end
		err         error // the first one
	}
}

func newSaver(x *callTask, store exec.SavedStore, failed func()) *saver {
	s := &saver{
		callTask: x, store: store, result: layout.Of(x.Result), most: x.segmentBytes(), failed: failed,
		due: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{}),
	}
	s.mu.written.L, s.mu.record, s.mu.builder = &s.mu, x.saved.Make(1).First, x.saved.Codec().NewBuilder(x.task.Memory)
	return s
}

// start starts the goroutine, which close ends. Only the values of ctx are used.
func (s *saver) start(ctx context.Context) {
	if s == nil {
		return
	}
	ctx = context.WithoutCancel(ctx)
	go func() {
		defer close(s.done)
		ticks := time.NewTicker(saveEvery)
		defer ticks.Stop()
		for last := false; !last; s.write(ctx, last) {
			select {
			case <-ticks.C:
			case <-s.due:
			case <-s.stop:
				last = true
			}
		}
	}()
}

// add adds the results of a call. It then waits while writing is behind, so that the caller's permit starts no other call.
func (s *saver) add(c *call) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.closed || s.mu.err != nil {
		return
	}
	if err := s.appendLocked(c); err != nil {
		s.failLocked(err)
		return
	}
	if s.mu.hurried || s.mu.builder.Bytes() >= s.most {
		s.ask()
	}
	for s.isBehindLocked() {
		s.mu.written.Wait()
	}
}

func (s *saver) appendLocked(c *call) (err error) {
	defer func() {
		if v := recover(); v != nil { // of a method that encodes a value
			err = &exec.PanicError{Value: v}
		}
		if err != nil {
			s.mu.builder.Release()
			err = s.fatal(s.task, &exec.OperatorError{Err: fmt.Errorf("encode a result: %w", err)})
		}
	}()
	rec, fields, now := s.mu.record, s.saved.Type, time.Now().UTC()
	request, result := unsafe.Add(rec, fields.Field(2).Offset), unsafe.Add(rec, fields.Field(3).Offset)
	for i := 0; i < len(c.keys) && err == nil; i++ {
		*(*savedHead)(rec) = savedHead{withoutSuffix(c.keys[i]), now}
		s.request.Copy(request, c.requests.At(i))
		s.result.Copy(result, layout.Values{First: c.results, Stride: s.result.Size}.At(i))
		err = s.mu.builder.Append(rec, 1)
	}
	s.saved.Clear(rec, 1)
	return err
}

func (s *saver) ask() {
	select {
	case s.due <- struct{}{}:
	default:
	}
}

// hurry saves what there is now, and each further result at once.
func (s *saver) hurry() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.hurried = true
	s.ask()
}

// write saves the results that have been added.
func (s *saver) write(ctx context.Context, last bool) {
	var rec arrow.Record
	s.mu.Lock()
	if s.mu.builder.Len() > 0 {
		rec = s.mu.builder.Record()
		defer rec.Release()
	}
	s.mu.writing, s.mu.closed = time.Now(), last
	failed, refused := s.mu.storeFailed, s.mu.refused
	s.mu.refused = nil
	s.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, saveTimeout)
	defer cancel()
	var err error
	if rec != nil && !failed {
		if err = s.store.Save(ctx, rec); err == nil {
			err = s.markAnswered(ctx)
		}
	}
	if len(refused) > 0 && !failed && err == nil {
		err = s.store.Mark(ctx, refusedMarker, refused...)
	}
	if last && !failed && err == nil {
		err = s.store.Close(s.task.Context)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.writing = (time.Time{}); err != nil {
		s.mu.storeFailed = true
		s.failLocked(err)
	}
	s.mu.written.Broadcast()
}

func (s *saver) failLocked(err error) {
	if s.mu.err == nil {
		s.mu.err = err
		s.failed()
	}
}

// failure returns why results can't be saved, or nil.
func (s *saver) failure() error {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.mu.err
}

// isBehind reports whether calls wait for the store.
func (s *saver) isBehind() bool {
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.isBehindLocked()
}

func (s *saver) isBehindLocked() bool {
	return !s.mu.writing.IsZero() && (time.Since(s.mu.writing) > behindAfter || s.mu.builder.Bytes() >= s.most)
}

// close saves the remaining results. Later ones are dropped.
func (s *saver) close() error {
	if s == nil {
		return nil
	}
	close(s.stop)
	<-s.done
	return s.failure()
}
