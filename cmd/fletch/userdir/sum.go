package userdir

import (
	"crypto/sha256"
	"os"
	"path/filepath"
	"time"

	"fletch/plugins"
)

// ThisSum returns the SHA-256 of this program. It keeps the result in the cache, because hashing the program takes longer than a small job.
func ThisSum() (string, error) { return cachedSum(plugins.ThisFile) }

// cachedSum returns the SHA-256 of a file that nothing writes meanwhile. The kernel ensures that for a running program.
func cachedSum(path string) (string, error) {
	version, err := plugins.FileVersion(path)
	if err != nil {
		return "", err
	}
	cache, noCache := Cache()
	dir := filepath.Join(cache, "sums")
	entry := filepath.Join(dir, version)
	if sum, err := os.Readlink(entry); noCache == nil && err == nil && len(sum) == 2*sha256.Size {
		return sum, nil
	}
	sum, _, err := plugins.Sum(path)
	if err == nil && noCache == nil && os.MkdirAll(dir, 0o755) == nil {
		removeUnused(dir, time.Now().Add(-programTTL))
		_ = os.Symlink(sum, entry) //nolint:errcheck // the next call hashes the file again; unlike a file, a link is never incomplete
	}
	return sum, err
}
