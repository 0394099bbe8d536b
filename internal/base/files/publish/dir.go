package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/base/coord/lease"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/files/tempdir"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/vfs"
)

// dirOutput publishes a directory. Until then everything is in a staging directory next to it, on the same file system:
//
//	.<base>.fletch-<job>/lock              locked while the job runs
//	.<base>.fletch-<job>/lease             see staging_lease.go
//	.<base>.fletch-<job>/<attempt>.00003   an attempt's part of partition 3
//	.<base>.fletch-<job>/publish/          becomes the output: the parts' final names, _SUCCESS, perhaps _quarantine.jsonl
//
// Any number of processes may publish it, one after the other or at once, but always with the same parts. Invariants:
//
//  1. The output's name never refers to an incomplete directory. A single rename makes the parts visible: that is the commit point. If the
//     name is taken and the job may replace or append, the commit point is an exchange: see swap.go.
//  2. The directory's files and their names are durable before the commit point. Otherwise a crash of the machine could keep the rename,
//     and lose what was renamed.
//  3. Publish returns nil only after it has synced the output's name, even if another process has renamed it. That one may have died first.
//  4. The manifest alone says whether the job has committed. So a publisher that fails reads it again: another one may have been faster.
//  5. Nothing in publish/ is replaced by other content, so publishers can't disturb each other.
//  6. The source of the rename is inside the staging directory. So once that is gone, a stale publisher can't commit.
//
// What a crash leaves, and what the next call of Publish does:
//
//	before the rename            no output, and a part of publish/   accepts what is there, adds the rest, and renames
//	before the name is synced    the output; if the machine has      finds the manifest and syncs, or renames again
//	                             crashed, perhaps publish/ instead
//	before staging is removed    the output, and leftovers           finds the manifest, and removes them
//
// If the job ran in the process that has crashed, there is no next call unless it is kept. The next job with this output sweeps the staging directory.
type dirOutput struct {
	jobID   string
	path    string // of the output
	loc     plan.Location
	synced  string // the closest directory above path that existed before; those made below it need a sync
	staging *staging
}

const (
	stagingMark = ".fletch-"
	publishName = "publish"
)

// ListTime is how long a reader may take to list a directory after it was replaced. Then its files are removed one by
// one, and the reader would see only some of them.
const ListTime = 200 * time.Millisecond

func newDirOutput(jobID string, loc plan.Location) (*dirOutput, error) {
	path, err := localfs.Path(loc.Path)
	if err != nil {
		return nil, err
	}
	o := dirOutputAt(path, loc, processStaging(path, jobID))
	o.synced = localfs.ExistingAbove(filepath.Dir(path))
	if err := prepare(path, loc, o.checkDirectory); err != nil {
		return nil, err
	}
	if o.staging.lock, err = claimStaging(o.staging.dir); err != nil {
		return nil, fmt.Errorf("output %s: %w", path, err)
	}
	// After the claim, so that either this process sees the reservation, or its job sees the staging directory: see rivals.
	if holder, err := reservationOf(path, jobID).holder(); err != nil {
		return nil, errors.Join(fmt.Errorf("output %s: %w", path, err), o.Abort())
	} else if holder != "" {
		return nil, errors.Join(reservationOf(path, holder).reservedError(), o.Abort())
	}
	if err := fillStaging(o.staging.dir, path, loc, lease.ThisProcess()); err != nil {
		return nil, errors.Join(fmt.Errorf("output %s: %w", path, localfs.ExplainFull(err)), o.Abort())
	}
	return o, nil
}

func dirOutputAt(path string, loc plan.Location, s *staging) *dirOutput {
	return &dirOutput{jobID: s.job, path: path, loc: loc, synced: filepath.Dir(path), staging: s}
}

// fillStaging writes what a staging directory has from its beginning. The process is empty for a cluster's job.
func fillStaging(dir, path string, loc plan.Location, process string) error {
	if err := leases.Write(dir, lease.New(loc.Lease, process)); err != nil {
		return err
	}
	return recordPrevious(dir, path, loc)
}

// prepare makes the directory for the staging directory of an output. It returns an error if the output's path holds
// something that the job may not change. check is the part of that which depends on the protocol.
func prepare(path string, loc plan.Location, check func() error) error {
	if err := CheckNothingLost(context.Background(), path); err != nil {
		return fmt.Errorf("output %s: %w", path, err)
	}
	if err := check(); err != nil {
		return err
	}
	if err := checkHistoryKept(path, loc); err != nil {
		return err
	}
	if err := vfs.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return fmt.Errorf("output %s: make its parent directory: %w", path, err)
	}
	sweepStaging(path, true)
	return nil
}

func (o *dirOutput) checkDirectory() error {
	if err := clearManifestLeftovers(o.path, o.loc); err != nil {
		return err
	}
	return checkPrevious(o.path, o.loc)
}

// stagingOf returns the directory that contains an output's staging directories, and the prefix of their names.
func stagingOf(path string) (parent, prefix string) {
	return filepath.Dir(path), "." + filepath.Base(path) + stagingMark
}

// sweepStaging removes the staging directories of dead processes. Those that are kept wait for their commit until another job begins the output.
func sweepStaging(path string, begins bool) {
	parent, prefix := stagingOf(path)
	rescue := func(name string) error { return processStaging(path, name[len(prefix):]).rescueLateFiles() }
	tempdir.Sweep(parent, rescue, func(name string) bool {
		id, ok := strings.CutPrefix(name, prefix)
		if !ok || !nameForm.MatchString(id) {
			return false
		}
		return begins || strings.HasSuffix(id, tempdir.DeadSuffix) || localfs.IsUnseen(processStaging(path, id).find(leases.KeptName))
	})
}

// sweepTimeout is how long a user waits for SweepOutput if a store does not answer.
const sweepTimeout = 5 * time.Second

// SweepOutput removes what dead jobs left for an output, such as staging directories. What it can't remove now, the next job with this output does.
func SweepOutput(name string) {
	o, path, err := locate("sweep", plan.Location{Path: name})
	if o != nil {
		withTimeout(name, sweepTimeout, o.Sweep) //nolint:errcheck // see above
	} else if err == nil {
		sweepStaging(path, false)
		if o, err := reservedByManifest("sweep", path); o != nil && err == nil {
			o.Sweep() //nolint:errcheck // see above
		}
	}
}

// withTimeout is localfs.WithTimeout for a call without a result.
func withTimeout(path string, within time.Duration, call func() error) error {
	_, err := localfs.WithTimeout(path, within, func() (struct{}, error) { return struct{}{}, call() }, func(struct{}) {})
	return err
}

// claimStaging makes a staging directory. The directory gets its name only after its lock is held. So a directory with
// that name whose lock is free always belongs to a dead process.
func claimStaging(dir string) (*tempdir.LockedDir, error) {
	half := dir + ".new-"
	o, err := tempdir.Claim(func() (string, error) { return tempdir.MkdirRandom(half) })
	if err != nil {
		return nil, err
	}
	err = localfs.RenameNoReplace(o.Dir, dir)
	if err == nil {
		o.Dir = dir
		return o, nil
	}
	if err := o.Remove(); err != nil {
		return nil, err
	}
	if errors.Is(err, os.ErrExist) {
		return nil, fault.Permanentf("this job is already writing the output: staging directory %s is in use", dir)
	}
	// Some file systems can't rename a directory that contains an open file. If they can't rename any directory, the
	// output could not be published either.
	return tempdir.Claim(func() (string, error) {
		empty, err := tempdir.MkdirRandom(half)
		if err != nil {
			return "", err
		}
		if err := localfs.RenameNoReplace(empty, dir); err != nil {
			return "", errors.Join(fmt.Errorf("%w: publishing an output needs such a rename: choose a file system that supports it", err), vfs.Remove(empty))
		}
		return dir, nil
	})
}

var stagingForm = regexp.MustCompile(`^\..+\.fletch-[A-Za-z0-9._-]`)

// IsStaging reports whether a directory with that name holds unpublished output.
func IsStaging(name string) bool { return stagingForm.MatchString(name) }

func (o *dirOutput) Create(attempt string, partition int) (*partfile.Writer, error) {
	if err := checkPartName(attempt, partition); err != nil {
		return nil, err
	}
	name := partfile.Name(attempt, partition)
	var models []string
	if strings.HasSuffix(attempt, manifest.QuarantineMark) {
		models = o.loc.OtherOutputs
	}
	file, err := localfs.Create(filepath.Join(o.staging.dir, name), models...)
	if err != nil {
		return nil, fmt.Errorf("output %s: begin a part: %w", o.path, err)
	}
	return partfile.NewWriter(file, name, partition), nil
}

func (o *dirOutput) Publish(parts []plan.Part, quarantine ...plan.Part) error {
	if err := CheckParts(parts, quarantine, o.loc); err != nil {
		return err
	}
	if err := o.ensureVisible(parts, quarantine); err != nil {
		return o.explain(err)
	}
	if err := o.syncName(); err != nil {
		return err
	}
	if swaps, err := o.staging.swaps(); err == nil && len(swaps) > 0 {
		time.Sleep(ListTime)
	}
	// Only now: until the sync, a crash of the machine may undo the commit point, and the next call would need the staged parts.
	o.staging.remove() //nolint:errcheck // the output is complete; the next output with this name removes what remains
	return nil
}

// syncName makes the commit durable (invariant 3).
func (o *dirOutput) syncName() error {
	if err := localfs.SyncUp(filepath.Dir(o.path), o.synced); err != nil {
		return fmt.Errorf("output %s %w, but may not survive a crash of the machine: %w", o.path, ErrPublished, err)
	}
	return nil
}

// explain adds to an error that the output is published, or may be, by this process or another one, or why it never will be.
func (o *dirOutput) explain(err error) error {
	_, gone := vfs.Lstat(o.staging.dir) // before the manifest is read, because a publisher removes the directory after its commit
	missing, _ := errors.AsType[*os.PathError](err)
	lost := localfs.IsMissing(gone) || missing != nil && localfs.IsMissing(missing) && filepath.Dir(missing.Path) == o.staging.dir && stagedForm.MatchString(missing.Path)
	m, unread := readManifest(o.path)
	switch {
	case errors.Is(err, ErrPublished):
		return err
	case unread != nil:
		return fmt.Errorf("output %s %w: %w", o.path, ErrMaybePublished, err)
	case o.isIn(m):
		return fmt.Errorf("output %s %w: %w", o.path, ErrPublished, err)
	case m.HasRun(o.loc.Update):
		if err := o.syncName(); err != nil { // the caller takes a duplicate for a success
			return err
		}
		err = o.wrap(fault.Permanentf("%w", manifest.ErrDuplicate))
	}
	if lost {
		return fmt.Errorf("%w: %w", ErrNotStaged, err)
	}
	return err
}

// ensureVisible makes the output visible, unless this was already done. An error of makeVisible may only mean that a faster publisher has
// renamed publish/ or removed the staging directory, so the manifest is read again after it (invariant 4).
func (o *dirOutput) ensureVisible(parts, quarantine []plan.Part) error {
	m, err := readManifest(o.path)
	if err != nil {
		return o.wrap(err)
	}
	if !o.isIn(m) {
		err = o.makeVisible(parts, quarantine)
		if err == nil || errors.Is(err, ErrPublished) || !o.isComplete() {
			return err
		}
	}
	return o.wrap(o.resumeAppend())
}

// isComplete reports whether the job has published the output.
func (o *dirOutput) isComplete() bool {
	m, err := readManifest(o.path)
	return err == nil && o.isIn(m)
}

func (o *dirOutput) isIn(m manifest.Manifest) bool { return m.HasCommit(o.jobID, o.loc.Update) }

func (o *dirOutput) names() partNames {
	if o.loc.Mode == plan.Create {
		return partNames{rest: o.loc.Suffix}
	}
	return partNames{rest: "-" + o.jobID + o.loc.Suffix}
}

// makeVisible assembles the output and gives it its name.
func (o *dirOutput) makeVisible(parts, quarantine []plan.Part) error {
	taken, err := localfs.IsTaken(o.path)
	if err != nil {
		return o.wrap(err)
	}
	if taken && o.loc.Mode != plan.Create {
		return o.wrap(o.swap(parts, quarantine))
	}
	ready := filepath.Join(o.staging.dir, publishName)
	err = vfs.Mkdir(ready, 0o777)
	if err == nil || errors.Is(err, os.ErrExist) {
		err = o.fill(ready, nil, manifest.Manifest{}, parts, quarantine)
	}
	if err == nil {
		err = failpoint.Check(failpoint.OutputLinked)
	}
	if err == nil {
		err = localfs.RenameNoReplace(ready, o.path)
		if errors.Is(err, os.ErrExist) && o.loc.Mode == plan.Append { // another job was faster
			err = o.swap(parts, quarantine)
		} else if errors.Is(err, os.ErrExist) {
			return manifest.Changed(o.path, o.loc.Mode)
		}
	}
	return o.wrap(err)
}

func (o *dirOutput) wrap(err error) error {
	if err != nil && !errors.Is(err, ErrPublished) {
		return fmt.Errorf("publish output %s: %w", o.path, err)
	}
	return err
}

// fill makes the directory that follows the output previous, which has the manifest m. For a new output, these are nil and empty.
func (o *dirOutput) fill(ready string, previous vfs.File, m manifest.Manifest, parts, quarantine []plan.Part) error {
	// Only now that ready exists, so that even the list of an empty result is in the same staging directory.
	files, err := o.expandLists(parts)
	if err != nil {
		return err
	}
	ctx, names := context.Background(), o.names()
	commit, err := BeginCommit(ctx, o.jobID, o.loc, m, quarantine)
	if err != nil {
		return err
	}
	extends := previous != nil && o.loc.Mode == plan.Append
	if previous != nil {
		hasIndex := m.Consumed != nil || commit.Index != nil
		err = o.checkSwappable(previous, hasIndex || len(commit.Manifest.Runs) > 0 || commit.Manifest.HasPositions())
	}
	if err == nil && extends {
		files, names.first, err = o.extend(ctx, previous, ready, commit, files)
	}
	if err == nil {
		quarantine, err = o.writeQuarantine(ready, extends, commit.Run.Removal, quarantine)
	}
	if err != nil {
		return err
	}
	write := func(name string, content func(io.Writer) error) error {
		return o.writeAtomically(filepath.Join(ready, name), content)
	}
	// The list always has the same name, so that keepLateFiles does not bring back the old one.
	open := func(d *manifest.Consumed) (consumed.File, error) { return openIndex(ready, d) }
	if err := commit.WriteIndex(manifest.ConsumedName, open, write); err != nil {
		return err
	}
	var unknown error
	stays := func(name string) bool {
		there, err := localfs.IsTaken(filepath.Join(ready, name))
		unknown = cmp.Or(unknown, err)
		return there
	}
	parts, names.directories = PartsOf(files), partitionsOf(files)
	added := newManifest(o.jobID, names, parts, quarantine)
	next, err := commit.Complete(ctx, added, stays, write)
	if err = cmp.Or(err, unknown); err != nil {
		return err
	}
	if err := unlinkSuperseded(ready, m, next); err != nil {
		return err
	}
	return o.assemble(ready, added, parts, next.Encode())
}

// unlinkSuperseded removes the links to the files of the present ledger that the next one lacks.
func unlinkSuperseded(ready string, present, next manifest.Manifest) error {
	kept := next.LedgerFiles()
	for _, name := range present.LedgerFiles() {
		isOurs := manifest.IsPage(name) || manifest.IsConsumed(name) // a damaged manifest may name any path
		if !isOurs || slices.Contains(kept, name) {
			continue
		}
		if err := vfs.Remove(filepath.Join(ready, name)); err != nil && !localfs.IsMissing(err) {
			return err
		}
	}
	return nil
}

// assemble fills the directory that becomes the output, and makes it durable (invariant 2). The content of the parts was synced when they were
// committed, so only their new names need a sync: first in the directories of sink.By, and last in ready, which also has the manifest.
// Only that last sync flushes the drive.
func (o *dirOutput) assemble(ready string, m manifest.Manifest, parts []plan.Part, text []byte) error {
	directories := directoriesOf(m)
	for _, dir := range directories {
		if err := vfs.Mkdir(filepath.Join(ready, dir), 0o777); err != nil && !errors.Is(err, os.ErrExist) {
			return err
		}
	}
	for i, p := range parts {
		if err := o.place(p, filepath.Join(ready, m.Parts[i].Name)); err != nil {
			return err
		}
	}
	for _, dir := range directories {
		if o.loc.Mode != plan.Create { // an append may have removed the directory with its last part
			if err := localfs.CopyPermissions(filepath.Join(o.path, dir), filepath.Join(ready, dir)); err != nil && !localfs.IsMissing(err) {
				return err
			}
		}
		if err := durable.SyncDirToDrive(filepath.Join(ready, dir)); err != nil {
			return err
		}
	}
	if err := o.writeAtomically(filepath.Join(ready, manifest.Name), contentOf(text)); err != nil {
		return err
	}
	return durable.SyncDir(ready)
}

// writeAtomically writes a file next to the directory that becomes the output, and then moves it there. So the directory
// never contains an incomplete file. The file is no more readable than its sources.
func (o *dirOutput) writeAtomically(path string, write func(io.Writer) error, sources ...string) error {
	f, err := localfs.Create(filepath.Join(o.staging.dir, "new-"+localfs.RandomHex()), sources...)
	if err != nil {
		return err
	}
	err = write(f)
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = vfs.Rename(f.Name(), path, vfs.Replace)
	}
	if err != nil {
		return errors.Join(err, f.Remove())
	}
	return nil
}

func (o *dirOutput) Abort() error { return o.staging.remove() }
