//go:build integration

package replica

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/disktest"
	"fletch/master/state"
)

// TestReserveWithoutFallocate checks that other files get the same room whether or not the file system can hold a reserve.
func TestReserveWithoutFallocate(t *testing.T) {
	if !disktest.OwnMounts(t) {
		return
	}
	r := &reserve{dir: disktest.Small(t, 100<<20)}
	var err error
	disktest.Refusing(t, unix.EOPNOTSUPP, []uint32{unix.SYS_FALLOCATE}, func() { err = r.fill() })
	without := r.measure()
	if err != nil || without.Held != 0 || without.Exhausted() {
		t.Fatalf("without fallocate: %+v, %v", without, err)
	}
	err = r.fill()
	if with := r.measure(); err != nil || with.Held != with.wanted() || with.Room() != without.Room() {
		t.Errorf("with fallocate: %+v, %v; without: %+v", with, err, without)
	}
}

// slowCut is a store that takes a second to remove entries.
type slowCut struct{ store }

func (s slowCut) DeleteRange(first, last uint64) error {
	<-time.After(time.Second)
	return s.store.DeleteRange(first, last)
}

// TestBurstOnSmallDisk writes more entries than the disk can hold, in less time than a snapshot takes.
func TestBurstOnSmallDisk(t *testing.T) {
	if !disktest.OwnMounts(t) {
		return
	}
	t.Setenv("TMPDIR", disktest.Small(t, 66<<20))
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1)
		c.leader()
		c.stop("m1")
		c.runWith("m1", Config{}, func(s store) store { return slowCut{s} })
		c.masters["m1"].fails = false
		r := c.leader().replica
		for i := range 70 {
			if err := r.Apply(c.context(), state.Cleaned{Job: strings.Repeat("x", 1<<20)})[0].Err; errors.Is(err, ErrUnknown) {
				t.Fatalf("entry %d: %v", i, err)
			}
		}
		c.must(submitOf("after", 1))
	})
}
