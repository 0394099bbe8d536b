package saved

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A marker is an empty file that tells later runs what has happened to an input or a request, which a digest identifies. Its kind is a word.

// maxMarkers is how many markers of a kind are kept: one page of a listing.
const maxMarkers = 1000

func markerName(kind string, unixNanos int64, digest uint64) string {
	return fmt.Sprintf(".%s-%016x-%016x", kind, unixNanos, digest)
}

type marker struct {
	name    string
	written time.Time
	digest  uint64
}

// Mark writes the markers that don't exist yet, and deletes the oldest of their kind if there are too many.
func (s *Store) Mark(ctx context.Context, kind string, digests ...uint64) error {
	marked, err := s.markers(ctx, kind)
	if err != nil {
		return err
	}
	var names []string // the new ones are last and stay, whatever the clocks of others say
	for _, m := range marked {
		names = append(names, m.name)
	}
	for _, digest := range digests {
		if err == nil && !slices.ContainsFunc(marked, func(m marker) bool { return m.digest == digest }) {
			name := markerName(kind, time.Now().UnixNano(), digest)
			names, err = append(names, name), s.folder.Put(ctx, name, nil)
		}
	}
	if err == nil && len(names) > maxMarkers {
		err = s.folder.Delete(ctx, names[:len(names)-maxMarkers]...)
	}
	if err != nil {
		return fmt.Errorf("save results: %w", err)
	}
	return nil
}

// Marked returns the digests that have markers of a kind. Unlike the other methods, it may be
// called concurrently with them.
func (s *Store) Marked(ctx context.Context, kind string) (digests []uint64, _ error) {
	markers, err := s.markers(ctx, kind)
	for _, m := range markers {
		digests = append(digests, m.digest)
	}
	return digests, err
}

// markers returns the markers of a kind, the oldest first.
func (s *Store) markers(ctx context.Context, kind string) (markers []marker, _ error) {
	prefix := "." + kind + "-"
	for file, err := range s.folder.List(ctx, prefix, func(string) bool { return true }) {
		if err != nil {
			return nil, fmt.Errorf("list saved results: %w", err)
		}
		var nanos int64
		var digest uint64
		if _, err := fmt.Sscanf(file.Name, prefix+"%x-%x", &nanos, &digest); err == nil {
			markers = append(markers, marker{file.Name, time.Unix(0, nanos), digest})
		}
	}
	slices.SortFunc(markers, func(a, b marker) int { return strings.Compare(a.name, b.name) })
	return markers, nil
}
