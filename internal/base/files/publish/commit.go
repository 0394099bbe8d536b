package publish

import (
	"cmp"
	"context"
	"io"
	"math"
	"slices"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// Commit makes the next manifest of an output, and the files of the ledger that it names. Every protocol calls
// BeginCommit, Choose, WriteIndex and Complete. The output must still have the present manifest at the commit point.
type Commit struct {
	*ledger.Commit
	job     string
	dialect string
	members []string
	present manifest.Manifest
}

// WriteFunc gives the next output a file with a name, atomically.
type WriteFunc func(name string, content func(io.Writer) error) error

// BeginCommit begins a job's commit to an output that has the manifest m.
func BeginCommit(
	ctx context.Context, job string, loc plan.Location, m manifest.Manifest, quarantine []plan.Part,
) (*Commit, error) {
	l, err := ledger.Open(loc.Path, consumed.Output{Manifest: m}, LedgerStore(loc.Path))
	if err != nil {
		return nil, err
	}
	c, err := l.Begin(ctx, loc, LedgerStore(loc.CopyOf))
	if err != nil {
		return nil, err
	}
	c.SetQuarantine(quarantine)
	return &Commit{Commit: c, job: job, dialect: loc.Dialect, members: loc.Members, present: m}, nil
}

// Choose returns which of the job's files the commit adds, and which of the output's present ones it removes: those of
// a repair, and those in the partitions that it replaces.
func (c *Commit) Choose(
	ctx context.Context, files []ListedFile, present []string, sizes manifest.Sizes,
) (added []ListedFile, removed []string, err error) {
	if r := c.Run.Removal; r != nil {
		if removed, err = c.present.Removable(*r, sizes); err != nil {
			return nil, nil, err
		}
	}
	replaced, spared, err := c.ReplacePartitions(ctx, partitionsOf(files), present)
	added = slices.DeleteFunc(files, func(f ListedFile) bool { return spared[f.Directory] })
	return added, append(removed, replaced...), err
}

// WriteIndex writes the next list of consumed files, if that changes. open returns nil if the present one is missing.
func (c *Commit) WriteIndex(name string, open func(*manifest.Consumed) (consumed.File, error), write WriteFunc) error {
	if c.Index == nil {
		return nil
	}
	var old io.Reader
	if c.Index.Extends {
		f, err := open(c.present.Consumed)
		if f == nil {
			return cmp.Or(err, consumed.Damaged(c.present.Consumed, "does not exist"))
		}
		defer f.Close()
		old = io.NewSectionReader(f, 0, math.MaxInt64)
	}
	return write(name, func(w io.Writer) (err error) {
		c.Manifest.Consumed, err = c.Index.Apply(w, name, c.job, old, c.present)
		return err
	})
}

// Complete adds the job's parts to the ledger, writes its new pages, and returns the next manifest. That lacks the
// earlier parts for which stays returns false.
func (c *Commit) Complete(
	ctx context.Context, added manifest.Manifest, stays func(name string) bool, write WriteFunc,
) (manifest.Manifest, error) {
	pages, err := c.FinishParts(ctx, added)
	for i := 0; i < len(pages) && err == nil; i++ {
		err = write(manifest.PageName(pages[i].ID), contentOf(pages[i].Content))
	}
	added.Dialect = c.dialect
	added.Members = c.members
	return c.Manifest.Extended(added, stays), err
}

func contentOf(text []byte) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := w.Write(text)
		return err
	}
}
