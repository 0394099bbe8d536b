package table

import (
	"context"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/text/units"
)

// Commit is what one version of a table has done to its data files.
type Commit struct {
	Name   string // as for Scan.changed, or a RedoName
	Effect Effect
	// Later says that it follows the snapshot: see Snapshot.Revised.
	Later bool
	// These have the locations of all such files, even of those that can't match the job's conditions. A file that gets
	// deletes counts as removed.
	Added, Removed []string
}

// Effect is what a Commit does to the rows.
type Effect uint8

// The effects.
const (
	Appends  Effect = iota
	Compacts        // or leaves all files alone
	Redoes          // and removes at least one file
	Changes
)

// RedoName returns the name of a redo, given a version such as "snapshot 7". Ledgers store it, so its form must not
// change. It has the time, because a table that is restored from a backup uses its version numbers again.
func RedoName(version, job, run string, millis int64) string {
	at := time.UnixMilli(millis).UTC().Format(time.RFC3339Nano)
	return fmt.Sprintf("%s (redo of %s/%s at %s)", version, job, run, at)
}

// role is what a file means for the rows of a Scan.
type role uint8

const (
	unrelated role = iota
	listed         // the scan has its rows
	replaced       // it had them until a redo
	copied         // a compaction may have copied some of them to it
)

// trail follows the rows of a Scan from file to file.
type trail struct {
	store              Store
	roles              map[string]role // by key
	revisions, applied []string        // see exec.TableListing
}

// key returns the same text for all spellings of a location.
func (t *trail) key(location string) string {
	if name, _, err := t.store.resolve(location); err == nil { // an unreachable file matters only if it is read
		return name
	}
	return location
}

func (t *trail) assign(locations []string, r role) {
	if t.roles == nil {
		t.roles = map[string]role{}
	}
	for _, location := range locations {
		t.roles[t.key(location)] = r
	}
}

func (t *trail) all(locations []string, r role) bool {
	return !slices.ContainsFunc(locations, func(location string) bool { return t.roles[t.key(location)] != r })
}

func (t *trail) withoutReplaced(files []File) []File {
	if len(t.applied) == 0 {
		return files
	}
	return slices.DeleteFunc(files, func(f File) bool { return t.roles[t.key(f.Location)] == replaced })
}

// Follow reports whether the format should add the new files of a commit. It takes the commits after Since one at a
// time, from the oldest on. Without Since, the first one appends all files of the snapshot.
func (s *Scan) Follow(c Commit) (add bool, _ error) {
	switch t := &s.trail; {
	case c.Effect == Appends && c.Later:
	case c.Effect == Appends:
		t.assign(c.Added, listed)
		return true, nil
	case c.Effect == Compacts:
		if !t.all(c.Removed, unrelated) {
			t.assign(c.Added, copied)
		}
	case c.Effect == Redoes && len(c.Removed) > 0 && t.all(c.Removed, listed):
		t.assign(c.Removed, replaced)
		t.assign(c.Added, listed)
		t.applied = append(t.applied, c.Name)
		return true, nil
	default:
		return false, s.leaveOut(c)
	}
	return false, nil
}

// leaveOut handles a change, or a redo that does not just replace listed files.
func (s *Scan) leaveOut(c Commit) error {
	t := &s.trail
	touches := !t.all(c.Removed, unrelated) || !t.all(c.Added, unrelated) // a restore adds old files
	switch {
	case c.Later && !touches:
	case s.options.SkipChanges:
		return s.changed(c.Name)
	case s.Revised && (touches || c.Effect == Changes):
		return fault.Stopf("%.300s may have changed or deleted rows that the run has read", c.Name)
	case c.Effect == Changes:
		return s.changed(c.Name)
	default:
		t.revisions = append(t.revisions, c.Name)
	}
	return nil
}

// checkPresent lets a redo stop before it begins if maintenance has removed one of its files.
func (s *Scan) checkPresent(ctx context.Context, store Store) error {
	removed, err := s.dropMissing(ctx, store)
	if err == nil && len(removed) > 0 {
		return fault.Stopf("files with rows that the run has read are gone: %s", units.List(removed, maxNamed))
	}
	return err
}
