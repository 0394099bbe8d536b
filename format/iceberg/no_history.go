package iceberg

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/format/internal/tablesink"
)

// hidesHistory reports whether the metadata has only the last of several snapshots, without its parent's ID. Nessie
// shows every table in this way.
func (s *scan) hidesHistory() bool {
	return len(s.Snapshots) == 1 && s.snapshot.Parent == nil && s.snapshot.Sequence > 1
}

const noHistory = "the catalog shows only the current snapshot (as Nessie does)"

// addedManifests returns the manifests that were added after a snapshot that the metadata lacks. They hold exactly the
// new rows if the table still has all manifests of that snapshot, and no new deletes.
func (s *scan) addedManifests(ctx context.Context, since snapshotID) ([]*manifest, error) {
	location, err := s.findList(ctx, since)
	if err != nil {
		return nil, err
	}
	if location == "" {
		return nil, s.Lost("that snapshot has expired, or " + noHistory + ", and OnlyNewRows can't find its manifest list")
	}
	before, err := s.readList(ctx, &snapshot{ID: since, List: location})
	if err != nil {
		return nil, err
	}
	now, err := s.manifests(ctx, s.snapshot)
	if err != nil {
		return nil, err
	}
	unmatched, last := map[string]bool{}, int64(0)
	for _, m := range slices.DeleteFunc(before, (*manifest).isEmpty) {
		unmatched[m.Location], last = true, max(last, m.Sequence)
	}
	var added []*manifest
	for _, m := range slices.DeleteFunc(now, (*manifest).isEmpty) {
		if !unmatched[m.Location] {
			added = append(added, m)
		}
		delete(unmatched, m.Location)
	}
	isNoAppend := func(m *manifest) bool { return m.Content != ofData || m.Sequence <= last }
	if len(unmatched) > 0 || slices.ContainsFunc(added, isNoAppend) {
		return nil, s.Lost("files or manifests were rewritten or deleted since, and " + noHistory +
			", while OnlyNewRows needs the history of such changes")
	}
	return added, nil
}

// findList returns the location of a snapshot's manifest list, or "" unless there is exactly one. It knows the names
// that Fletch and Iceberg's own libraries give them, and looks beside the current one.
func (s *scan) findList(ctx context.Context, id snapshotID) (string, error) {
	dir := s.snapshot.List[:strings.LastIndexByte(s.snapshot.List, '/')+1]
	for _, prefix := range []string{tablesink.Try{ID: int64(id)}.Prefix() + ".avro", fmt.Sprintf("snap-%d-", id)} {
		found, err := s.store.List(ctx, dir+prefix, "")
		if err != nil && fault.ClassOf(err) == fault.Retryable { // otherwise the store or the credentials allow no listing
			return "", err
		}
		if len(found) == 1 {
			return dir + path.Base(found[0].Name), nil
		}
	}
	return "", nil
}

func (m *manifest) isEmpty() bool { return m.counted() && *m.Added == 0 && *m.Existing == 0 }
