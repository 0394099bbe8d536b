package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/flock"
)

// The contents of a replica's directory; see docs/format/raft.md.
const (
	lockName     = "lock"
	identityName = "replica.json"
	logDir       = "log"
	snapshotDir  = "snapshots"
	reserveName  = "reserve"
)

// format is the version of the directory's layout, the log's entries and the snapshots. They share one number, because
// none of them is read without the others. It must also change when a command leads to another state than before:
// masters that apply the same log must reach the same state.
const format = 4

// identity says which replica owns the directory. Only its format and its generation ever change.
type identity struct {
	Format     int    `json:"format"`
	Cluster    string `json:"cluster"`
	ID         string `json:"id"`
	Generation uint64 `json:"generation,omitempty"`
}

// directory is a replica's directory, locked against other processes.
type directory struct {
	path     string
	lock     *os.File
	identity identity // when it was opened
}

// openDirectory creates the directory, or checks that it belongs to this replica.
func openDirectory(path string, want identity) (*directory, error) {
	for _, dir := range []string{path, filepath.Join(path, logDir)} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, fmt.Errorf("create the replica's directory: %w", err)
		}
	}
	lock, err := lockFile(filepath.Join(path, lockName))
	if err != nil {
		return nil, err
	}
	d := &directory{path: path, lock: lock, identity: want}
	if err := d.identify(want); err != nil {
		return nil, errors.Join(err, d.close())
	}
	return d, nil
}

// lockFile takes a lock that the kernel releases when the process ends, even if it is killed.
func lockFile(name string) (*os.File, error) {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock the replica's directory: %w", err)
	}
	locked, err := flock.Try(f)
	if err == nil && !locked {
		err = errors.New("another process uses it: stop that process, or use another directory")
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("lock the replica's directory %s: %w", filepath.Dir(name), err), f.Close())
	}
	return f, nil
}

// identify compares the stored identity with the wanted one. It writes the identity if there is none.
func (d *directory) identify(want identity) error {
	name := filepath.Join(d.path, identityName)
	var have identity
	switch err := durable.Read(name, &have); {
	case errors.Is(err, fs.ErrNotExist):
		return d.claim(name, want)
	case errors.Is(err, errDamaged):
		return fmt.Errorf("%w: restore it, or move the directory away and add this master under a new ID", err)
	case err != nil:
		return fmt.Errorf("read the replica's identity: %w", err)
	case have.Format > want.Format:
		return fmt.Errorf("%s has format %d, written by a newer version of fletch, and this one reads format %d: run the newer version",
			d.path, have.Format, want.Format)
	case have.Format < oldFormat:
		return fmt.Errorf("%s has format %d, written by an older version of fletch, and this one reads format %d: run the older version, or start with empty directories on all masters",
			d.path, have.Format, want.Format)
	case have.Cluster != want.Cluster:
		return fmt.Errorf("%s belongs to cluster %s, not to %s: use another directory, or correct the cluster's identity",
			d.path, have.Cluster, want.Cluster)
	case have.ID != want.ID:
		return fmt.Errorf("%s belongs to master %s, not to %s: use another directory, or correct the master's ID", d.path, have.ID, want.ID)
	}
	d.identity = have
	return nil
}

// claim writes the identity into a directory that has none. The directory must not hold a log.
func (d *directory) claim(name string, want identity) error {
	entries, err := os.ReadDir(filepath.Join(d.path, logDir))
	if err != nil {
		return fmt.Errorf("read the replica's directory: %w", err)
	}
	if len(entries) > 0 {
		return fmt.Errorf("%s has a log, but %s is missing: restore it, or move the directory away and add this master under a new ID",
			d.path, identityName)
	}
	// The directory may be new, so its own name must reach the disk as well.
	if err := errors.Join(durable.Write(name, want), durable.SyncDir(filepath.Dir(d.path))); err != nil {
		return fmt.Errorf("write the replica's identity: %w", err)
	}
	return nil
}

func (d *directory) setGeneration(number uint64) error {
	next := d.identity
	next.Generation = number
	return durable.Write(filepath.Join(d.path, identityName), next)
}

func (d *directory) close() error {
	if err := flock.Release(d.lock); err != nil {
		return fmt.Errorf("unlock the replica's directory: %w", err)
	}
	return nil
}
