package delta

import (
	"context"
	"errors"
	"slices"
	"sort"
)

// errUntraceable means that the log has no answer, usually because commits have expired.
var errUntraceable = errors.New("the log does not show the history")

// history fetches the commits of a table for a walk from its head backwards. Most walks end in the head's segment,
// which is in memory.
type history struct {
	log     *log
	whole   bool      // log is a listing of all commits
	fetched []logFile // the newest first
	ahead   int       // how many commits the next fetch gets
}

func newHistory(s *snapshot) *history {
	return &history{log: s.log, fetched: s.segment.commits, ahead: 1}
}

// commit may return errUntraceable.
func (h *history) commit(ctx context.Context, version int64) (_ logFile, err error) {
	i := sort.Search(len(h.fetched), func(i int) bool { return h.fetched[i].version <= version })
	if i < len(h.fetched) && h.fetched[i].version == version {
		return h.fetched[i], nil
	}
	if len(h.log.commits) == 0 || h.log.commits[0].version > version {
		if err := h.listAll(ctx); err != nil {
			return logFile{}, err
		}
	}
	all := h.log.commits
	end := sort.Search(len(all), func(i int) bool { return all[i].version > version })
	if end == 0 || all[end-1].version != version {
		return logFile{}, errUntraceable
	}
	group := slices.Clone(all[max(end-h.ahead, 0):end])
	slices.Reverse(group)
	h.ahead = min(4*h.ahead, maxFetches)
	h.fetched, err = fetchGroup(ctx, h.log.store, group)
	return h.fetched[0], err
}

func (h *history) listAll(ctx context.Context) error {
	if h.whole {
		return nil
	}
	whole, err := listLog(ctx, h.log.store, "")
	if err == nil {
		h.log, h.whole = whole, true
	}
	return err
}

// rows counts those of a version by the statistics of its files. It may return errUntraceable.
func (h *history) rows(ctx context.Context, version int64) (sum int64, _ error) {
	if err := h.listAll(ctx); err != nil {
		return 0, err
	}
	s, err := h.log.segment(version)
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
