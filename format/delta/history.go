package delta

import (
	"context"
	"errors"
	"slices"
	"sort"
)

var errExpired = errors.New("the commit is no longer in the log")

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

// commit may return errExpired.
func (h *history) commit(ctx context.Context, version int64) (_ logFile, err error) {
	i := sort.Search(len(h.fetched), func(i int) bool { return h.fetched[i].version <= version })
	if i < len(h.fetched) && h.fetched[i].version == version {
		return h.fetched[i], nil
	}
	if !h.whole && (len(h.log.commits) == 0 || h.log.commits[0].version > version) {
		whole, err := listLog(ctx, h.log.store, "")
		if err != nil {
			return logFile{}, err
		}
		h.log, h.whole = whole, true
	}
	all := h.log.commits
	end := sort.Search(len(all), func(i int) bool { return all[i].version > version })
	if end == 0 || all[end-1].version != version {
		return logFile{}, errExpired
	}
	group := slices.Clone(all[max(end-h.ahead, 0):end])
	slices.Reverse(group)
	h.ahead = min(4*h.ahead, maxFetches)
	h.fetched, err = fetchGroup(ctx, h.log.store, group)
	return h.fetched[0], err
}

func ignoreExpired(err error) error {
	if errors.Is(err, errExpired) {
		return nil
	}
	return err
}
