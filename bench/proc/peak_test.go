package proc

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

func TestPeaksLastUntilTheyAreReset(t *testing.T) {
	const size = 64 << 20
	memory, err := unix.Mmap(-1, 0, size, unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < size; i += os.Getpagesize() {
		memory[i] = 1
	}
	if err := unix.Munmap(memory); err != nil {
		t.Fatal(err)
	}
	before, err := Peaks(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	if err := ResetPeaks(os.Getpid()); err != nil {
		t.Fatal(err)
	}
	if after, err := Peaks(os.Getpid()); err != nil || after <= 0 || before-after < size/2 {
		t.Errorf("the peak went from %d to %d bytes, %v", before, after, err)
	}
}
