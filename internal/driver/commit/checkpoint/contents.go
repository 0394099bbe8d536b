package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// This file reads checkpoints for people. It has no exported methods, because the linker would keep these in the plugin of every job.

// Contents is what a directory has of one checkpoint.
type Contents struct {
	Dir      Dir
	Name     string
	Complete bool
	Pieces   []plan.Part // in order
	Skipped  int         // the pieces that are unfinished or damaged, and that no other one replaces
	Columns  []Column    // none if no piece records them
}

// IsRecord reports whether a file is the one that makes a checkpoint directory.
func IsRecord(name string) bool { return name == recordName }

// IsPiece reports whether a file has records of a checkpoint, or of the state of a loop.
func IsPiece(name string) bool {
	return strings.HasPrefix(name, piecePrefix) || strings.HasPrefix(name, loopPrefix)
}

// Names returns the names of the checkpoints in a folder, in order.
func Names(ctx context.Context, folder provider.Folder) ([]string, error) {
	var r record
	err := Dir{folder}.readRecord(ctx, &r)
	return slices.Sorted(maps.Keys(r.Checkpoints)), err
}

// PieceContents returns one piece in place of its checkpoint.
func PieceContents(ctx context.Context, folder provider.Folder, name string) (*Contents, error) {
	c := &Contents{Dir: Dir{folder}, Name: name, Complete: true}
	part, err := c.describe(ctx, name)
	c.Pieces = []plan.Part{part}
	return c, err
}

// ContentsOf returns the checkpoint with one of Names.
func ContentsOf(ctx context.Context, folder provider.Folder, name string) (*Contents, error) {
	c := &Contents{Dir: Dir{folder}, Name: name}
	var r record
	if err := c.Dir.readRecord(ctx, &r); err != nil {
		return nil, err
	}
	id := r.Checkpoints[name].ID
	s, err := c.Dir.readSeal(ctx, id)
	if errors.Is(err, provider.ErrGone) {
		return c, c.findPieces(ctx, piecePrefix+id+".")
	}
	c.Complete, c.Pieces = true, s.Pieces
	for i := 0; err == nil && c.Columns == nil && i < len(c.Pieces); i++ {
		_, err = c.describe(ctx, c.Pieces[i].Name)
	}
	return c, err
}

// describe reads the index of a piece, and takes its columns.
func (c *Contents) describe(ctx context.Context, name string) (plan.Part, error) {
	p, err := c.Dir.openPiece(ctx, name)
	if err != nil {
		return plan.Part{}, err
	}
	if c.Columns == nil {
		c.Columns = p.index.Columns
	}
	return p.index.part(), p.Close()
}

// candidate is a piece without a seal. It has the partitions from lo to hi-1.
type candidate struct {
	name   string
	lo, hi int
}

// findPieces takes one finished piece for each partition. Tries with different layouts divide the records differently, so their pieces are not
// mixed: those of the most frequent one are taken.
func (c *Contents) findPieces(ctx context.Context, prefix string) error {
	names, err := c.Dir.list(ctx, prefix, func(string) bool { return true })
	if err != nil {
		return err
	}
	byLayout, most := map[string][]candidate{}, ""
	for _, name := range names {
		layout, rest, _ := strings.Cut(strings.TrimPrefix(name, prefix), ".")
		layout, end, _ := strings.Cut(layout, "-")
		p := candidate{name: name}
		if _, err := fmt.Sscanf(rest, "%d.", &p.lo); err != nil {
			continue
		}
		p.hi, _ = strconv.Atoi(end) //nolint:errcheck // only a run of partitions has one
		p.hi = max(p.hi, p.lo+1)
		if byLayout[layout] = append(byLayout[layout], p); len(byLayout[layout]) > len(byLayout[most]) {
			most = layout
		}
	}
	next, skipped := 0, map[int]bool{}
	for _, p := range slices.SortedStableFunc(slices.Values(byLayout[most]), func(a, b candidate) int { return a.lo - b.lo }) {
		if p.lo < next {
			continue
		}
		switch part, err := c.describe(ctx, p.name); {
		case errors.Is(err, plan.ErrDamaged):
			skipped[p.lo] = true
		case err != nil:
			return err
		default:
			c.Pieces, next = append(c.Pieces, part), p.hi
			delete(skipped, p.lo)
		}
	}
	c.Skipped = len(skipped)
	return nil
}
