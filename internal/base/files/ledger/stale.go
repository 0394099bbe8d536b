package ledger

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"path"
	"slices"
	"strings"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/manifest"
)

// Two marks say up to which entry of an upstream output a position is known to have no stale rows: one has its number
// as the value, and the other its identity. A restore of the reader may bring back stale rows, so it voids both.

func (p *Position) seenMark(what, dir string) consumed.Entry {
	return mark(what, dir, fmt.Sprint(slices.Sorted(maps.Keys(p.ledger.head.Undone))))
}

func (e *Entry) identity() uint32 { return crc32.ChecksumIEEE([]byte(e.part(""))) }

// FollowsMark says that a position has consumed parts of an output.
func FollowsMark(dir string) consumed.Entry { return mark("follows", dir) }

// Follows reports whether the position has consumed parts of an output.
func (p *Position) Follows(dir string) (bool, error) {
	at, _, err := p.Index.Find(FollowsMark(dir))
	return at >= 0, err
}

// Stale says that an output has rows from parts which their job has since replaced.
type Stale struct {
	Upstream string
	// Redo is the entry that has replaced them or their partitions, and Readers are the runs to redo. If there are none,
	// only a rebuild helps.
	Redo    *Entry
	Readers []Run
	// Divided says that several runs have read parts in one directory, so that none of them can be redone alone.
	Divided  bool
	readerOf map[string]*Entry // by directory
	// partitions has the replaced partitions with stale rows. isScattered says that some rows went in another way, so
	// that any part may stand for them.
	partitions  map[string]bool
	isScattered bool
	// Accepted has the marks with which the position keeps the stale rows.
	Accepted []consumed.Entry
}

// Replaces reports whether a file may have rows in place of the stale ones.
func (s *Stale) Replaces(in Input) bool {
	name, isInside := strings.CutPrefix(in.Name, s.Upstream)
	if !isInside || s.Redo == nil {
		return isInside && (s.isScattered || s.partitions[path.Dir(name)])
	}
	isOtherPartition := s.Redo.ReplacesPartitions() && s.readerOf[path.Dir(in.Name)] == nil
	return s.Redo.part(name) == in.Part && !isOtherPartition
}

// SeenMarks returns the marks which say that the position has no stale rows of an output as it is now.
func (p *Position) SeenMarks(ctx context.Context, upstream *Ledger) (marks []consumed.Entry, _ error) {
	err := upstream.eachStored(ctx, 0, func(e *Entry) bool {
		marks = []consumed.Entry{
			p.seenMark("seen number", upstream.Name).With(uint32(e.Number)), //nolint:gosec // no ledger is that long
			p.seenMark("seen entry", upstream.Name).With(e.identity()),
		}
		return false
	})
	return marks, err
}

// UnseenMark voids those marks, so that the next run compares the ledgers. A redo needs it: it may read parts of later
// entries than the marked one, and leaves the stale rows of other runs.
func (p *Position) UnseenMark(dir string) consumed.Entry {
	return p.seenMark("seen number", dir).With(0)
}

// changes is what has happened to an output since a position has last seen it.
type changes struct {
	seen    int64 // the number of its latest entry then; zero if that is unknown
	emptied bool  // some partitions were replaced
	grew    bool  // apart from these, it has kept all rows that the position may have read
}

func (p *Position) changesOf(ctx context.Context, upstream *Ledger) (c changes, _ error) {
	marks := []consumed.Entry{
		FollowsMark(upstream.Name),
		p.seenMark("seen number", upstream.Name),
		p.seenMark("seen entry", upstream.Name),
	}
	answers, err := find(p.Index, marks, itself)
	if err != nil {
		return c, err
	}
	follows, number, identity := answers[0].Found(), int64(answers[1].Value), answers[2].Value
	// If the job has not seen this directory, it may still know the output under another name.
	continues := !follows && p.ledger.head.Jobs[p.run.Job].Checked > 0 && !p.ledger.head.Upgraded
	removes := false
	err = upstream.eachStored(ctx, max(number-1, 0), func(e *Entry) bool {
		if e.Number == number {
			continues = e.identity() == identity
		} else {
			removes = e.Repair != "" || e.Replaces && follows
			c.emptied = c.emptied || len(e.Emptied) > 0
		}
		return !removes
	})
	c.seen, c.grew = number, continues && !removes
	return c, err
}

// keepsForeign reports whether a file without an entry counts as still there. The ledger can only show that it is gone.
func (c changes) keepsForeign(u *Upstream, r *Reading) bool {
	isReplaced := func(in Input) bool {
		e := u.overwriter(in.Name)
		return e != nil && e.Number > c.seen
	}
	isOfSpark := c.seen == 0 && manifest.IsSparkPart(path.Base(r.Name)) // as after a redo of the reader
	return r.Part == "" && (c.grew || isOfSpark) && !slices.ContainsFunc(r.Names, isReplaced)
}

// FindStale compares a position with an output that the job reads. listed are the new files.
func (p *Position) FindStale(ctx context.Context, upstream *Ledger, listed []Input) ([]*Stale, error) {
	if p.Index.Len() == 0 || upstream.Manifest.Job == "" {
		return nil, nil
	}
	since, err := p.changesOf(ctx, upstream)
	if since.grew && !since.emptied || err != nil {
		return nil, err
	}
	u, err := upstream.Upstream(ctx)
	if err != nil {
		return nil, err
	}
	isGone := func(in Input) bool { return u.writers[in.Name] != nil && !u.HasPart(in.Name) }
	if slices.ContainsFunc(listed, isGone) {
		return nil, fmt.Errorf("%s: %w", u.Name, ErrOutdated)
	}
	if err := p.readHistory(ctx); err != nil {
		return nil, err
	}
	var all []*Stale
	for _, r := range p.readings.All {
		if r.Entry.IsUntracked() || since.keepsForeign(u, r) || !u.hasReplaced(r) {
			continue
		}
		accepted := mark("stale", r.Name, r.Version)
		if at, _, err := p.Index.Find(accepted); err != nil {
			return nil, err
		} else if at < 0 {
			all = u.addStale(all, r, accepted)
		}
	}
	return all, nil
}

// hasReplaced reports whether a file was a part of the output, whose rows that no longer has.
func (u *Upstream) hasReplaced(r *Reading) bool {
	part := cmp.Or(r.Part, r.Name)
	if writer := u.writers[part]; writer != nil {
		return !u.HasPart(part) && writer.Rows > 0
	}
	isLost := func(in Input) bool { return u.Contains(in.Name) && (r.Part != "" || !u.isKnown(in.Name)) }
	return r.Size > 0 && len(r.Names) > 0 && isLost(r.Names[len(r.Names)-1])
}

// addStale adds a reading to the stale rows with the same cause.
func (u *Upstream) addStale(all []*Stale, r *Reading, accepted consumed.Entry) []*Stale {
	var redo *Entry
	var dir string
	for _, in := range r.Names {
		if e := u.Replacement(in.Name); u.IsRevision(e) && r.IsRead() {
			redo, dir = e, path.Dir(in.Name)
		}
	}
	i := slices.IndexFunc(all, func(s *Stale) bool { return s.Redo == redo })
	if i < 0 {
		i = len(all)
		all = append(all, &Stale{
			Upstream: u.Name, Redo: redo, readerOf: map[string]*Entry{}, partitions: map[string]bool{},
		})
	}
	s := all[i]
	s.Accepted = append(s.Accepted, accepted)
	if part := cmp.Or(r.Part, r.Name); u.overwriter(part) != nil {
		s.partitions[u.partitionOf(part)] = true
	} else {
		s.isScattered = true
	}
	if redo != nil {
		s.Readers = append(s.Readers, r.Entry.Run)
		s.readerOf[dir] = cmp.Or(s.readerOf[dir], r.Entry)
		s.Divided = s.Divided || s.readerOf[dir] != r.Entry
	}
	return all
}
