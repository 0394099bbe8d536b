package listing

import (
	"errors"
	"path/filepath"
	"strings"

	"fletch/fault"
	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
)

// checkPartitionSpelling refuses an input that names a partition in another spelling than the stored one. Its rows
// would get their value from the user's spelling. Linux rarely ignores case, so there the check is not worth its listings.
func checkPartitionSpelling(path string) error {
	if platform.Linux || !strings.Contains(path, "=") {
		return nil
	}
	absolute, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	var spellings vfs.Spellings
	if other, ok := errors.AsType[*vfs.SpellingError](spellings.Check("/", absolute[1:])); ok {
		return fault.Permanentf("input %s: %w: spell the path as it is stored", path, other)
	}
	return nil
}
