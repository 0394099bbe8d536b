package listing

import (
	"errors"
	"os"
	"testing"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
)

// swappingFS is a disk on which a commit swaps a directory, and begins to empty it, just after a reader has opened it.
type swappingFS struct {
	vfs.OS
	path  string
	swaps int
}

func (s *swappingFS) OpenFile(path string, flag int, perm os.FileMode) (vfs.File, error) {
	f, err := s.OS.OpenFile(path, flag, perm)
	if err != nil || path != s.path || s.swaps == 0 {
		return f, err
	}
	s.swaps--
	old := path + localfs.RandomHex()
	return f, errors.Join(os.Rename(path, old), os.CopyFS(path, os.DirFS(old)), os.Remove(old+"/part-1"))
}

func TestListingOfASwappedDirectory(t *testing.T) {
	for swaps, want := range map[int]int{1: 2, maxSwaps + 1: 0} {
		dir := t.TempDir()
		err := errors.Join(os.WriteFile(dir+"/part-0", []byte("a"), 0o600),
			os.WriteFile(dir+"/part-1", []byte("b"), 0o600))
		if err != nil {
			t.Fatal(err)
		}
		hookfs.Use(t, &swappingFS{path: dir, swaps: swaps})
		if found, err := listDisk(t.Context(), dir, nil, nil); len(found.files) != want && err == nil || (err != nil) != (want == 0) {
			t.Errorf("after %d swaps: %v, %v; want %d files", swaps, found.files, err, want)
		}
	}
}
