package delta

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"

	"fletch/format/internal/table"
)

// markedActions is enough to include a time or the random name of a file, in whichever order a commit has them.
const markedActions = 16

// mark is table.Snapshot.Mark.
func (s *snapshot) mark(ctx context.Context) (string, error) { return s.markOf(ctx, s.version) }

// markOf returns a version with a hash of its commit, or nothing if that has expired. The hash is of decoded values,
// because tools that move a table rewrite its log.
func (s *snapshot) markOf(ctx context.Context, version int64) (string, error) {
	f, err := newWalker(s).commit(ctx, version)
	if err != nil {
		return "", table.Ignore(err, errUntraceable)
	}
	hash, actions := sha256.New(), 0
	err = readJSON(ctx, s.log.store, f, func(a *action) error {
		name := orZero(a.Add).Path + orZero(a.Remove).Path
		fmt.Fprintln(hash, orZero(a.CommitInfo).Timestamp, name[strings.LastIndexByte(name, '/')+1:])
		if actions++; actions == markedActions {
			return errFound
		}
		return nil
	})
	return fmt.Sprintf("%d:%.8x", version, hash.Sum(nil)), table.Ignore(err, errFound)
}

// checkMark fails if the version at a position is no longer the commit that was read. It ignores the mark of another
// version, because a position advances without a new mark if its commit has expired.
func (s *snapshot) checkMark(ctx context.Context, scan *table.Scan, version int64) error {
	if !strings.HasPrefix(scan.SinceMark, fmt.Sprint(version, ":")) {
		return nil
	}
	mark, err := s.markOf(ctx, version)
	if err != nil || mark == "" || mark == scan.SinceMark {
		return err
	}
	return scan.Lost("another commit has that number now, as when a table is restored from a backup")
}
