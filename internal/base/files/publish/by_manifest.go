package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// ManifestOutput is an output on a file system that the protocol of stores commits.
type ManifestOutput interface {
	StoreOutput
	leases.Leased
	// Probe returns an error unless the file system can make the protocol's conditional writes.
	Probe(context.Context) error
	// Settle ends the conditional writes of dead processes, and restores the files that these have hidden.
	Settle(context.Context) error
	// Clear removes what earlier jobs have left, also their tombstones. If one is running, it returns a leases.ReservedError.
	Clear() error
}

// openManifestOutput is nil unless the program links package dirclient, which this one can't import.
var openManifestOutput func(jobID, path string, loc plan.Location) ManifestOutput

// RegisterManifestOutputs is for the init function of package dirclient.
func RegisterManifestOutputs(open func(jobID, path string, loc plan.Location) ManifestOutput) {
	openManifestOutput = open
}

// manifestOutput adds what only a file system needs to a ManifestOutput. Above all, it keeps the two protocols apart,
// because a swap would undo a commit by manifest:
//
//  1. This one makes its reservation, and then gives up if it finds the staging directory of a job that swaps.
//  2. That job makes its staging directory, and before the swap gives up if the output has a directory that no part
//     belongs in, such as that of the reservation.
//
// So of two such jobs, at least one notices the other.
type manifestOutput struct {
	ManifestOutput
	path string
	loc  plan.Location
}

func newManifestOutput(jobID, path string, loc plan.Location) (ManifestOutput, error) {
	if openManifestOutput == nil {
		return nil, fault.Permanentf("output %s is committed by manifest, which this program can't do: "+
			"run the job with package local or on a cluster", path)
	}
	return &manifestOutput{openManifestOutput(jobID, path, loc), path, loc}, nil
}

// PathOf returns the path of an output on a file system.
func PathOf(loc plan.Location) (path string, ok bool) {
	scheme := provider.SchemeOf(loc.Path)
	if scheme != "" && scheme != "file" || isMemory(loc.Path) || loc.Path == plan.Stdio {
		return "", false
	}
	path, err := localfs.Path(loc.Path)
	return path, err == nil
}

// Vacant implements StoreOutput.
func (o *manifestOutput) Vacant() error {
	if err := o.checkDirectory(); err != nil {
		return err
	}
	return o.ManifestOutput.Vacant()
}

// checkDirectory refuses the paths that a swap refuses too.
func (o *manifestOutput) checkDirectory() error {
	return checkExisting(o.path, o.loc, func() (string, error) { return foreignStaged(o.path) })
}

// Reserve implements StoreOutput.
func (o *manifestOutput) Reserve(shared bool) error {
	parent := filepath.Dir(o.path)
	synced := localfs.ExistingAbove(parent)
	if err := prepare(o.path, o.loc, o.checkDirectory); err != nil {
		return err
	}
	if err := o.removePublishedStagings(); err != nil {
		return fmt.Errorf("output %s: %w", o.path, err)
	}
	if err := o.checkNoSwap(); err != nil { // already now, or the reservation would make that job fail too
		return err
	}
	err := o.ManifestOutput.Reserve(shared)
	if _, isReserved := errors.AsType[*leases.ReservedError](err); isReserved || fault.ClassOf(err) == fault.Permanent {
		return err
	}
	if err == nil {
		err = cmp.Or(o.checkNoSwap(), o.Probe(context.Background()))
	}
	if err == nil {
		err = localfs.SyncUp(parent, synced)
	}
	if err != nil && !shared { // a cluster's job is cleaned up by a step
		return errors.Join(err, o.Abort())
	}
	localfs.SyncUp(filepath.Dir(synced), "") //nolint:errcheck // these directories are older, unless a job died before its sync
	return err
}

// removePublishedStagings removes the staging directories that never expire, if their jobs have committed. A crash can
// leave one, or bring it back.
func (o *manifestOutput) removePublishedStagings() error {
	all, err := swappingJobs(o.path)
	if err != nil {
		return err
	}
	for _, s := range withReservation(o.path, all) {
		if leases.CanExpire(s.dir) {
			continue
		}
		published, err := PublishedBy(context.Background(), o.path, s.job)
		if published {
			err = s.remove()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkNoSwap returns a leases.ReservedError if a job without the option has begun the output.
func (o *manifestOutput) checkNoSwap() error {
	all, err := swappingJobs(o.path)
	if all = withReservation(o.path, all); len(all) > 0 {
		return all[0].reservedError()
	}
	return err
}

// swappingJobs returns the staging directories of the jobs in one process that have begun an output without the option.
func swappingJobs(path string) ([]*staging, error) {
	all, err := processStagings(path)
	if err != nil && !localfs.IsMissing(err) {
		return nil, fmt.Errorf("output %s: look for other jobs: %w", path, err)
	}
	return slices.DeleteFunc(all, func(s *staging) bool { return strings.Contains(s.job, ".new-") }), nil
}

// checkVisible returns an error if this machine does not see the directory that another one has reserved.
func (o *manifestOutput) checkVisible() error {
	err := withTimeout(o.path, localfs.OpenTimeout, func() error { _, err := readStaging(o.path); return err })
	if localfs.IsMissing(err) {
		err = fmt.Errorf("staging directory %s %w", filepath.Join(o.path, manifest.StagingName), ErrNotVisible)
	}
	if err != nil {
		return fault.OfMachine(fmt.Errorf("output %s: %w", o.path, err))
	}
	return nil
}

// Publish implements Output.
func (o *manifestOutput) Publish(parts []plan.Part, quarantine ...plan.Part) error {
	return explainSpelling(o.orNotVisible(o.ManifestOutput.Publish(parts, quarantine...)))
}

// Keep implements Leased.
func (o *manifestOutput) Keep(pin bool) error { return o.orNotVisible(o.ManifestOutput.Keep(pin)) }

// orNotVisible adds to an error that this machine may lack the file system, so that a cluster tries another one.
func (o *manifestOutput) orNotVisible(err error) error {
	if !errors.Is(err, ErrNotStaged) {
		return err
	}
	if _, missing := localfs.LstatCurrent(o.path, o.path); localfs.IsMissing(missing) {
		return fault.OfMachine(fmt.Errorf("%w; or the output %w", err, ErrNotVisible))
	}
	return err
}
