package saved

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/files/provider"
)

// isSmall reports whether so many bytes are worth merging with more.
func (s *Store) isSmall(bytes int) bool { return bytes < s.cfg.SegmentBytes/2 }

// add notes the small ones among segments, and merges each level that fills up.
func (s *Store) add(ctx context.Context, segments ...segment) error {
	for _, p := range segments {
		if p.level == topLevel || !s.isSmall(p.bytes) || slices.Contains(s.small[p.level], p) { // tidy may list what it has just written
			continue
		}
		level := append(s.small[p.level], p)
		if s.small[p.level] = level; len(level) < fanIn && s.isSmall(bytesOf(level)) {
			continue
		}
		s.small[p.level] = nil
		merged, err := s.merge(ctx, level)
		if err == nil {
			err = s.add(ctx, merged...)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// merge replaces segments below the top level. It reads them again, so that results that a user has deleted or another job has merged are not
// brought back.
//
// It deletes only the segments that it has read, and only after it has written all new ones (invariant 2). A crash in between leaves rows in
// both, which readers tolerate. For the same reason, the deletions need no sync.
func (s *Store) merge(ctx context.Context, segments []segment) ([]segment, error) {
	ctx, cancel := context.WithCancel(ctx)
	var loads []*load
	defer func() { abandon(cancel, loads) }()
	for _, p := range segments {
		loads = append(loads, s.startLoad(ctx, p))
	}
	var batches []arrow.Record
	var names, paths []string
	level := 0
	for _, l := range loads {
		found, err := s.finishLoad(ctx, l)
		if err != nil {
			return nil, err
		}
		if len(found) > 0 {
			batches, names, level = append(batches, found...), append(names, l.name()), max(level, l.level+1)
			paths = append(paths, filepath.Join(s.folder.String(), l.name()))
		}
	}
	if len(names) < 2 {
		return nil, nil
	}
	merging := *s // the segments may be those of jobs with other outputs
	merging.folder = provider.NoMoreReadable(s.folder, paths)
	merged, err := merging.write(ctx, level, batches...)
	if err != nil {
		return nil, err
	}
	return merged, s.folder.Delete(ctx, names...)
}

func bytesOf(segments []segment) (n int) {
	for _, p := range segments {
		n += p.bytes
	}
	return n
}
