package tablesink

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"fletch/fault"
	"fletch/format/internal/table"
	"fletch/storage"
)

const maxRequests = 32 // at once

// committer is one call of a commit. Others may overlap with it.
type committer struct {
	*sink
	id       string
	receipts []string
	change   change
	files    []File // nil until they are read
}

func (s *sink) commit(ctx context.Context, id string, receipts []string, ch change) error {
	c := &committer{sink: s, id: id, receipts: receipts, change: ch}
	return racing(ctx, func() error { return c.try(ctx) })
}

func (c *committer) try(ctx context.Context) error {
	st, err := c.load(ctx, c.id)
	if err != nil {
		return err
	}
	var missing error // it does not matter if a try has landed
	if c.files == nil {
		c.files, missing = st.readReceipts(ctx, c.receipts)
	}
	head, outcomes, err := c.outcomes(ctx, st)
	switch {
	case err != nil || slices.Contains(outcomes, Landed):
		return err
	case slices.Contains(outcomes, Unknown) && c.change.key == "": // otherwise the state tells
		return table.Errorf("the table %w: its history since the last try is gone", storage.ErrMaybePublished)
	case head == nil:
		return Conflict("the table was dropped while the job ran")
	case st.Closed || missing != nil:
		return cmp.Or(missing, errNotStaged)
	case len(c.files) == 0 && st.Mode != Replace && c.change.key == "":
		return nil
	}
	next, err := c.next(ctx, st, head)
	if err != nil {
		return err
	}
	st.Tries, st.Files = append(st.Tries, next.Try), nil
	for _, f := range c.files {
		st.Files = append(st.Files, f.Name)
	}
	if err := st.save(ctx); err != nil {
		return raced(err)
	}
	return c.publish(ctx, st, head, next)
}

// readReceipts returns their files. It checks that these still exist, because maintenance takes old ones for orphans.
func (st *staging) readReceipts(ctx context.Context, receipts []string) ([]File, error) {
	lists := make([][]File, len(receipts))
	var sizes map[string]int64
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(maxRequests)
	reads.Go(func() (err error) {
		sizes, err = st.sizes(ctx, st.DataDir, st.prefix())
		return err
	})
	for i, name := range receipts {
		reads.Go(func() error {
			if !strings.HasPrefix(name, st.prefix()) || strings.Contains(name, "/") {
				return errNotStaged
			}
			text, err := st.side.Load(ctx, name)
			if err == nil && json.Unmarshal(text, &lists[i]) != nil {
				return errNotStaged
			}
			return err
		})
	}
	if err := reads.Wait(); err != nil {
		return nil, err
	}
	files := slices.Concat(lists...)
	for _, f := range files {
		if size, found := sizes[f.Name]; !found || size != f.Size || len(f.Partition) != len(st.Partitions) {
			return nil, fmt.Errorf("%w: %s is missing or has changed; did the table's maintenance take it for an orphan?", errNotStaged, f.Name)
		}
	}
	return files, nil
}

// outcomes returns the head, and the outcome of each try. If the table is gone, the head is nil. It may have been renamed, so the outcomes are unknown.
func (s *sink) outcomes(ctx context.Context, st *staging) (_ Head, outcomes []Outcome, _ error) {
	outcomes = make([]Outcome, len(st.Tries))
	head, err := s.format.Open(ctx)
	if err != nil || !sameTable(st.Since, head.Version()) {
		return nil, outcomes, ignore(err, ErrNoTable)
	}
	for i := 0; i < len(outcomes) && err == nil; i++ {
		outcomes[i], err = head.Outcome(ctx, st.Tries[i])
	}
	return head, outcomes, err
}

func newTry(head Head) Try { return Try{ID: rand.Int64N(math.MaxInt64) + 1, Base: head.Version()} }

// next returns the commit that follows a head.
func (c *committer) next(ctx context.Context, st *staging, head Head) (*Commit, error) {
	d, err := head.Define(st.Mode)
	if err == nil {
		err = d.takes(st.Definition)
	}
	if err != nil {
		return nil, err
	}
	next := &Commit{Try: newTry(head), Mode: st.Mode, DataDir: st.DataDir, Files: c.files, Since: st.Since, Blind: st.Blind}
	if len(c.receipts) == 0 || len(c.files) == 0 && st.Mode == ReplacePartitions {
		next.Mode = Append
	}
	return next, c.change.addTo(ctx, next, st.side, head, d.InlineState)
}

// publish makes a recorded try.
func (c *committer) publish(ctx context.Context, st *staging, head Head, next *Commit) error {
	var both errgroup.Group
	both.Go(func() error { return c.change.store(ctx, st.side, next.State) })
	publish, err := head.Prepare(ctx, next)
	if err = cmp.Or(err, both.Wait()); err != nil {
		return errors.Join(err, c.withdraw(ctx, st, next.Try))
	}
	won, refusal := publish(ctx)
	if won && refusal == nil || refusal != nil && fault.ClassOf(refusal) != fault.Permanent {
		return refusal
	}
	// A client or a proxy may have sent the request twice, so that it has lost against itself.
	_, outcomes, err := c.outcomes(ctx, st)
	switch own := outcomes[len(outcomes)-1]; {
	case err != nil:
		return fault.WithClass(fault.Retryable, errors.Join(refusal, err))
	case own == Landed:
		return nil
	case own == Unknown:
		return errRaced
	case own == Pending: // the first request may still be on its way
		return cmp.Or(refusal, errRaced)
	}
	return cmp.Or(refusal, c.withdraw(ctx, st, next.Try), errRaced)
}

// withdraw forgets a try that can't take effect, so that nobody has to prove that from the table's history.
func (c *committer) withdraw(ctx context.Context, st *staging, t Try) error {
	if err := st.discard(ctx, t); err != nil {
		return err
	}
	_, err := c.update(ctx, c.id, func(st *staging) { st.Tries = slices.DeleteFunc(st.Tries, func(other Try) bool { return other == t }) })
	return ignore(err, errNotStaged)
}
