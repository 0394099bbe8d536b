package table

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/format/internal/input"
	"fletch/format/internal/tablescan"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// reader returns the rows of a split. It finds the deleted rows of all its files before the first batch, so that it reads a delete file once,
// however many small files that applies to. What stays in memory is at most a bit for each row of the split.
type reader struct {
	tablescan.Reader
	env    tablescan.Env
	layout *layout
	files  []plan.FileRange

	targets map[plan.FileRange]*target // nil before the first batch
	hold    *input.Hold                // for their bitmaps
	read    int64                      // bytes that were read for deletes
}

// target is a range of a data file that may have deleted rows.
type target struct {
	in plan.FileRange
	detail
	deleted bitmap
}

func newReader(env tablescan.Env, l *layout, scanner tablescan.Scanner, split plan.Split) *reader {
	r := &reader{env: env, layout: l, files: split.Files, hold: input.NewHold(env.Task)}
	r.Reader = scanner.Open(env, split, func(in plan.FileRange) tablescan.Deleted {
		if t := r.targets[in]; t != nil && !t.deleted.IsEmpty() {
			return &t.deleted
		}
		return nil
	})
	return r
}

// Restrict implements exec.Restricted. A task finds equality deletes only among the rows of its own ranges. So it must read exactly these, and
// can't rely on statistics that also cover the rows of other tasks.
func (r *reader) Restrict(p exec.Pushdown) {
	for _, d := range r.layout.Deletes {
		if d.Keys != nil {
			p = exec.Pushdown{Restrictions: p.Restrictions}
		}
	}
	r.Reader.Restrict(p)
}

func (r *reader) Next() (rec arrow.Record, err error) {
	if r.targets == nil {
		err = r.findDeleted()
	}
	if err == nil {
		rec, err = r.Reader.Next()
	}
	if missing := errors.Is(err, fs.ErrNotExist); missing && r.layout.Appended {
		err = fmt.Errorf("%w; if the table's maintenance has removed this file of new rows, %s", err,
			gapAdvice("the rows of each new file that is missing, even if a compaction has kept them in the table"))
	} else if missing {
		err = fmt.Errorf("%w; the snapshot needs this file: if the table's maintenance has removed it, read a later snapshot, in a new run or with --recompute", err)
	}
	return rec, err
}

func (r *reader) findDeleted() error {
	var targets []*target
	byRange := map[plan.FileRange]*target{}
	for _, in := range r.files {
		d, err := detailOf(in)
		if err != nil {
			return err
		}
		if (d.Vector != nil || d.Positions != nil || d.Shared != nil) && byRange[in] == nil {
			byRange[in] = &target{in: in, detail: d}
			targets = append(targets, byRange[in])
		}
	}
	for _, apply := range []func([]*target) error{r.applyVectors, r.applyPositions, r.applyEquality} {
		if err := apply(targets); err != nil {
			return err
		}
		size := 0
		for _, t := range targets {
			size += int(t.deleted.GetSizeInBytes())
		}
		if err := r.reserve(size); err != nil {
			return err
		}
	}
	r.targets = byRange
	return nil
}

func (r *reader) reserve(bytes int) error {
	return r.hold.Await(r.hold.Grow(bytes), "to mark the deleted rows")
}

// each calls visit for the batches of some files, which are not the job's records. So a row that can't be read is never quarantined.
func (r *reader) each(spec tablescan.Spec, files []plan.FileRange, visit func(tablescan.Reader, arrow.Record) error) (err error) {
	ctx, cancel := context.WithCancel(r.env.Context)
	defer cancel()
	env := r.env
	env.Context, env.Dictionaries = provider.Expect(ctx, files), false
	env.Share = func() int64 { return r.env.Share() / 2 } // two may be open
	env.Reject = func(_ string, row int64, _ []byte, why error) (bool, error) {
		return false, Errorf("find the deleted rows: row %d does not have the types of the table: %w", row+1, why)
	}
	in := newScanner(spec).Open(env, plan.Split{Files: files}, nil)
	defer func() {
		r.read += in.BytesRead()
		err = errors.Join(err, in.Close())
	}()
	for {
		rec, err := in.Next()
		if err == io.EOF { //nolint:errorlint // see engine.Reader
			return nil
		} else if err != nil {
			return err
		}
		r.env.Task.Alive()
		err = errors.Join(visit(in, rec), context.Cause(ctx))
		if rec.Release(); err != nil {
			return err
		}
	}
}

// deleteFiles collects the delete files that a task reads, each once.
type deleteFiles struct {
	ranges    []plan.FileRange
	sequences map[string]map[int]int64 // by path, and by the group with which it was added
}

// add adds the files that have at least a sequence number.
func (d *deleteFiles) add(s Store, group int, files []DeleteFile, least int64) error {
	if d.sequences == nil {
		d.sequences = map[string]map[int]int64{}
	}
	for _, f := range files {
		if f.Sequence < least {
			continue
		}
		in, err := s.File(f.Location, f.Size)
		if err != nil {
			return err
		}
		if _, known := d.sequences[in.Path]; !known {
			d.ranges, d.sequences[in.Path] = append(d.ranges, in), map[int]int64{}
		}
		d.sequences[in.Path][group] = max(d.sequences[in.Path][group], f.Sequence)
	}
	return nil
}

// sharing returns the targets to which each of the layout's deletes applies.
func sharing(targets []*target) map[int][]*target {
	byDeletes := map[int][]*target{}
	for _, t := range targets {
		for _, number := range t.Shared {
			byDeletes[number] = append(byDeletes[number], t)
		}
	}
	return byDeletes
}

// oldest returns the least sequence number of one or more targets.
func oldest(targets []*target) int64 {
	return slices.MinFunc(targets, func(a, b *target) int { return cmp.Compare(a.Sequence, b.Sequence) }).Sequence
}

func (r *reader) BytesRead() int64 { return r.read + r.Reader.BytesRead() }

func (r *reader) Close() error {
	r.hold.Release()
	return r.Reader.Close()
}
