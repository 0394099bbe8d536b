package userdir

import (
	"crypto/sha256"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/xdg"
	"fletch/internal/cluster/plugins"
)

// The cache keeps the SHA-256 of programs and plugins, because hashing one takes longer than a small job.

// sumTTL is how long a cached sum is trusted. A crash or a disk can damage a file without changing its version.
const sumTTL = time.Hour

// ProgramSum returns the SHA-256 of a program.
func ProgramSum(path string) (string, error) {
	return cachedSum(path, os.Geteuid(), time.Now(), func(path string) (string, error) {
		sum, _, err := plugins.Sum(path)
		return sum, err
	})
}

// PluginSum is plugins.VerifiedSum with the cache.
func PluginSum(path string) (string, error) {
	return cachedSum(path, os.Geteuid(), time.Now(), plugins.VerifiedSum)
}

// ForgetSums empties the cache of sums.
func ForgetSums() {
	if dir, err := sumDir(); err == nil {
		_ = os.RemoveAll(dir) //nolint:errcheck // the entries expire anyway
	}
}

// timeResolution is that of the coarsest file systems.
const timeResolution = 2 * time.Second

// cachedSum calls hash, unless it has the result for this version of the file.
// It trusts only entries of the given user, because the sum decides which program a cluster runs.
func cachedSum(path string, user int, now time.Time, hash func(path string) (string, error)) (string, error) {
	dir, noCache := sumDir()
	version, err := plugins.FileVersion(path)
	if noCache != nil || err != nil {
		return hash(path)
	}
	entry, expired := filepath.Join(dir, version), now.Add(-sumTTL)
	var link unix.Stat_t
	if unix.Lstat(entry, &link) == nil && int(link.Uid) == user && link.Mtim.Nano() >= expired.UnixNano() {
		if sum, err := os.Readlink(entry); err == nil && len(sum) == 2*sha256.Size {
			return sum, nil
		}
	}
	// A file's times are coarse. Only once that tick is over does every change make another version.
	var file unix.Stat_t
	settled := unix.Stat(path, &file) == nil && now.Sub(time.Unix(file.Ctim.Unix())) > timeResolution
	sum, err := hash(path)
	if err == nil && settled && os.MkdirAll(dir, 0o755) == nil {
		removeUnused(dir, expired)
		_ = os.Symlink(sum, entry) //nolint:errcheck // the next call hashes the file again; unlike a file, a link is never incomplete
	}
	return sum, err
}

// sumDir returns the directory of the sums. Each is the target of a link that is named after its file's version.
func sumDir() (string, error) {
	cache, err := xdg.Cache()
	return filepath.Join(cache, "sums"), err
}
