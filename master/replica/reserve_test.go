package replica

import (
	"testing"

	"golang.org/x/sys/unix"

	"fletch/internal/disktest"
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
