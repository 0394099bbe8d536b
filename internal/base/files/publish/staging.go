package publish

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/tempdir"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// staging is the directory in which a job's parts wait for its commit. That of a job in one process has a lock, until it is pinned: see
// tempdir.LockedDir. That of a cluster's job is a reservation. Many processes write to it, and any of them may publish or remove it. So it has no
// lock, and sweeps ignore its name:
//
//	.<base>.fletch-<job>/                               that of one process
//	.<base>.fletch-.cluster/<job>/                      a reservation
//	.<base>.fletch-<job>.new-<16 hex digits>/<job>/     one that is being made
//	.<base>.fletch-<job>.dead/                          one that is being removed
//
// Invariants:
//
//  1. At most one job has the reservation. It is made by renaming the outer directory with the inner one in it, which fails if another job's
//     is there. An empty outer directory reserves nothing.
//  2. A staging directory is filled before it gets its name, so whoever finds it also finds what recordPrevious has written.
//  3. Its removal begins with a rename of the inner directory. That affects only this job, so a stale process can't remove a later job's
//     reservation. It also takes all parts from attempts and publishers at once, so none of them sees a half-empty directory.
//  4. Only make creates the staging directory. Attempts and publishers of an ended job fail instead.
//
// A crash in make leaves a .new- directory, and one in remove a .dead directory or an empty outer one. None of these reserves the output,
// and the next call of remove deletes them.
//
// A worker that was cut off may call make after the job has ended. The new staging directory has no parts, so a stale commit still fails.
// An empty result of sink.By has a list for that purpose: see DirectoryParts.
type staging struct {
	job     string
	output  string // its path
	dir     string
	outer   string             // empty unless it is a reservation
	lock    *tempdir.LockedDir // nil unless this process holds it
	partial string             // the path while it is being made, without the digits, which differ for each process
	dead    string             // the path while it is being removed

	spellings vfs.Spellings // of the directories that parts are placed in
}

func processStaging(path, job string) *staging {
	parent, prefix := stagingOf(path)
	dir := filepath.Join(parent, prefix+job)
	return &staging{job: job, output: path, dir: dir, partial: dir + ".new-", dead: dir + tempdir.DeadSuffix}
}

// processStagings returns those of all jobs that write an output in one process. If the file system ignores case, a job
// may spell the output differently. So the file system decides whether another name is that of such a directory.
func processStagings(path string) (all []*staging, _ error) {
	parent, prefix := stagingOf(path)
	entries, err := vfs.ReadDir(parent)
	seen := map[string]bool{}
	for _, e := range entries {
		id, exact := strings.CutPrefix(e.Name(), prefix)
		if i := strings.LastIndex(e.Name(), stagingMark); !exact && i > 0 {
			id = e.Name()[i+len(stagingMark):]
		} else if !exact {
			continue
		}
		if seen[id] || !nameForm.MatchString(id) || strings.HasSuffix(id, tempdir.DeadSuffix) {
			continue
		}
		if s := processStaging(path, id); exact || s.find(".") == nil {
			all, seen[id] = append(all, s), true
		}
	}
	return all, err
}

func reservationOf(path, job string) *staging {
	parent, prefix := stagingOf(path)
	r := processStaging(path, job)
	r.outer = filepath.Join(parent, prefix+".cluster")
	r.dir = filepath.Join(r.outer, job)
	return r
}

// presentReservation returns that of an output. Its job is empty if there is none, and a placeholder if this process
// can't read it.
func presentReservation(path string) *staging {
	job := ""
	if entries, err := vfs.ReadDir(reservationOf(path, "").outer); len(entries) > 0 {
		job = entries[0].Name()
	} else if err != nil && !localfs.IsMissing(err) {
		job = "another user's"
	}
	return reservationOf(path, job)
}

// withReservation puts the output's reservation, if there is one, before other staging directories.
func withReservation(path string, others []*staging) []*staging {
	if r := presentReservation(path); r.job != "" {
		return slices.Insert(others, 0, r)
	}
	return others
}

// holder returns the job that has the reservation, or an empty string.
func (s *staging) holder() (string, error) {
	entries, err := vfs.ReadDir(s.outer)
	if localfs.IsUnseen(err) || localfs.IsGone(err) {
		return "", nil
	}
	if len(entries) == 0 {
		return "", err
	}
	return entries[0].Name(), nil
}

// make reserves the output. It may be called repeatedly, and by several processes at once.
func (s *staging) make(loc plan.Location) error {
	var err error
	for range tempdir.MaxClaims {
		if _, there := vfs.Lstat(s.dir); there == nil {
			return nil
		}
		partial := s.partial + localfs.RandomHex()
		if err = vfs.MkdirAll(filepath.Join(partial, s.job), 0o700); err == nil {
			err = fillStaging(filepath.Join(partial, s.job), s.output, loc, "")
		}
		if err == nil {
			err = vfs.Rename(partial, s.outer, vfs.Replace)
		}
		if err == nil {
			return nil
		}
		if left := vfs.RemoveAll(partial); left != nil {
			return errors.Join(err, left)
		}
		if holder, err := s.holder(); err != nil {
			return err
		} else if holder != "" && holder != s.job {
			return reservationOf(s.output, holder).reservedError()
		}
		if vfs.Rmdir(s.outer) == nil { // it was empty, and some file systems can't replace a directory
			continue
		}
		if !errors.Is(err, fs.ErrExist) && !localfs.IsMissing(err) { // missing: a sweep removed it while it was empty
			return err
		}
	}
	return err
}

// remove removes the directory with everything that was staged. It may be called again, and then continues where it
// stopped.
func (s *staging) remove() error {
	if err := s.rescueLateFiles(); err != nil {
		return errors.Join(err, s.unlock())
	}
	if s.lock != nil {
		return s.lock.Remove()
	}
	if err := vfs.RemoveAll(s.dead); err != nil {
		return err
	}
	if err := vfs.Rename(s.dir, s.dead, vfs.Replace); err != nil && !localfs.IsMissing(err) {
		return err
	}
	if err := errors.Join(vfs.RemoveAll(s.dead), s.removePartial()); err != nil {
		return err
	}
	if s.outer == "" {
		return nil
	}
	if err := vfs.Rmdir(s.outer); !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrExist) { // another job may have it by now
		return err
	}
	return nil
}

// unlock gives up the lock, if this process holds it, and leaves the directory to other processes.
func (s *staging) unlock() error {
	lock := s.lock
	if lock == nil {
		return nil
	}
	s.lock = nil
	return lock.Unlock()
}

// removePartial cleans up after processes that died while making the reservation.
func (s *staging) removePartial() error {
	parent, prefix := filepath.Split(s.partial)
	entries, err := vfs.ReadDir(parent)
	if localfs.IsMissing(err) {
		return nil
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) {
			err = errors.Join(err, vfs.RemoveAll(filepath.Join(parent, e.Name())))
		}
	}
	return err
}

// ErrNotVisible means that this machine does not see what a job has staged: it lacks the file system, or the staging
// directory was removed.
var ErrNotVisible = errors.New("is not visible on this machine: all workers need the same file system under the same path")

// check explains why something in the staging directory is missing or can't be used. A file system that is not mounted
// looks like an empty directory, so another machine may see the files.
func (s *staging) check() error {
	info, err := vfs.Lstat(s.dir)
	switch {
	case err == nil && info.IsDir():
		return nil
	case errors.Is(err, fs.ErrPermission):
		return fault.OfMachine(fault.Permanentf("this user may not enter the staging directory %s: run all workers as the same user: %w", s.dir, err))
	case err != nil && !localfs.IsMissing(err):
		return fault.OfMachine(fmt.Errorf("staging directory: %w", err))
	}
	if holder, err := s.holder(); err == nil && holder != "" {
		return fault.Permanentf("staging directory %s is gone, and job %s writes there now: this job has ended", s.dir, holder)
	}
	return fault.OfMachine(fmt.Errorf("staging directory %s %w", s.dir, ErrNotVisible))
}

// reservedError is for a job that this one keeps out. One that runs in a single process does that only to a job that
// commits by manifest.
func (s *staging) reservedError() error {
	err := &leases.ReservedError{Holder: s.job, Output: s.output}
	if s.outer == "" {
		err.Owner = "which has no sink.CommitByManifest"
	}
	if !leases.CanExpire(s.dir) {
		err.Remove = cmp.Or(s.outer, s.dir)
		err.Pinned = !localfs.IsUnseen(s.find(leases.KeptName))
	}
	return fault.WithClass(fault.Permanent, err)
}
