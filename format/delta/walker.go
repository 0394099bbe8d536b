package delta

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
)

// errUntraceable means that the log has no answer, usually because commits have expired.
var errUntraceable = errors.New("the log does not show the history")

const (
	// maxAhead is how many commits a long walk fetches at once.
	maxAhead = 128
	// minListed is how many older commits a walk lists at least. With their checksums, they fit into one page.
	minListed = 400
)

// walker fetches the commits of a table for a walk from its head backwards. Most walks end in the head's segment,
// which is in memory.
type walker struct {
	log     *log
	listed  int64     // log has all commits from this version on that have not expired
	fetched []logFile // the newest first
	ahead   int       // how many commits the next fetch gets
}

func newWalker(s *snapshot) *walker {
	return &walker{log: s.log, listed: s.version + 1, fetched: s.segment.commits, ahead: 1}
}

// commit may return errUntraceable.
func (w *walker) commit(ctx context.Context, version int64) (_ logFile, err error) {
	i := sort.Search(len(w.fetched), func(i int) bool { return w.fetched[i].version <= version })
	if i < len(w.fetched) && w.fetched[i].version == version {
		return w.fetched[i], nil
	}
	if version < w.listed && w.log.commit(version) == nil {
		if err := w.listFrom(ctx, version-max(minListed, 3*(w.log.latest-version))); err != nil {
			return logFile{}, err
		}
	}
	all := w.log.commits
	end := sort.Search(len(all), func(i int) bool { return all[i].version > version })
	if end == 0 || all[end-1].version != version {
		return logFile{}, errUntraceable
	}
	group := slices.Clone(all[max(end-w.ahead, 0):end])
	slices.Reverse(group)
	w.ahead = min(8*w.ahead, maxAhead)
	w.fetched, err = fetchGroup(ctx, w.log.store, group)
	return w.fetched[0], err
}

func (w *walker) listFrom(ctx context.Context, version int64) error {
	if version = max(version, 0); w.listed <= version {
		return nil
	}
	longer, err := listLog(ctx, w.log.store, fmt.Sprintf("%020d", version))
	if err == nil {
		w.log, w.listed = longer, version
	}
	return err
}

// rows counts those of a version by the statistics of its files. It may return errUntraceable.
func (w *walker) rows(ctx context.Context, version int64) (sum int64, _ error) {
	if err := w.listFrom(ctx, 0); err != nil {
		return 0, err
	}
	s, err := w.log.segment(version)
	if err != nil {
		return 0, errUntraceable
	}
	err = s.replay(ctx, nil, func(a *fileAction) error {
		rows := newStatistics(orZero(a.Stats)).rows
		if rows < 0 {
			return errUntraceable
		}
		sum += rows - orZero(a.DeletionVector).Cardinality
		return nil
	})
	return sum, err
}
