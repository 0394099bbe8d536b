package publish

import (
	"encoding/json"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// StagedState is what the staging directory of an output tells its readers.
type StagedState struct {
	Reservation *storedReservation // nil if there is none
	// hidden are the jobs with active tombstones or with records. Their parts count only if the manifest names them.
	hidden []string
	// hiddenReservation is the path of the file, if there are records and the file system has hidden the reservation.
	hiddenReservation string
}

type storedReservation struct {
	manifest.Reservation
	Previous string `json:"previous"` // empty if there was no manifest when the job began
}

// IsEmpty reports whether the state describes nothing that is staged.
func (s StagedState) IsEmpty() bool { return s.Reservation == nil && len(s.hidden) == 0 }

// ReadStaged reads the reservation before the tombstones, because a clean-up activates those before it removes that.
func ReadStaged(dir string) (s StagedState, _ error) {
	entries, err := readStaging(dir)
	for look := 0; look < 2 && err == nil && s.Reservation == nil; look++ { // NFS may hide it while it is replaced
		if s.Reservation, err = readReservation(dir); err != nil {
			return s, err
		}
		entries, err = readStaging(dir)
	}
	if err != nil && !localfs.IsMissing(err) && !localfs.IsGone(err) {
		return s, err
	}
	for _, e := range entries {
		if e.IsDir() && manifest.IsRecordsName(e.Name()) {
			s.hidden = append(s.hidden, e.Name())
		}
	}
	if s.Reservation == nil && len(s.hidden) > 0 {
		staging := filepath.Join(dir, manifest.StagingName)
		s.hiddenReservation = findHidden(staging, entries, manifest.ReservationBeginning)
	}
	for _, e := range entries {
		job, _, ok := manifest.ParseTombstone(e.Name())
		if !ok {
			continue
		}
		if info, err := e.Info(); err != nil && !localfs.IsMissing(err) {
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
	text, info, err := ReadCurrent(path)
	if info == nil || err != nil {
		return nil, err
	}
	if json.Unmarshal(text, &r) != nil || r == nil {
		return nil, fault.Permanentf("the reservation %s %w", path, manifest.ErrDamagedReservation)
	}
	return r, nil
}

// Published returns a function that reports whether a listed file of an output counts. m was read after s.
func (s StagedState) Published(dir string, m manifest.Manifest) func(name string) bool {
	visible := m.VisibleDuring(manifest.Reservation{Mode: plan.Append})
	if s.Reservation != nil {
		visible = m.VisibleDuring(s.Reservation.Reservation)
	}
	// The records of the latest commit outlast what it has removed, even if its reservation is lost.
	var removed map[string]bool
	var replaced bool
	if slices.Contains(s.hidden, m.Job) {
		removed = m.RemovedSet()
		replaced = !localfs.IsRemoved(filepath.Join(dir, manifest.StagingName, m.Job, manifest.ReplacesName))
	}
	return func(name string) bool {
		switch {
		case visible.Parts[name]:
			return true
		case replaced || removed[name]:
			return false
		case slices.ContainsFunc(s.hidden, func(job string) bool { return manifest.Wrote(job, name) }):
			return false
		case s.Reservation != nil && !visible.Has(name):
			return false
		}
		// A clean-up may have ended since the file was listed.
		return !strings.HasPrefix(filepath.Base(name), "part-") || !localfs.IsRemoved(filepath.Join(dir, name))
	}
}

// maxRereads is how often ReadCurrent opens a file that is replaced each time.
const maxRereads = 10

// ReadCurrent reads a file that other machines replace. The results are nil if there is none.
func ReadCurrent(path string) (text []byte, info fs.FileInfo, err error) {
	for range maxRereads {
		if text, info, err = localfs.ReadRevalidated(path, manifest.MaxBytes); !errors.Is(err, syscall.ESTALE) {
			break
		}
	}
	if localfs.IsMissing(err) {
		return nil, nil, nil
	}
	return text, info, err
}
