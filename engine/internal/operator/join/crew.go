package join

import (
	"errors"
	"sync/atomic"

	"fletch/engine/coro"
	"fletch/engine/exec"
)

var (
	// errNoMemory means that the memory for a table is refused. The attempt does not fail, but works without the table.
	errNoMemory = errors.New("no memory for the table")
	// errHelperFailed means that another attempt has left its part of a step undone. That attempt reports the cause.
	errHelperFailed = errors.New("another attempt has failed")
)

// crew is the attempts that build one table. One of them leads: it calls each for every step, and then dismiss. The others call help.
type crew struct {
	size  int // the most parts that a step should have
	first coro.Future[*step]
	next  *coro.Future[*step] // the leader completes it with the next step, or with nil
}

// step is work whose parts may run at the same time.
type step struct {
	parts int64
	do    func(t *exec.Task, part int) error
	// An attempt that has claimed a part ends it, even if it is unwound. So done is always completed.
	claimed, ended  atomic.Int64 // parts; claimed may exceed their number
	failed, refused atomic.Bool  // set before the part ends
	done            coro.Future[struct{}]
	next            coro.Future[*step]
}

func newCrew(size int) *crew {
	c := &crew{size: size}
	c.next = &c.first
	return c
}

// each runs the parts of a step, together with the attempts that help. None of them is running when it returns or is unwound, so even a
// cancelled leader waits for its helpers, whose reads have deadlines.
func (c *crew) each(t *exec.Task, parts int, do func(t *exec.Task, part int) error) (err error) {
	s := &step{parts: int64(parts), do: do}
	c.next.Complete(s, nil)
	c.next = &s.next
	defer func() {
		t.Progress.Waits.Store(true)
		coro.JoinOthers(t.Coroutine, &s.done) //nolint:errcheck // it has no error
		t.Progress.Waits.Store(false)
		switch s.do = nil; { // it refers to memory that the table does not keep
		case err != nil:
		case s.failed.Load():
			err = errHelperFailed
		case s.refused.Load():
			err = errNoMemory
		}
	}()
	return s.work(t)
}

// readRanges opens as many ranges of a side input's partitions as the crew is large, and passes each to read.
func (c *crew) readRanges(t *exec.Task, exchange int, read func(t *exec.Task, i int, src exec.Source) error) error {
	partitions := t.Partitions(exchange)
	return c.each(t, c.size, func(t *exec.Task, i int) (err error) {
		src, err := t.SideInput(exchange, i*partitions/c.size, (i+1)*partitions/c.size)
		if err != nil {
			return err
		}
		defer func() {
			if failure := src.Close(); failure != nil && (err == nil || errors.Is(err, errNoMemory)) {
				err = failure
			}
		}()
		return read(t, i, src)
	})
}

// dismiss tells the helpers that no step follows.
func (c *crew) dismiss() { c.next.Complete(nil, nil) }

// help works on the leader's steps until the crew is dismissed. It returns an error only if this attempt has failed or is cancelled.
func (c *crew) help(t *exec.Task) error {
	for next := &c.first; ; {
		t.Progress.Waits.Store(true)
		s, err := coro.AwaitOthers(t.Coroutine, next)
		t.Progress.Waits.Store(false)
		if s == nil {
			return err
		}
		if err := s.work(t); err != nil {
			return err
		}
		next = &s.next
	}
}

// work runs parts until none is left to claim.
func (s *step) work(t *exec.Task) error {
	for i := s.claimed.Add(1) - 1; i < s.parts; i = s.claimed.Add(1) - 1 {
		if err := s.run(t, int(i)); err != nil {
			return err
		}
	}
	return nil
}

// run runs a part that the attempt has claimed. If it can't, it also ends the parts that are not claimed yet.
func (s *step) run(t *exec.Task, part int) (err error) {
	returned := false
	defer func() {
		ended := int64(1)
		if !returned || err != nil {
			if errors.Is(err, errNoMemory) {
				err = nil
				s.refused.Store(true)
			} else {
				s.failed.Store(true)
			}
			ended += max(s.parts-s.claimed.Swap(s.parts), 0)
		}
		if s.ended.Add(ended) == s.parts {
			s.done.Complete(struct{}{}, nil)
		}
	}()
	if t.ObservePart != nil {
		defer t.ObservePart(part)()
	}
	err, returned = s.do(t, part), true
	return err
}
