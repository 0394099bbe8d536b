package delta

import (
	"context"
	"errors"
	"slices"
	"sort"
)

// errUntraceable means that the log has no answer, usually because commits have expired.
var errUntraceable = errors.New("the log does not show the history")

// walker fetches the commits of a table for a walk from its head backwards. Most walks end in the head's segment,
// which is in memory.
type walker struct {
	log     *log
	whole   bool      // log is a listing of all commits
	fetched []logFile // the newest first
	ahead   int       // how many commits the next fetch gets
}

func newWalker(s *snapshot) *walker {
	return &walker{log: s.log, fetched: s.segment.commits, ahead: 1}
}

// commit may return errUntraceable.
func (w *walker) commit(ctx context.Context, version int64) (_ logFile, err error) {
	i := sort.Search(len(w.fetched), func(i int) bool { return w.fetched[i].version <= version })
	if i < len(w.fetched) && w.fetched[i].version == version {
		return w.fetched[i], nil
	}
	if len(w.log.commits) == 0 || w.log.commits[0].version > version {
		if err := w.listAll(ctx); err != nil {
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
	w.ahead = min(4*w.ahead, maxFetches)
	w.fetched, err = fetchGroup(ctx, w.log.store, group)
	return w.fetched[0], err
}

func (w *walker) listAll(ctx context.Context) error {
	if w.whole {
		return nil
	}
	whole, err := listLog(ctx, w.log.store, "")
	if err == nil {
		w.log, w.whole = whole, true
	}
	return err
}

// rows counts those of a version by the statistics of its files. It may return errUntraceable.
func (w *walker) rows(ctx context.Context, version int64) (sum int64, _ error) {
	if err := w.listAll(ctx); err != nil {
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

func ignoreUntraceable(err error) error {
	if errors.Is(err, errUntraceable) {
		return nil
	}
	return err
}
