package worker

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/flock"
	"fletch/internal/base/sys/machine"
)

// directory is a worker's data directory:
//
//	lock          held by the process that uses the directory
//	worker.json   identity: format, the worker's ID, its cluster's ID
//	plugins/      of jobs, by their SHA-256
//	files/        archives of the files that jobs ship, by their SHA-256
//	logs/         of jobs
//	profiles/     CPU profiles of jobs, in the form of logs
//	work/         intermediate data and scratch directories; deleted when a worker starts and ends, except after a graceful shutdown
type directory struct {
	path       string
	lock       *os.File
	identity   identity
	claimed    bool          // it belongs to this worker
	restart    *restartState // from the previous process; nil if there is none
	restartErr error         // why the restart state can't be used
}

// identity is what identifies a worker across restarts.
type identity struct {
	Format  int    `json:"format"`
	ID      string `json:"id"`
	Cluster string `json:"cluster,omitempty"` // empty until the first leader has accepted the worker
}

// directoryFormat is the version of the layout above.
const directoryFormat = 1

// openDirectory creates or opens a data directory and locks it. If id or cluster is given, the stored identity must
// match.
func openDirectory(path, id, cluster string) (*directory, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, fmt.Errorf("create the worker's data directory: %w", err)
	}
	if path, err = filepath.EvalSymlinks(path); err != nil { // package confine requires real paths
		return nil, err
	}
	d := &directory{path: path}
	if err := d.open(id, cluster); err != nil {
		return nil, errors.Join(err, d.close())
	}
	return d, nil
}

func (d *directory) open(id, cluster string) error {
	var err error
	if d.lock, err = os.OpenFile(filepath.Join(d.path, "lock"), os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return err
	}
	switch locked, err := flock.Try(d.lock); {
	case err != nil:
		return fmt.Errorf("%w: choose a data directory on a file system that supports locks, such as a local disk", err)
	case !locked:
		return fmt.Errorf("another worker uses %s: stop it, or choose another data directory", d.path)
	}
	if machine.NoExec(d.path) {
		return fmt.Errorf("%s is mounted noexec, so no job's plugin can run there: choose another data directory", d.path)
	}
	if err := d.readIdentity(); err != nil {
		return err
	}
	if d.identity.Cluster == "" {
		cluster = "" // The given cluster may be a mistake. The first leader that accepts the worker decides.
	}
	if err := d.claim(id, cluster); err != nil {
		return err
	}
	d.claimed = true
	for _, dir := range []string{d.logs(), d.profiles(), d.plugins(), d.archives()} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
	}
	if d.restart, d.restartErr = readRestartState(d.work()); d.restart != nil {
		return d.restart.sweep(d.work())
	}
	return d.forget()
}

// forget drops what an earlier process has left. This process has another incarnation, so no reader will ask it for
// that.
func (d *directory) forget() error {
	d.restart = nil
	if err := sweep(d.work()); err != nil {
		return fmt.Errorf("sweep intermediate data: %w", err)
	}
	return os.MkdirAll(d.work(), 0o700)
}

func (d *directory) plugins() string  { return filepath.Join(d.path, "plugins") }
func (d *directory) archives() string { return filepath.Join(d.path, "files") }
func (d *directory) logs() string     { return filepath.Join(d.path, "logs") }
func (d *directory) profiles() string { return filepath.Join(d.path, "profiles") }
func (d *directory) work() string     { return filepath.Join(d.path, "work") }
func (d *directory) file() string     { return filepath.Join(d.path, "worker.json") }

// readIdentity reads the identity. It stays empty in a new directory.
func (d *directory) readIdentity() error {
	switch err := durable.Read(d.file(), &d.identity); {
	case errors.Is(err, fs.ErrNotExist):
		return d.mustBeEmpty()
	case errors.Is(err, durable.ErrDamaged):
		return fmt.Errorf("%w: remove %s, and the worker starts with a new identity", err, d.path)
	case err != nil:
		return err
	}
	if v := d.identity.Format; v > directoryFormat {
		return fmt.Errorf("%s has format %d, and this version of fletch reads format %d: use the newer version that wrote it", d.path, v, directoryFormat)
	}
	return nil
}

// mustBeEmpty refuses a directory with other contents: sweeping it would delete files that don't belong to the worker.
func (d *directory) mustBeEmpty() error {
	entries, err := os.ReadDir(d.path)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.Name() != "lock" && e.Name() != filepath.Base(d.file())+durable.TemporarySuffix {
			return fmt.Errorf("%s contains %s but no worker.json, so it is not a worker's data directory: choose an empty or a new one", d.path, e.Name())
		}
	}
	return nil
}

// claim assigns the directory to a worker and a cluster. It returns an error if the directory belongs to others.
func (d *directory) claim(id, cluster string) error {
	want := identity{
		Format:  directoryFormat,
		ID:      cmp.Or(d.identity.ID, id, "worker-"+lowerText()),
		Cluster: cmp.Or(d.identity.Cluster, cluster),
	}
	switch {
	case id != "" && id != want.ID:
		return fmt.Errorf("%s belongs to worker %s, not to %s: choose another data directory", d.path, want.ID, id)
	case cluster != "" && cluster != want.Cluster:
		return fmt.Errorf("%s belongs to cluster %s, not to %s: choose another data directory, or the masters of that cluster", d.path, want.Cluster, cluster)
	case want == d.identity:
		return nil
	}
	if err := durable.Write(d.file(), want); err != nil {
		return fmt.Errorf("write %s: %w", d.file(), err)
	}
	d.identity = want
	return nil
}

// removed returns an error if the directory was removed while the worker runs. Every attempt would fail from then on.
func (d *directory) removed() error {
	if _, err := os.Stat(d.work()); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the data directory %s was removed: %w", d.path, err)
	}
	return nil
}

// The kernel kills the executors of a dead agent, but they may still be writing for a moment.
const (
	sweepTries = 40
	sweepPause = 50 * time.Millisecond
)

// sweep removes a directory with everything in it.
func sweep(dir string) (err error) {
	for range sweepTries {
		if err = os.RemoveAll(dir); err == nil {
			return nil
		}
		time.Sleep(sweepPause)
	}
	return err
}

// close releases the lock, and removes intermediate data unless there is a restart state.
func (d *directory) close() error {
	if d.lock == nil {
		return nil
	}
	var err error
	if _, missing := os.Stat(restartFile(d.work())); d.claimed && missing != nil {
		err = os.RemoveAll(d.work())
	}
	return errors.Join(err, flock.Release(d.lock))
}

// lowerText returns unique random text of lower-case letters and digits.
func lowerText() string {
	return strings.ToLower(rand.Text()[:13]) // 65 bits
}
