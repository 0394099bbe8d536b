package publish

import (
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/plan"
)

// TestOnlyStagedPartsArePublished has parts that lead to a file outside of the output. A master sees more than the code of a job.
func TestOnlyStagedPartsArePublished(t *testing.T) {
	hidden := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(hidden, []byte("hidden"), 0o600))
	part := plan.Part{Bytes: 6, Rows: 1, CRC32C: crc32.Checksum([]byte("hidden"), localfs.Castagnoli)}
	o := begin(t, "job", filepath.Join(t.TempDir(), "out")).(*dirOutput)
	defer func() { must(t, o.Abort()) }()
	to := filepath.Join(t.TempDir(), "published")

	part.Name = partfile.Name("attempt", 0)
	must(t, os.Symlink(hidden, filepath.Join(o.staging.dir, part.Name)))
	if _, err := o.writeQuarantine(filepath.Dir(to), false, nil, []plan.Part{part}); err == nil {
		t.Error("a link among the parts was followed")
	}

	part.Name = filepath.Base(hidden)
	must(t, errors.Join(os.RemoveAll(o.staging.dir), os.Symlink(filepath.Dir(hidden), o.staging.dir)))
	if err := o.place(part, to); err == nil {
		t.Error("a file was published through a link in place of the staging directory")
	}
}
