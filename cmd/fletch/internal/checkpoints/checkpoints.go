// Package checkpoints reads the records of a checkpoint without its job, for fletch head and fletch schema. Package checkpoint finds the
// pieces, and this one rebuilds their schema and decodes them. Jobs don't link it.
package checkpoints

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/commit/checkpoint"
	"fletch/internal/plan"
	"fletch/storage"
)

// Checkpoint is a checkpoint, as far as it is stored, or one piece.
type Checkpoint struct {
	*checkpoint.Contents
	Schema *arrow.Schema
}

// IsRecord reports whether a file, by its name, makes its directory one of checkpoints.
func IsRecord(name string) bool { return checkpoint.IsRecord(name) }

// IsPiece reports whether a file is a piece, by its name.
func IsPiece(name string) bool { return checkpoint.IsPiece(name) }

// Open returns the checkpoint with a name, which may be empty if the directory has only one.
func Open(ctx context.Context, dir, name string) (*Checkpoint, error) {
	folder, err := storage.FolderAt(ctx, dir)
	if err != nil {
		return nil, err
	}
	names, err := checkpoint.Names(ctx, folder)
	switch {
	case err != nil:
		return nil, advise(err)
	case len(names) == 0:
		return nil, fmt.Errorf("%s has no checkpoints, because its job has no engine.Checkpoint", folder)
	case name == "" && len(names) == 1:
		name = names[0]
	case !slices.Contains(names, name):
		return nil, fmt.Errorf("%s has the checkpoints %s: choose one with --checkpoint, as in --checkpoint %s", folder, strings.Join(names, ", "), names[0])
	}
	return withSchema(checkpoint.ContentsOf(ctx, folder, name))
}

// OpenPiece returns one piece of a directory.
func OpenPiece(ctx context.Context, dir, name string) (*Checkpoint, error) {
	folder, err := storage.FolderAt(ctx, dir)
	if err != nil {
		return nil, err
	}
	return withSchema(checkpoint.PieceContents(ctx, folder, name))
}

func withSchema(c *checkpoint.Contents, err error) (*Checkpoint, error) {
	switch {
	case err != nil:
		return nil, advise(err)
	case len(c.Pieces) == 0:
		return nil, fmt.Errorf("checkpoint %s has no finished piece, so it has no records or columns to show", c.Name)
	case len(c.Columns) == 0:
		return nil, fmt.Errorf("checkpoint %s does not say what its columns are, because Fletch 1.8 has written it: "+
			"only its job can read it, so add an output after the checkpoint and run the job with --resume", c.Name)
	}
	fields, err := fieldsOf(c.Columns)
	if err != nil {
		return nil, fmt.Errorf("checkpoint %s: %w", c.Name, err)
	}
	return &Checkpoint{c, arrow.NewSchema(fields, nil)}, nil
}

// Head returns batches with the first n records. If reading fails, it also returns those before the error.
func (c *Checkpoint) Head(ctx context.Context, n int64) (batches []arrow.Record, err error) {
	for i := 0; i < len(c.Pieces) && n > 0 && err == nil; i++ {
		var more []arrow.Record
		more, err = c.read(ctx, c.Pieces[i], min(n, c.Pieces[i].Rows))
		batches, n = append(batches, more...), n-c.Pieces[i].Rows
	}
	return batches, advise(err)
}

func (c *Checkpoint) read(ctx context.Context, part plan.Part, rows int64) (batches []arrow.Record, err error) {
	p, err := c.Dir.OpenPiece(ctx, part)
	if err != nil {
		return nil, err
	}
	defer p.Close()
	for row := int64(0); row < rows; {
		var frames checkpoint.Frames
		for frames, row, err = p.Read(row, rows); err == nil; {
			var rec arrow.Record
			if rec, err = frames.Next(c.Schema); err == nil {
				batches, err = append(batches, rec), ctx.Err()
			}
		}
		if err != io.EOF { //nolint:errorlint // only the end of the frames
			return batches, err
		}
	}
	return batches, nil
}

func advise(err error) error {
	if errors.Is(err, plan.ErrDamaged) {
		return fmt.Errorf("%w; to see an intact piece, name its file", err)
	}
	return err
}
