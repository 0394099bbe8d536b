package userdir

import (
	"crypto/sha256"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"fletch/plugins"
)

// ThisSum returns the SHA-256 of this program. It keeps the result in the cache, because hashing the program takes longer than a small job.
func ThisSum() (string, error) { return cachedSum(plugins.ThisFile, os.Geteuid()) }

// ForgetThisSum makes the next ThisSum hash the program again.
func ForgetThisSum() { forgetSum(plugins.ThisFile) }

// cachedSum returns the SHA-256 of a file that nothing writes meanwhile. The kernel ensures that for a running program.
// It trusts only entries of the given user, because the sum decides which program a cluster runs.
func cachedSum(path string, user int) (string, error) {
	entry, noCache := sumEntry(path)
	var link syscall.Stat_t
	if noCache == nil && syscall.Lstat(entry, &link) == nil && int(link.Uid) == user {
		if sum, err := os.Readlink(entry); err == nil && len(sum) == 2*sha256.Size {
			return sum, nil
		}
	}
	sum, _, err := plugins.Sum(path)
	if dir := filepath.Dir(entry); err == nil && noCache == nil && os.MkdirAll(dir, 0o755) == nil {
		removeUnused(dir, time.Now().Add(-programTTL))
		_ = os.Symlink(sum, entry) //nolint:errcheck // the next call hashes the file again; unlike a file, a link is never incomplete
	}
	return sum, err
}

func forgetSum(path string) {
	if entry, err := sumEntry(path); err == nil {
		_ = os.Remove(entry) //nolint:errcheck // there may be none
	}
}

// sumEntry returns the path of the link that holds a file's sum.
func sumEntry(path string) (string, error) {
	version, err := plugins.FileVersion(path)
	if err != nil {
		return "", err
	}
	cache, err := Cache()
	return filepath.Join(cache, "sums", version), err
}
