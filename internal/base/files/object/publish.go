package object

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"

	"fletch/fault"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// Any number of processes may publish and abort a job at once. Each may stall or die at any request, also until later jobs have ended.
// TestInterleavings checks that these invariants hold nevertheless:
//
//  1. The parts and the list of consumed files that the manifest names are there, at all times.
//  2. A job is published at most once, and stays published until a later job replaces or repairs the output.
//  3. If Publish returns nil, the job is published, with its quarantine. If its error wraps neither ErrPublished nor ErrMaybePublished, it is not,
//     and only another call can change that.
//  4. After Abort has returned nil, it no longer changes whether the job is published. The exception is in
//     late_manifest.go.
//  5. No process changes or removes what a later job has published.
//  6. When all processes have ended, the output has only what the manifest names, tombstones, and what they hide.
//
// They rest on one rule. A request for a key that all jobs share (the reservation, the manifest, the quarantine) is conditional on a version,
// or belongs to an upload. The process gets that version or begins that upload before it checks that the job still has the output.
// docs/format/output-store.md has the limits.

// Parallel is how many small requests a process makes at once while it publishes an output.
const Parallel = 256

// Publish implements publish.Output.
func (o *output) Publish(parts []plan.Part, quarantine ...plan.Part) error {
	if err := publish.CheckParts(parts, quarantine, o.loc); err != nil {
		return o.wrap(err)
	}
	ctx := context.Background()
	unguarded, _ := o.IgnoresConditions(ctx) //nolint:errcheck // the commit meets the same problem, and knows what it means
	m, after, err := o.commit(ctx, parts, quarantine)
	if err != nil {
		return o.explain(ctx, err)
	}
	if err := o.publishQuarantine(ctx, m); err != nil {
		return fmt.Errorf("output %s %w, but its %s may lack the job's records: %w", o.name, publish.ErrPublished, manifest.QuarantineName, err)
	}
	err = o.cleanFrom(ctx, after)
	if unguarded || o.wasDisturbed(m, after) {
		if lost := o.readBack(ctx); lost != nil {
			return lost
		}
	}
	removes := o.loc.Mode == plan.Replace || m.Job == o.jobID && len(m.Removed) > 0
	if err != nil && (removes || o.sawOrphans.Load()) {
		return fmt.Errorf("output %s %w, but parts that %s no longer names may still be there: %w", o.name, publish.ErrPublished, manifestName, err)
	} else if err != nil {
		return fmt.Errorf("output %s %w: %w", o.name, publish.ErrLeftovers, err)
	}
	o.ended.Store(true)
	return nil
}

// explain adds to the error of a commit why it will never succeed, if that is certain.
func (o *output) explain(ctx context.Context, err error) error {
	lost := errors.Is(err, ErrNotFound) && !errors.Is(err, publish.ErrMaybePublished)
	if _, _, held := o.held(ctx); errors.Is(held, errEnded) { // another process has aborted the job: what has appeared after that must go
		failed := o.clean(ctx)
		err, lost = errors.Join(err, failed), failed == nil
	}
	m, _, unread := o.recallManifest(ctx)
	if unread != nil || o.isPublished(m) {
		return err
	}
	if m.HasRun(o.loc.Update) {
		err = fault.Permanentf("publish output %s: %w", o.name, manifest.ErrDuplicate)
	}
	if lost {
		return fmt.Errorf("%w: %w", publish.ErrNotStaged, err)
	}
	return err
}

// commit returns a manifest that has the job's parts. It writes one, and returns a survey from after that. If it finds one, the survey is nil.
func (o *output) commit(ctx context.Context, parts, quarantine []plan.Part) (m manifest.Manifest, after *survey, err error) {
	read := o.readManifest
	if o.unpublished.Load() { // if another job has changed it since Reserve, the conditional write fails, and the next try has the new one
		read = o.recallManifest
	}
	m, version, err := read(ctx)
	for tries := 0; err == nil && !o.isPublished(m); tries++ {
		next, failed := o.commitParts(ctx, m, version, parts, quarantine)
		if failed == nil { // one read of the reservation serves both the confirmation and the clean-up
			if after, failed = o.survey(ctx); failed == nil {
				failed = o.confirm(ctx, after.holder)
			}
		}
		if failed == nil {
			return next, after, nil
		}
		tried := version
		m, version, err = o.readManifest(ctx) // another process may have been faster, or an answer was lost
		outdated := errors.Is(failed, ErrChanged) || o.unpublished.Load() && version != tried
		if err == nil && !o.isPublished(m) && (tries == maxReads || !outdated) {
			mayLand := errors.Is(failed, errUnsettled) || o.unsettled.Load()
			if !mayLand && o.giveUp(ctx, version == "") {
				return m, nil, fmt.Errorf("publish output %s: %w", o.name, failed)
			}
			err = failed
		}
	}
	switch {
	case err == nil:
		return m, nil, nil
	case o.unpublished.Load():
		return m, nil, fmt.Errorf("publish output %s: %w", o.name, err)
	}
	return m, nil, fmt.Errorf("output %s %w: %w", o.name, publish.ErrMaybePublished, err)
}

func (o *output) isPublished(m manifest.Manifest) bool { return m.HasCommit(o.jobID, o.loc.Update) }

// commitParts completes the parts' uploads, and then writes the manifest. m is the existing manifest, with the given version.
//
// The list of consumed files, the parts and the staged quarantine come first, because the manifest may name only what exists (invariant 1).
// Their keys belong to this job alone, so writing them changes nothing that is published. What a crash leaves:
//
//   - Before the manifest: objects that it does not name. The reservation hides them from Fletch's readers. Another publisher accepts them,
//     and an abort removes them, unless the commit is already decided: see first_commit.go.
//   - After the manifest: a published output, perhaps with the earlier quarantine and with replaced parts. The reservation is still there,
//     so whoever cleans up finishes both.
func (o *output) commitParts(ctx context.Context, m manifest.Manifest, version string, parts, quarantine []plan.Part) (manifest.Manifest, error) {
	commit, err := publish.BeginCommit(ctx, o.jobID, o.loc, m, quarantine)
	if err != nil {
		return m, err
	}
	there, err := o.unchanged(ctx, m, version)
	if err != nil {
		return m, err
	}
	open := func(d *manifest.Consumed) (consumed.File, error) { return o.download(ctx, d) }
	write := func(name string, content func(io.Writer) error) error {
		if _, exists := there.files[name]; exists && manifest.IsPage(name) {
			return nil
		}
		return o.writeObject(o.key(name), content)
	}
	files, removed, err := o.choose(ctx, commit, m, there.contents, parts)
	if err == nil { // like the parts, before the reservation is checked again: see Abort
		err = commit.WriteIndex(consumedName(o.jobID), open, write)
	}
	if err != nil {
		return m, err
	}
	names, err := o.completeParts(ctx, there.staged, files)
	if err != nil {
		return m, err
	}
	earlier, lines, err := o.previousQuarantine(ctx, m, there.contents, commit.Run.Removal)
	if err != nil {
		return m, err
	}
	added := manifest.New(o.jobID, func(i int) string { return names[i] }, files, append(lines, quarantine...))
	stays := func(name string) bool { return there.files[name].Key != "" && !removed[name] }
	next, err := commit.Complete(ctx, added, stays, write)
	if err != nil {
		return m, err
	}
	if earlier.Cut && next.Quarantine == nil {
		removed[manifest.QuarantineName] = true
	}
	next.Removed = slices.Sorted(maps.Keys(removed))
	err = o.stageQuarantine(ctx, next, earlier, quarantine)
	_, exists := there.files[manifest.QuarantineName]
	if err == nil && (len(quarantine) > 0 || earlier.Cut || exists && o.loc.Mode == plan.Replace) {
		err = o.fenceQuarantine(ctx, version)
	}
	if err == nil && version != "" && len(files) == 0 && commit.Index == nil && !there.holder.Empty { // see Abort
		there.holder.Empty = true
		err = o.rewrite(ctx, there.holder, there.version)
	}
	if err == nil && version != "" && o.loc.Mode == plan.Replace && o.name.isPath() {
		_, err = o.client.Put(ctx, o.staged(manifest.ReplacesName), nil, Condition{})
	}
	if err == nil {
		err = failpoint.Check(failpoint.OutputLinked)
	}
	if err != nil {
		return m, err
	}
	return o.commitManifest(ctx, next, version, there)
}

// commitManifest replaces the manifest that has the given version, unless the job was aborted. It returns the manifest that it has written.
func (o *output) commitManifest(ctx context.Context, m manifest.Manifest, version string, there survey) (_ manifest.Manifest, err error) {
	if version == "" {
		if m, err = o.decide(ctx, m, there.holder, there.version); err == nil {
			err = o.finish(ctx, m, o.loc.Mode)
		}
	} else if _, _, err = o.held(ctx); err == nil {
		o.unpublished.Store(false)
		err = o.writeManifest(ctx, m, version)
	}
	if errors.Is(err, errLate) && o.loc.Mode != plan.Append { // else the job can add its parts to what is there now
		err = manifest.Changed(o.name.String(), o.loc.Mode)
	}
	return m, err
}

// errLate means that another manifest was written first.
var errLate = fmt.Errorf("%s: %w", manifestName, ErrChanged)

// writeManifest is the commit point. An empty version means that there is no manifest yet. The caller must call confirm after it.
func (o *output) writeManifest(ctx context.Context, m manifest.Manifest, version string) error {
	text := m.Encode()
	o.parsed.remember(m, text)
	err := o.writeSettled(ctx, o.key(manifestName), text, Condition{Absent: version == "", Version: version})
	if errors.Is(err, ErrChanged) {
		return errLate
	}
	if errors.Is(err, errUnsettled) {
		o.unsettled.Store(true)
	}
	return err
}

// confirm retracts the manifest if the job has lost its parts. holder was read after the manifest was written.
func (o *output) confirm(ctx context.Context, holder reserved) error {
	if o.checkHolder(holder) != nil {
		return o.retractManifest(ctx)
	}
	return nil
}

var errEnded = errors.New("this job has ended")

// held returns the reservation and its version, or an error if the job no longer has it.
func (o *output) held(ctx context.Context) (reserved, string, error) {
	holder, version, err := o.holder(ctx)
	if err == nil {
		err = o.checkHolder(holder)
	}
	return holder, version, err
}

// checkHolder returns errEnded unless a reservation lets the job publish.
func (o *output) checkHolder(holder reserved) error {
	switch {
	case holder.Job == "":
		return fault.Permanentf("%w, or something has removed %s", errEnded, o.name.with(o.key(reservedName)))
	case holder.Job != o.jobID:
		return fault.Permanentf("%w, and job %s writes there now", errEnded, holder.Job)
	case holder.Aborted:
		return fault.Permanentf("%w: it was aborted", errEnded)
	}
	return nil
}

// unchanged returns what is there. The error says if the job no longer has the output, or if something has appeared there.
//
// The reservation may be read before the listing, because commitManifest and giveUp check it again before anything rests on the listing.
func (o *output) unchanged(ctx context.Context, m manifest.Manifest, version string) (there survey, err error) {
	err = o.together(
		func() (err error) { there.contents, err = o.list(ctx, nil); return err },
		func() (err error) { there.holder, there.version, err = o.held(ctx); return err })
	if err != nil {
		return there, err
	}
	o.noteOrphans(there.contents, m)
	err = cmp.Or(o.check(there.contents, namesIn(m)), checkNoLateManifest(m, there))
	if errors.Is(err, fs.ErrExist) || o.loc.Mode == plan.Replace && version != there.holder.Previous {
		err = manifest.Changed(o.name.String(), o.loc.Mode)
	}
	// The list step may have seen none: the quarantine of a job that dies after its manifest appears only with its clean-up.
	if _, exists := there.files[manifest.QuarantineName]; exists && o.copiesInPlace() {
		err = cmp.Or(err, manifest.ErrQuarantined)
	}
	// Reserve may have seen an earlier manifest.
	return there, cmp.Or(err, ledger.CheckCompatible(m, o.name.String(), o.loc, o.sizes(ctx, there.contents)))
}
