package listing

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
	"fletch/internal/base/sys/vfs"
)

// Any directory may be an output that is committed by manifest, and so have parts that are not published. If its
// manifest is the same before and after a walk, all parts that it names were there throughout. The staging directory
// then says which of the other files count: see docs/format/output-store.md#lost-files.

// partsSeen counts the names that a walk has met, to tell which directories may be outputs.
type partsSeen struct {
	parts    int   // and staging directories
	attempts int   // parts with the name of an attempt
	removed  error // of the latest part or directory of parts that was removed before the walk reached it
	staging  bool  // the directory itself has a staging directory
}

func (s *partsSeen) add(name string) {
	s.staging = s.staging || name == manifest.StagingName
	if strings.HasPrefix(name, "part-") || name == manifest.StagingName {
		s.parts++
	}
	if _, rest, _ := manifest.PartNumber(name); strings.Contains(rest, "_") && manifest.IsAttemptPart(name) {
		s.attempts++
	}
}

// isOrdinary reports whether the names show no trace of a commit by manifest.
func (s *partsSeen) isOrdinary() bool { return !s.staging && s.attempts == 0 && s.removed == nil }

// defers reports whether the error of an entry may only mean that a clean-up has removed it. publishedEntries decides.
func (w *walk) defers(d directory, e fs.DirEntry, err error) bool {
	_, _, isColumn := where.Directory(e.Name())
	mayBeCleaned := e.IsDir() && isColumn || e.Type().IsRegular() && strings.HasPrefix(e.Name(), "part-")
	if !mayBeCleaned || !localfs.IsRemoved(filepath.Join(d.path, e.Name())) {
		return false
	}
	w.parts.parts++
	w.parts.removed = err
	return true
}

// publishedEntries is entries without the files that are not published. It reports whether a job has committed
// meanwhile, so that the directory must be walked again.
func (w *walk) publishedEntries(d directory, parents []fs.FileInfo) (changed bool, _ error) {
	outputs, jumps := []string{d.target}, len(parents) == 1 || d.isLink
	for dir := d.target; jumps && isColumnDirectory(dir); dir = filepath.Dir(dir) {
		outputs = append(outputs, filepath.Dir(dir)) // the walk has not come through it
	}
	before := make([]fs.FileInfo, len(outputs))
	for i, dir := range outputs {
		if info, err := vfs.Stat(filepath.Join(dir, manifest.Name)); err == nil {
			before[i] = info
		}
		w.noOutput[dir+"/"] = before[i] == nil
	}
	first, outer := len(w.files), w.parts
	w.parts = partsSeen{}
	err := w.entries(d, parents)
	for i := 0; i < len(outputs) && w.parts.parts > 0 && !changed && err == nil; i++ {
		if i == 0 && w.parts.isOrdinary() && (before[0] == nil || hasManifest(d.target, before[0])) {
			continue
		}
		changed, err = w.dropUnpublished(outputs[i], before[i], first, len(parents) == 1)
	}
	seen := w.parts
	w.parts = outer
	if jumps || !isColumnDirectory(d.target) { // no other directory of the walk can be the output
		if err == nil && !changed {
			err = seen.removed
		}
		return changed, err
	}
	w.parts.parts += seen.parts
	w.parts.attempts += seen.attempts
	w.parts.removed = cmp.Or(seen.removed, outer.removed)
	return changed, err
}

// hasManifest reports whether a directory is known to still have a version of its manifest.
func hasManifest(dir string, version fs.FileInfo) bool {
	info, err := localfs.StatOpened(filepath.Join(dir, manifest.Name))
	return err == nil && localfs.IsSameVersion(version, info)
}

func isColumnDirectory(dir string) bool {
	_, _, ok := where.Directory(filepath.Base(dir))
	return ok
}

// dropUnpublished removes the unpublished files of a directory from w.files[first:]. before is its manifest from before
// they were listed, or nil. named says that the input names the directory, or one inside of it.
func (w *walk) dropUnpublished(dir string, before fs.FileInfo, first int, named bool) (changed bool, _ error) {
	staged, err := publish.ReadStaged(dir)
	if errors.Is(err, fs.ErrPermission) && w.parts.attempts == 0 { // it is another program's
		return false, nil
	} else if err != nil {
		return false, err
	}
	if staged.IsEmpty() && w.parts.attempts == 0 && w.parts.removed == nil {
		return false, nil
	}
	text, after, err := publish.ReadCurrent(filepath.Join(dir, manifest.Name))
	if err != nil || !localfs.IsSameVersion(before, after) {
		return err == nil, err
	}
	if staged.IsEmpty() && after == nil && isColumnDirectory(dir) && !named { // the output is further up
		return false, nil
	}
	if !staged.IsEmpty() && staged.Lost(dir, after != nil) != nil {
		err := publish.CheckNothingLost(w.ctx, dir)
		return err == nil, err
	}
	m, r := manifest.Parse(text), staged.Reservation
	if r != nil && after == nil && r.Mode != plan.Append && named {
		return false, fault.Permanentf("%s is the output of job %s, which has not published it yet: "+
			"wait until the job has ended", dir, r.Job)
	}
	if r != nil {
		if err := publish.SyncPublished(dir); err != nil {
			return false, err
		}
	}
	if !staged.IsEmpty() || m.Job != "" {
		w.parts.removed = nil
	}
	counts := staged.Published(dir, m)
	kept := slices.DeleteFunc(w.files[first:], func(f File) bool {
		name, inside := strings.CutPrefix(f.target, dir+"/")
		return inside && !counts(name)
	})
	w.files = w.files[:first+len(kept)]
	return false, nil
}
