package storage

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"fletch/fault"
	"fletch/internal/files/manifest"
	"fletch/internal/plan"
	"fletch/internal/plan/where"
	"fletch/internal/sys/vfs"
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
	if !mayBeCleaned || !isRemoved(filepath.Join(d.path, e.Name())) {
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
		if info, err := vfs.Stat(filepath.Join(dir, manifestName)); err == nil {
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
	info, err := statOpened(filepath.Join(dir, manifestName))
	return err == nil && isSameVersion(version, info)
}

func isColumnDirectory(dir string) bool {
	_, _, ok := where.Directory(filepath.Base(dir))
	return ok
}

// dropUnpublished removes the unpublished files of a directory from w.files[first:]. before is its manifest from before
// they were listed, or nil. named says that the input names the directory, or one inside of it.
func (w *walk) dropUnpublished(dir string, before fs.FileInfo, first int, named bool) (changed bool, _ error) {
	staged, err := readStaged(dir)
	if errors.Is(err, fs.ErrPermission) && w.parts.attempts == 0 { // it is another program's
		return false, nil
	} else if err != nil {
		return false, err
	}
	if staged.isEmpty() && w.parts.attempts == 0 && w.parts.removed == nil {
		return false, nil
	}
	text, after, err := readCurrent(filepath.Join(dir, manifestName))
	if err != nil || !isSameVersion(before, after) {
		return err == nil, err
	}
	if staged.isEmpty() && after == nil && isColumnDirectory(dir) && !named { // the output is further up
		return false, nil
	}
	if !staged.isEmpty() && staged.lost(dir, after != nil) != nil {
		err := CheckNothingLost(w.ctx, dir)
		return err == nil, err
	}
	m, r := manifest.Parse(text), staged.reservation
	if r != nil && after == nil && r.Mode != plan.Append && named {
		return false, fault.Permanentf("%s is the output of job %s, which has not published it yet: "+
			"wait until the job has ended", dir, r.Job)
	}
	if r != nil {
		if err := syncPublished(dir); err != nil {
			return false, err
		}
	}
	if !staged.isEmpty() || m.Job != "" {
		w.parts.removed = nil
	}
	counts := staged.published(dir, m)
	kept := slices.DeleteFunc(w.files[first:], func(f file) bool {
		name, inside := strings.CutPrefix(f.target, dir+"/")
		return inside && !counts(name)
	})
	w.files = w.files[:first+len(kept)]
	return false, nil
}

// stagedState is what the staging directory of an output tells its readers.
type stagedState struct {
	reservation *storedReservation // nil if there is none
	// hidden are the jobs with active tombstones or with records. Their parts count only if the manifest names them.
	hidden []string
	// hiddenReservation is the path of the file, if there are records and the file system has hidden the reservation.
	hiddenReservation string
}

type storedReservation struct {
	manifest.Reservation
	Previous string `json:"previous"` // empty if there was no manifest when the job began
}

var errDamagedReservation = errors.New("is damaged")

func (s stagedState) isEmpty() bool { return s.reservation == nil && len(s.hidden) == 0 }

// readStaged reads the reservation before the tombstones, because a clean-up activates those before it removes that.
func readStaged(dir string) (s stagedState, _ error) {
	entries, err := readStaging(dir)
	for look := 0; look < 2 && err == nil && s.reservation == nil; look++ { // NFS may hide it while it is replaced
		if s.reservation, err = readReservation(dir); err != nil {
			return s, err
		}
		entries, err = readStaging(dir)
	}
	if err != nil && !isMissing(err) && !isGone(err) {
		return s, err
	}
	for _, e := range entries {
		if e.IsDir() && manifest.IsRecordsName(e.Name()) {
			s.hidden = append(s.hidden, e.Name())
		}
	}
	if s.reservation == nil && len(s.hidden) > 0 {
		staging := filepath.Join(dir, manifest.StagingName)
		s.hiddenReservation = findHidden(staging, entries, manifest.ReservationBeginning)
	}
	for _, e := range entries {
		job, _, ok := manifest.ParseTombstone(e.Name())
		if !ok {
			continue
		}
		if info, err := e.Info(); err != nil && !isMissing(err) {
			return s, err
		} else if err == nil && info.Size() > 0 {
			s.hidden = append(s.hidden, job)
		}
	}
	return s, nil
}

// readReservation returns nil if there is none.
func readReservation(dir string) (r *storedReservation, _ error) {
	path := manifestReservation(dir)
	text, info, err := readCurrent(path)
	if info == nil || err != nil {
		return nil, err
	}
	if json.Unmarshal(text, &r) != nil || r == nil {
		return nil, fault.Permanentf("the reservation %s %w: if no job is running, clear it with fletch runs abandon "+
			"and the arguments of the job that writes there", path, errDamagedReservation)
	}
	return r, nil
}

// published returns a function that reports whether a listed file of an output counts. m was read after s.
func (s stagedState) published(dir string, m manifest.Manifest) func(name string) bool {
	visible := m.VisibleDuring(manifest.Reservation{Mode: plan.Append})
	if s.reservation != nil {
		visible = m.VisibleDuring(s.reservation.Reservation)
	}
	// The records of the latest commit outlast what it has removed, even if its reservation is lost.
	var removed map[string]bool
	var replaced bool
	if slices.Contains(s.hidden, m.Job) {
		removed = m.RemovedSet()
		replaced = !isRemoved(filepath.Join(dir, manifest.StagingName, m.Job, manifest.ReplacesName))
	}
	return func(name string) bool {
		switch {
		case visible.Parts[name]:
			return true
		case replaced || removed[name]:
			return false
		case slices.ContainsFunc(s.hidden, func(job string) bool { return manifest.Wrote(job, name) }):
			return false
		case s.reservation != nil && !visible.Has(name):
			return false
		}
		// A clean-up may have ended since the file was listed.
		return !strings.HasPrefix(filepath.Base(name), "part-") || !isRemoved(filepath.Join(dir, name))
	}
}

// readCurrent reads a file that other machines replace. The results are nil if there is none.
func readCurrent(path string) (text []byte, info fs.FileInfo, err error) {
	for range maxSwaps {
		if text, info, err = readRevalidated(path, manifest.MaxBytes); !errors.Is(err, syscall.ESTALE) {
			break
		}
	}
	if isMissing(err) {
		return nil, nil, nil
	}
	return text, info, err
}

// isSameVersion reports whether two results of stat, which may be nil, describe the same content.
func isSameVersion(a, b fs.FileInfo) bool {
	if a == nil || b == nil {
		return a == b
	}
	return vfs.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}
