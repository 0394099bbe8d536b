package master

import (
	"context"
	"os"

	"fletch/internal/cluster/plugins"
)

// Most jobs name the same program that the masters run, which needs no upload. The master serves its own executable at once, and copies
// it to its store in the background, because it may run another program after a restart.

// ownProgram returns the SHA-256 of this master's program. If that can't be read, workers can't fetch it either, and say so.
func ownProgram() string {
	sum, _ := plugins.ThisSum() //nolint:errcheck // see above
	return sum
}

// file returns the file of a plugin or program that this master has.
func (m *Master) file(sha256 string) (path string, ok bool) {
	if path, ok := m.plugins.Path(sha256); ok {
		return path, true
	}
	if own, err := plugins.ThisSum(); err != nil || own != sha256 {
		return "", false
	}
	if m.storingProgram.CompareAndSwap(false, true) {
		err := m.peers.background(func() {
			defer m.storingProgram.Store(false)
			if err := m.storeProgram(sha256); err != nil {
				m.config.Log.Warn("could not store this program for jobs, which need it after an upgrade", "error", err)
			}
		})
		if err != nil { // this master is stopping
			m.storingProgram.Store(false)
			return "", false
		}
	}
	return plugins.ThisFile, true
}

func (m *Master) storeProgram(sha256 string) error {
	f, err := os.Open(plugins.ThisFile)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), pluginTimeout)
	defer cancel()
	return m.putPlugin(ctx, sha256, info.Size(), f)
}
