//go:build !linux || fletch_posix

package listing

import (
	"testing"

	"fletch/fault"
	"fletch/internal/diag/faulttest"
	"fletch/internal/sys/vfs"
	"fletch/internal/sys/vfs/memfs"
)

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
