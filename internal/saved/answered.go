package saved

import (
	"context"
	"fmt"
	"slices"
	"strconv"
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
	names, inputs, err := s.markers(ctx)
	if err != nil || slices.Contains(inputs, input) {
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

// Answered returns the inputs that have markers. The directories of version 1.8 have none. Unlike the other methods, it may be called
// concurrently with them.
func (s *Store) Answered(ctx context.Context) ([]uint64, error) {
	_, inputs, err := s.markers(ctx)
	return inputs, err
}

// markers returns the names of all markers, and their inputs.
func (s *Store) markers(ctx context.Context) (names []string, inputs []uint64, _ error) {
	for file, err := range s.folder.List(ctx, markerPrefix, func(string) bool { return true }) {
		if err != nil {
			return nil, nil, fmt.Errorf("list saved results: %w", err)
		}
		if input, err := strconv.ParseUint(file.Name[strings.LastIndexByte(file.Name, '-')+1:], 16, 64); err == nil {
			names, inputs = append(names, file.Name), append(inputs, input)
		}
	}
	return names, inputs, nil
}
