package parquetio

import (
	"errors"

	"fletch/format/internal/input"
	"fletch/internal/base/data/budget"
)

// memoryAccount counts the memory of a reader's buffers.
//
// The reader sizes what it can by the task's share: an eighth is for reading ahead, and an eighth for a batch. The file decides the rest,
// because each column needs a page and may need a dictionary. If these do not fit, columns give them up and read them again when it is their
// turn. That is slow, so the reader first uses whatever is free, except a quarter of the share, which it leaves to the task's operators.
type memoryAccount struct {
	memory input.Memory
	share  func() int // the task's guaranteed minimum
	hold   *input.Hold
	used   int
	peak   int // of used, since the last trim; the hold covers it
	// reclaim drops some memory that the reader can do without. It returns false if there is none.
	reclaim func() bool
}

func newMemoryAccount(m input.Memory, share func() int64) *memoryAccount {
	return &memoryAccount{memory: m, share: func() int { return int(share()) }, hold: input.NewHold(m), reclaim: func() bool { return false }}
}

// take waits for n bytes. If the task can never get that much, the error begins with purpose.
func (l *memoryAccount) take(n int, purpose string) error {
	for l.used+n > l.peak {
		if l.crowds(l.used+n) && l.reclaim() {
			continue
		}
		if err := l.hold.Await(l.hold.Grow(l.used+n), purpose); err == nil {
			l.peak = l.used + n
		} else if !isTooLarge(err) || !l.reclaim() {
			return err
		}
	}
	l.used += n
	return nil
}

// takeFor is take for an owner that counts what it has to drop.
func (l *memoryAccount) takeFor(held *int, n int, purpose string) error {
	err := l.take(n, purpose)
	*held += n * one(err == nil)
	return err
}

// crowds reports whether buffers of that size would leave too little for the task's operators.
func (l *memoryAccount) crowds(size int) bool {
	share := l.share()
	if size <= share-share/4 {
		return false
	}
	probe := int64(size - l.peak + share/4)
	if !l.memory.TryHold(probe) {
		return true
	}
	l.memory.Drop(probe)
	return false
}

// spares reports whether n more bytes leave half of the share free.
func (l *memoryAccount) spares(n int) bool { return l.used+n <= l.share()/2 }

func (l *memoryAccount) drop(n int) { l.used -= n }

// trim returns the memory of a large page once that is dropped, so that the task can repay its loan.
func (l *memoryAccount) trim() {
	if share := l.share(); l.peak > share && l.used <= share/2 {
		l.peak = share / 2
		l.hold.Shrink(l.peak)
	}
}

func isTooLarge(err error) bool {
	_, is := errors.AsType[*budget.TooLargeError](err)
	return is
}
