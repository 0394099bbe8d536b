package publish

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"

	"fletch/fault"
	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/vfs"
)

// Several processes share the output of a cluster's job, on one machine or on several that have the same file system
// under the same path. One stages the output. Executors join it and create parts. Any process may adopt it, and
// publish or abort it: see docs/internals/steps.md.

// Stage begins an output of a cluster's job and reserves it against other jobs. It fails if the path holds something that the job may not change,
// or if another job has reserved it; the error then names that job. Stage may be called again for the same job.
func Stage(jobID string, loc plan.Location) error {
	store, o, err := locateShared(jobID, loc)
	if err != nil {
		return err
	} else if store != nil {
		return store.Reserve(true)
	}
	r := o.staging
	synced := localfs.ExistingAbove(filepath.Dir(o.path))
	if err := prepare(o.path, o.loc, o.checkDirectory); err != nil {
		return err
	}
	if err := r.make(loc); err != nil {
		return fmt.Errorf("output %s: %w", o.path, localfs.ExplainFull(err))
	}
	// The masters record commits of parts in this directory, so its name must be durable first. An earlier call may have died before its sync.
	if err := localfs.SyncUp(r.outer, synced); err != nil {
		return fmt.Errorf("output %s: %w", o.path, err)
	}
	localfs.SyncUp(filepath.Dir(synced), "") //nolint:errcheck // these directories are older, unless an earlier call died before its sync
	return nil
}

// JoinOutput returns an output that Stage has begun, so that an executor can create parts. A committed part is
// durable, and so is its name. Publish returns an error, and Abort does nothing.
func JoinOutput(jobID string, loc plan.Location) (Output, error) {
	store, o, err := locateShared(jobID, loc)
	if onDisk, ok := store.(*manifestOutput); ok {
		err = onDisk.checkVisible()
	}
	if store != nil || err != nil {
		return executorOutput{store}, err
	}
	if err := withTimeout(o.path, localfs.OpenTimeout, o.staging.check); err != nil {
		return nil, fmt.Errorf("output %s: %w", o.path, err)
	}
	return &joinedOutput{o}, nil
}

// AdoptOutput returns an output that Stage has begun or that is kept, to publish or abort it. Any process may repeat
// either, whatever happened to the one that began. Processes that publish the same parts at the same time don't
// disturb each other.
func AdoptOutput(jobID string, loc plan.Location) (Output, error) {
	loc, err := asStaged(jobID, loc)
	if err != nil {
		return nil, err
	}
	store, o, err := locateShared(jobID, loc)
	if store != nil || err != nil {
		return store, err
	}
	own := processStaging(o.path, jobID)
	if err := own.find(leases.KeptName); err == nil {
		o.staging = own
	} else if !localfs.IsUnseen(err) {
		return nil, localfs.OfMachine(fmt.Errorf("output %s: %w", o.path, err))
	}
	return &adoptedOutput{o}, nil
}

// ReleaseOutput removes what an earlier job has staged, on a cluster or in one process, so that it can't publish any more. The staging
// directory of a process that still runs stays, and the error is a leases.ReservedError.
func ReleaseOutput(jobID string, loc plan.Location) error {
	staged, err := AdoptOutput(jobID, loc)
	if err == nil {
		err = staged.Abort()
	}
	path, onDisk := Directory(loc.Path)
	if err != nil || !onDisk {
		return err
	}
	sweepStaging(path, false)
	staging := processStaging(path, jobID).dir
	if _, err = vfs.Lstat(staging); localfs.IsMissing(err) {
		return nil
	} else if err != nil {
		return fmt.Errorf("output %s: %w", path, err)
	}
	return fault.WithClass(fault.Permanent, &leases.ReservedError{Holder: jobID, Output: path, Owner: "which runs in one process", Remove: staging})
}

// Directory returns the directory that an output's name refers to on a cluster. ok is false if that is not in a file system.
func Directory(name string) (dir string, ok bool) {
	dir, err := localfs.Path(name)
	return dir, err == nil && filepath.IsAbs(dir)
}

// StagingDirectory returns the staging directory that Stage creates for the output directory dir.
func StagingDirectory(jobID, dir string) string { return reservationOf(dir, jobID).dir }

// SeesStaged reports whether this machine sees what Stage has created for an output on a file system.
func SeesStaged(jobID, dir string, byManifest bool) bool {
	staged := StagingDirectory(jobID, dir)
	if byManifest {
		staged = manifestReservation(dir)
	}
	_, err := localfs.LstatCurrent(dir, staged)
	return err == nil
}

// locateShared is locate for a cluster's job. It returns either an output in a store or a directory.
func locateShared(jobID string, loc plan.Location) (StoreOutput, *dirOutput, error) {
	if err := cmp.Or(checkOutput(jobID, loc), checkNotInMemory(loc)); err != nil {
		return nil, nil, err
	}
	store, path, err := locate(jobID, loc)
	if store != nil || err != nil {
		return store, nil, err
	}
	if !filepath.IsAbs(path) {
		return nil, nil, fault.Permanentf("output %s: a cluster needs an absolute path", path)
	}
	return nil, dirOutputAt(path, loc, reservationOf(path, jobID)), nil
}

func checkNotInMemory(loc plan.Location) error {
	if isMemory(loc.Path) {
		return fault.Permanentf("output %s: a cluster can't keep an output in memory: give a path", loc.Path)
	}
	return nil
}

// joinedOutput is a shared output for attempts.
type joinedOutput struct{ *dirOutput }

func (o *joinedOutput) Create(attempt string, partition int) (*partfile.Writer, error) {
	create := func() (*partfile.Writer, error) { return o.dirOutput.Create(attempt, partition) }
	w, err := localfs.WithTimeout(o.path, localfs.OpenTimeout, create, func(w *partfile.Writer) {
		w.Discard() //nolint:errcheck // the part is no longer needed; it is removed with the staging directory
	})
	if err == nil {
		w.File = durableFile{w.File}
	} else if localfs.IsMissing(err) {
		err = fmt.Errorf("output %s: begin a part: %w", o.path, cmp.Or(o.staging.check(), err))
	}
	return w, localfs.OfMachine(err)
}

func (o *joinedOutput) Publish([]plan.Part, ...plan.Part) error {
	return fault.Permanentf("output %s: only the commit step can publish it, not an attempt", o.path)
}

func (*joinedOutput) Abort() error { return nil }

// adoptedOutput is a shared output for the steps that end a job.
type adoptedOutput struct{ *dirOutput }

func (o *adoptedOutput) Publish(parts []plan.Part, quarantine ...plan.Part) error {
	err := o.dirOutput.Publish(parts, quarantine...)
	if err == nil || errors.Is(err, ErrPublished) || errors.Is(err, manifest.ErrDuplicate) {
		return err
	}
	missing := o.staging.check()
	if missing == nil {
		return err
	}
	if errors.Is(err, ErrNotStaged) && localfs.IsMissing(err) {
		err = fmt.Errorf("%w: %w", ErrNotStaged, missing)
	} else if localfs.IsMissing(err) {
		err = missing
	}
	// Publishing removes the staging directory. Another process may have done that in a file system that this one lacks, or another job may
	// have replaced the output since.
	return fmt.Errorf("output %s %w: %w", o.path, ErrMaybePublished, err)
}

// durableFile is a part whose name must survive a crash of the machine, like the commit of its attempt. The masters do not run a task again
// for its parts, so a lost name would fail the job. In one process, the job ends with the machine, and the name needs no sync.
type durableFile struct{ partfile.File }

func (f durableFile) Sync() error {
	if err := f.File.Sync(); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(f.Name()))
}

// Vacant returns an error if a cluster's job can't begin an output: because its path holds something that the job may
// not change, or can't be shared by several processes.
func Vacant(loc plan.Location) error {
	o, path, err := locate("vacant", loc)
	switch {
	case err != nil || isMemory(loc.Path):
		return cmp.Or(err, checkNotInMemory(loc))
	case o != nil:
		return o.Vacant()
	case hasManifestLeftovers(path): // Stage removes them, or says whose they are
		return nil
	}
	return checkPrevious(path, loc)
}
