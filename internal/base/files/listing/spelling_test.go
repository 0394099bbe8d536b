//go:build !linux || fletch_posix

package listing

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
	"fletch/internal/base/sys/vfs/memfs"
)

// likeAPFS ignores case, and whether an accent is a character of its own.
func likeAPFS(name string) string { return strings.ReplaceAll(strings.ToLower(name), "e\u0301", "é") }

// onMemfs runs a test on a file system that compares names after fold, or exactly if that is nil.
func onMemfs(t *testing.T, fold func(string) string, test func(t *testing.T, disk *memfs.Disk)) {
	synctest.Test(t, func(t *testing.T) {
		disk := memfs.New(time.Now)
		disk.Fold = fold
		hookfs.Use(t, disk.Process(nil))
		test(t, disk)
	})
}

// A file has one identity, however an input spells it. Otherwise a job would read it twice.
func TestInputInAnotherSpelling(t *testing.T) {
	onMemfs(t, likeAPFS, func(t *testing.T, _ *memfs.Disk) {
		must(t, vfs.MkdirAll("/Café/country=DE", 0o777))
		must(t, vfs.WriteFile("/Café/country=DE/a.csv", []byte("a\n"), 0o666))
		must(t, vfs.WriteFile("/Café/B.csv", []byte("b\n"), 0o666))

		splits, err := Splits(t.Context(), []string{"/Café", "/café", "/cafe\u0301/*.csv", "/CAFÉ/b.CSV"})
		must(t, err)
		if len(splits) != 1 || len(splits[0].Files) != 2 {
			t.Errorf("want one split with two files: %+v", splits)
		}

		_, err = Splits(t.Context(), []string{"/Café/country=de/*.csv"})
		faulttest.Want(t, err, fault.Permanent, `"country=DE"`, "spell the path as it is stored")
		_, err = Splits(t.Context(), []string{"/Café/country=DE/*.csv"})
		must(t, err)
	})
}
