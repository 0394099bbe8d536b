package saved

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A marker is an empty file that tells later runs what has happened to an input or a request, which a digest identifies. Its kind is a word.

// maxMarkers is how many markers of a kind are kept: one page of a listing.
const maxMarkers = 1000

func markerName(kind string, unixNanos int64, digest uint64) string {
	return fmt.Sprintf(".%s-%016x-%016x", kind, unixNanos, digest)
}

// Mark writes the markers that don't exist yet, and deletes the oldest of their kind if there are too many.
func (s *Store) Mark(ctx context.Context, kind string, digests ...uint64) error {
	names, marked, err := s.markers(ctx, kind)
	if err != nil {
		return err
	}
	for _, digest := range digests {
		if err == nil && !slices.Contains(marked, digest) {
			name := markerName(kind, time.Now().UnixNano(), digest)
			names, err = append(names, name), s.folder.Put(ctx, name, nil)
		}
	}
	if err == nil && len(names) > maxMarkers {
		slices.Sort(names[:len(marked)]) // the new ones stay, whatever the clocks of others say
		err = s.folder.Delete(ctx, names[:len(names)-maxMarkers]...)
	}
	if err != nil {
		return fmt.Errorf("save results: %w", err)
	}
	return nil
}

// Marked returns the digests that have markers of a kind. The directories of version 1.8 have none. Unlike the other methods, it may be
// called concurrently with them.
func (s *Store) Marked(ctx context.Context, kind string) ([]uint64, error) {
	_, digests, err := s.markers(ctx, kind)
	return digests, err
}

// markers returns the names of the markers of a kind, and their digests.
func (s *Store) markers(ctx context.Context, kind string) (names []string, digests []uint64, _ error) {
	for file, err := range s.folder.List(ctx, "."+kind+"-", func(string) bool { return true }) {
		if err != nil {
			return nil, nil, fmt.Errorf("list saved results: %w", err)
		}
		if digest, err := strconv.ParseUint(file.Name[strings.LastIndexByte(file.Name, '-')+1:], 16, 64); err == nil {
			names, digests = append(names, file.Name), append(digests, digest)
		}
	}
	return names, digests, nil
}
