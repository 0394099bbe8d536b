package saved

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A marker is an empty file that says that the service has answered some requests of an input. Jobs identify an input by a digest.
const (
	markerPrefix = ".answered-"
	maxMarkers   = 1000 // one page of a listing
)

func markerSuffix(input uint64) string { return fmt.Sprintf("-%016x", input) }

// MarkAnswered records that the service has answered requests of an input, and deletes the oldest markers if there are too many.
func (s *Store) MarkAnswered(ctx context.Context, input uint64) error {
	names, found, err := s.markers(ctx, input)
	if err != nil || found {
		return err
	}
	if err = s.folder.Put(ctx, fmt.Sprintf("%s%016x%s", markerPrefix, time.Now().UnixNano(), markerSuffix(input)), nil); err == nil && len(names) >= maxMarkers {
		slices.Sort(names)
		err = s.folder.Delete(ctx, names[:len(names)-maxMarkers+1]...)
	}
	if err != nil {
		return fmt.Errorf("save results: %w", err)
	}
	return nil
}

// IsNew reports whether all results were saved for other inputs than this one. It returns false for the directories of version 1.8, which
// have no markers. Unlike the other methods, it may be called concurrently with them.
func (s *Store) IsNew(ctx context.Context, input uint64) (bool, error) {
	names, found, err := s.markers(ctx, input)
	return len(names) > 0 && !found, err
}

// markers returns the names of all markers, and whether one of them is that of an input.
func (s *Store) markers(ctx context.Context, input uint64) (names []string, found bool, _ error) {
	suffix := markerSuffix(input)
	for file, err := range s.folder.List(ctx, markerPrefix, func(string) bool { return true }) {
		if err != nil {
			return nil, false, fmt.Errorf("list saved results: %w", err)
		}
		names, found = append(names, file.Name), found || strings.HasSuffix(file.Name, suffix)
	}
	return names, found, nil
}
