package tablesink

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"log/slog"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/fault"
	"fletch/format/internal/table"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/files/publish"
)

// committer is one call of a commit. Others may overlap with it.
type committer struct {
	*sink
	id       string
	receipts []string
	change   change
	files    []File // nil until they are read
	// unguarded means that the store ignores conditions.
	unguarded bool
}

func (s *sink) commit(ctx context.Context, id string, receipts []string, ch change) error {
	c := &committer{sink: s, id: id, receipts: receipts, change: ch}
	if err := racing(ctx, func() error { return c.try(ctx) }); err != nil {
		return err
	}
	s.settleAudit(ch)
	return nil
}

func (c *committer) try(ctx context.Context) error {
	st, err := c.load(ctx, c.id)
	if err != nil {
		return err
	}
	if st.Accepted != 0 {
		return st.verdict()
	}
	var missing error // it does not matter if a try has landed
	if c.files == nil {
		c.files, missing = c.filesToCommit(ctx, st, c.receipts)
	}
	head, outcomes, err := c.outcomes(ctx, st)
	switch {
	case err != nil || slices.Contains(outcomes, Landed):
		return err
	case slices.Contains(outcomes, Unknown) && c.change.key == "": // otherwise the state tells
		return table.Errorf("the table %w: its history since the last try is gone", publish.ErrMaybePublished)
	case head == nil:
		return Conflict("the table was dropped while the job ran")
	case st.Closed || missing != nil:
		return cmp.Or(missing, errNotStaged)
	case len(c.files) == 0 && st.Mode != Replace && c.change.key == "" && c.run.Removal == nil:
		return nil
	}
	if c.unguarded, err = st.side.IgnoresConditions(ctx); err != nil {
		return err
	}
	next, err := c.next(ctx, st, head)
	if err != nil {
		return err
	}
	st.addTry(next, outcomes)
	if err := st.save(ctx); err != nil {
		return raced(err)
	}
	return c.publish(ctx, st, head, next)
}

// addTry keeps the files of earlier tries unless these are lost, because they may have spared fewer partitions.
func (st *staging) addTry(next *Commit, earlier []Outcome) {
	if !slices.ContainsFunc(earlier, func(o Outcome) bool { return o != Lost }) {
		st.Files = nil
	}
	for _, f := range next.Files {
		st.Files = append(st.Files, f.Name)
	}
	slices.Sort(st.Files)
	st.Tries, st.Files = append(st.Tries, next.Try), slices.Compact(st.Files)
}

// outcomes returns the head, and the outcome of each try. If the table is gone, the head is nil. It may have been renamed, so the outcomes are unknown.
func (s *sink) outcomes(ctx context.Context, st *staging) (_ Head, outcomes []Outcome, _ error) {
	outcomes = make([]Outcome, len(st.Tries))
	head, err := s.format.Open(ctx)
	if err != nil || !sameTable(st.Since, head.Version()) {
		return nil, outcomes, table.Ignore(err, ErrNoTable)
	}
	for i := 0; i < len(outcomes) && err == nil; i++ {
		outcomes[i], err = head.Outcome(ctx, st.Tries[i])
	}
	return head, outcomes, err
}

func newTry(head Head) Try {
	var random [8]byte
	rand.Read(random[:]) // never fails
	id := int64(binary.LittleEndian.Uint64(random[:])%math.MaxInt64) + 1
	return Try{ID: id, Base: head.Version(), Sequence: head.NextSequence()}
}

// next returns the commit that follows a head.
func (c *committer) next(ctx context.Context, st *staging, head Head) (*Commit, error) {
	d, err := head.Define(st.Mode)
	if err == nil {
		err = d.takes(st.Definition)
	}
	if err != nil {
		return nil, err
	}
	next := &Commit{
		Try: newTry(head), Mode: st.Mode, DataDir: st.DataDir, Files: c.files,
		Since: st.Since, Blind: st.Blind, ConflictAdvice: st.ConflictAdvice,
	}
	if len(c.receipts) == 0 || len(c.files) == 0 && st.Mode == ReplacePartitions {
		next.Mode = Append
	}
	if err := c.addChange(ctx, next, st.place, head, d.InlineState); err != nil {
		return nil, err
	}
	return next, c.addRun(ctx, next, head)
}

// publish makes a recorded try.
func (c *committer) publish(ctx context.Context, st *staging, head Head, next *Commit) error {
	var both errgroup.Group
	if next.State.File != 0 {
		both.Go(func() error { return st.writeState(ctx, next.State.File, c.change.next) })
	}
	publish, err := head.Prepare(ctx, next)
	if err = cmp.Or(err, both.Wait()); err != nil {
		return errors.Join(err, c.withdraw(ctx, st, next.Try))
	}
	won, refusal := publish(ctx)
	if won && refusal == nil {
		return c.confirm(ctx, st, next.Try)
	}
	if refusal != nil && fault.ClassOf(refusal) != fault.Permanent {
		return refusal
	}
	// A client or a proxy may have sent the request twice, so that it has lost against itself.
	_, outcomes, err := c.outcomes(ctx, st)
	switch own := outcomes[len(outcomes)-1]; {
	case err != nil:
		return fault.WithClass(fault.Retryable, errors.Join(refusal, err))
	case own == Landed:
		return c.confirm(ctx, st, next.Try)
	case own == Unknown:
		return errRaced
	case own == Pending: // the first request may still be on its way
		return cmp.Or(refusal, errRaced)
	}
	return cmp.Or(refusal, c.withdraw(ctx, st, next.Try), errRaced)
}

// overwriteWindow is how long another writer probably takes from checking a condition itself to its write.
const overwriteWindow = 250 * time.Millisecond

// confirm reads an accepted try back, because some stores and catalogs accept two commits on one base. It closes the
// record with the result. If it can do neither, the table's answer stands.
func (c *committer) confirm(ctx context.Context, st *staging, t Try) error {
	if c.unguarded {
		backoff.Sleep(ctx, overwriteWindow) //nolint:errcheck // the next request fails then
	}
	head, outcomes, err := c.outcomes(ctx, st)
	own := outcomes[len(outcomes)-1]
	if i := slices.Index(outcomes, Landed); err == nil && i >= 0 { // an earlier try with the same files may have replaced it
		t, own = st.Tries[i], Landed
	}
	if err == nil && own == Pending { // it is dropped, or not yet visible; at most one try on this base can land
		return errRaced
	}
	overwritten := err == nil && own == Lost
	record := func(st *staging) { st.Closed, st.Accepted, st.Overwritten = true, t.ID, overwritten }
	record(st)
	if errors.Is(raced(st.save(ctx)), errRaced) {
		c.update(ctx, c.id, record) //nolint:errcheck // without it, the clean-up asks the table
	}
	if err == nil && own == Landed {
		if err := head.Checkpoint(ctx, t); err != nil {
			slog.Warn("the rows are committed, but the table's checkpoint is left to a later commit",
				"table", st.store.Root, "error", err)
		}
	}
	return st.verdict()
}

// verdict returns the result of the commit that the table has accepted.
func (st *staging) verdict() error {
	if !st.Overwritten {
		return nil
	}
	return conflict{table.Errorf("the commit is lost: the table accepted it, but its store or catalog ignored a condition "+
		"and let another writer overwrite it. The files %s/%s* are kept, but are not part of the table: run the job again, "+
		"and let only one job at a time write there", st.DataDir, st.prefix())}
}

// withdraw forgets a try that can't take effect, so that nobody has to prove that from the table's history.
func (c *committer) withdraw(ctx context.Context, st *staging, t Try) error {
	if err := st.discard(ctx, t); err != nil {
		return err
	}
	_, err := c.update(ctx, c.id, func(st *staging) { st.Tries = slices.DeleteFunc(st.Tries, func(other Try) bool { return other == t }) })
	return table.Ignore(err, errNotStaged)
}
