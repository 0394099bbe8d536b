package object

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// survey is what an output has, and who has reserved it.
type survey struct {
	contents
	uploads  []Upload
	unlisted error // why these two are incomplete
	holder   reserved
	version  string // of holder
}

// survey lists the objects and the uploads, and then reads the reservation. The listings need no order: an upload that is completed between
// them is a late write, which its own process removes.
func (o *output) survey(ctx context.Context) (s *survey, err error) {
	o.surveyed.Store(true)
	s = new(survey)
	s.unlisted = o.together(
		func() (err error) { s.contents, err = o.list(ctx, nil); return err },
		func() (err error) { s.uploads, err = o.client.Unfinished(ctx, o.key("")); return err })
	s.holder, s.version, err = o.holder(ctx)
	return s, err
}

// clean removes what the manifest does not name: parts and uploads of this job, and of ended ones before it; what it has replaced; what was
// staged; and in the end its reservation.
//
// Another process may have done that already, and another job may have begun. Its parts and uploads are safe: the listings were made before the
// reservation was read, so they do not contain them.
//
// The order lets the next call continue after a crash at any request:
//
//  1. A decided commit and the quarantine are finished first, because they need the parts and the staged file.
//  2. An abort fences the manifest before it removes parts. Otherwise a stale publisher could still commit a manifest that names them.
//  3. Staged records go after the parts, because they tell which other jobs may have left parts.
//  4. The reservation goes last. Without it, readers take every file for published, and the next job may begin.
func (o *output) clean(ctx context.Context) error { return o.cleanFrom(ctx, nil) }

// cleanFrom is clean with the survey that followed this value's commit, or nil.
func (o *output) cleanFrom(ctx context.Context, s *survey) (err error) {
	// Only its own process creates the reservation of a sole job, and only once. So if it is still there after the commit, no other job has
	// changed the manifest since.
	alone := s != nil && o.sole.Load() && o.checkHolder(s.holder) == nil
	if s == nil {
		s, err = o.survey(ctx)
	}
	if err = cmp.Or(s.unlisted, err); err != nil {
		return err
	}
	there, holder, reserved := s.contents, s.holder, s.holder.Job == o.jobID
	m, version, err := o.decidedManifest(ctx, holder, alone)
	if err != nil {
		return err
	}
	o.noteOrphans(there, m)
	if reserved && version == "" && o.unsettled.Load() { // nothing can fence a first manifest
		return fmt.Errorf("its parts stay until the next job takes it over: %w", errUnsettled)
	}
	if reserved { // the process that has published the output may have failed or died before it got here
		if err := o.publishQuarantine(ctx, m); err != nil {
			return err
		}
	}
	if !reserved {
		there.jobs, there.others = map[string]bool{o.jobID: true}, nil
	}
	if err := o.abandon(ctx, o.uploadsOf(there.jobs, s.uploads, reserved)); err != nil {
		return err
	}
	// A file system can lose the reservation. The job's records then show that no clean-up has ended.
	owns := reserved || o.name.isPath() && holder.Job == "" && m.Job == o.jobID && len(there.staged) > 0
	replaces := reserved && holder.Mode == plan.Replace && m.Job == o.jobID
	replaced := replaces || owns && there.isReplacing(m)
	if !owns && m.Job == o.jobID && there.isReplacing(m) { // its records must stay, because they hide the old parts
		return fmt.Errorf("job %s has reserved the output, and removes the replaced parts", holder.Job)
	}
	left := orphanedParts(there, m, owns, replaced)
	mayLand := holder.Aborted || reserved && o.evicts // even a dead process may have a request on its way
	aborted := mayLand && !o.isPublished(m) && (len(left) > 0 || holder.Empty)
	if aborted && version != "" {
		if err := o.fence(ctx, version); errors.Is(err, ErrChanged) || errors.Is(err, ErrNotFound) {
			return o.clean(ctx) // another process was faster: the output is published
		} else if err != nil {
			return err
		}
	}
	if err := o.updateTombstones(ctx, there, m, replaced); err != nil {
		return err
	}
	staged := there.others
	for _, f := range there.staged {
		staged = append(staged, f.Key)
	}
	// The records name only this job, and so does the reservation, unless a file system loses it.
	if alone && len(there.others) == 0 && !o.name.isPath() {
		left, staged = append(left, staged...), nil
	}
	if version == "" {
		left, staged = slices.DeleteFunc(left, there.mayBeNamedLate), slices.DeleteFunc(staged, there.mayBeNamedLate)
	}
	if err := o.remove(ctx, left); err != nil {
		return err
	}
	_, exists := there.files[manifest.QuarantineName]
	outdated := replaced || m.Job == o.jobID && slices.Contains(m.Removed, manifest.QuarantineName)
	if exists && reserved && m.Quarantine == nil && (outdated || holder.Mode == plan.Create && m.Job == "") {
		if err := o.removeQuarantine(ctx); err != nil {
			return err
		}
	}
	if aborted {
		if err := o.retractManifest(ctx); err != nil && !errors.Is(err, errEnded) {
			return err
		}
	}
	if err := o.remove(ctx, staged); err != nil {
		return err
	}
	if alone {
		// Only an abort can have changed the reservation since the survey, and then removes it. No record can be late: see file.Sync.
		return o.client.DeleteVersion(ctx, o.key(reservedName), s.version)
	}
	return o.release(ctx)
}

// decidedManifest returns the manifest and its version, after it has finished a first commit that this job has decided.
func (o *output) decidedManifest(ctx context.Context, holder reserved, alone bool) (manifest.Manifest, string, error) {
	read := o.readManifest
	if alone {
		read = o.recallManifest
	}
	m, version, err := read(ctx)
	if err != nil || holder.Job != o.jobID || holder.Decided == nil || version != "" {
		return m, version, err
	}
	if err := o.finishDecided(ctx, holder); err != nil {
		return m, version, err
	}
	return o.readManifest(ctx)
}

// release removes the job's reservation.
func (o *output) release(ctx context.Context) error {
	holder, version, err := o.holder(ctx)
	if err != nil || holder.Job != o.jobID {
		return err
	}
	if err := o.client.DeleteVersion(ctx, o.key(reservedName), version); err != nil { // by now another job may have the output
		return err
	}
	// A losing attempt may have committed its part since the list was made. If it does so from now on, it notices that it is late.
	late, err := o.client.List(ctx, o.staged(""), Cursor{})
	if err != nil || len(late.Objects) == 0 {
		return err
	}
	return o.clean(ctx)
}

// orphanedParts returns the keys of parts, lists of consumed files and pages that the manifest does not name. If the
// output is not reserved, only the parts and the list of this job are certain.
func orphanedParts(there contents, m manifest.Manifest, reserved, replaced bool) (keys []string) {
	named, removed := namesIn(m), m.RemovedSet()
	for name, f := range there.files {
		old := replaced && !named[name] && manifest.IsWritten(path.Base(name)) && inColumns(path.Dir(name))
		isState := manifest.IsPage(name) || m.Consumed != nil && manifest.IsConsumed(name)
		superseded := reserved && (isState || removed[name]) && !named[name]
		if name != manifest.Name && name != manifest.QuarantineName && (old || superseded || there.isOrphan(name, named)) {
			keys = append(keys, f.Key)
		}
	}
	return keys
}

func (o *output) remove(ctx context.Context, keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	return o.client.Delete(ctx, keys...)
}

// uploadsOf returns the uploads that jobs have begun. Those of the quarantine and of pages are theirs only if the
// output is reserved for them. So are all others in a directory, where only Fletch has uploads.
func (o *output) uploadsOf(jobs map[string]bool, uploads []Upload, reserved bool) (theirs []Upload) {
	for _, u := range uploads {
		name := strings.TrimPrefix(u.Key, o.key(""))
		ofHolder := reserved && (name == manifest.QuarantineName || manifest.IsPage(name) || o.name.isPath())
		for job := range jobs {
			if ofHolder || belongsTo(job, name) {
				theirs = append(theirs, u)
				break
			}
		}
	}
	return theirs
}

// belongsTo reports whether only this job writes a name in an output.
func belongsTo(job, name string) bool {
	return strings.HasPrefix(name, stagingName+job+"/") || manifest.Wrote(job, name) || name == consumedName(job)
}

func (o *output) abandon(ctx context.Context, uploads []Upload) error {
	return ForEach(ctx, uploads, o.parallel(), func(ctx context.Context, u Upload) error {
		return o.client.Abandon(ctx, u.Key, u.ID)
	})
}
