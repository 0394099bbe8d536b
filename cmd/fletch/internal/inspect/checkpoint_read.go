package inspect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/zone"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/checkpoint"
)

// storedCheckpoint reads the finished pieces of a checkpoint, or a single piece, without the job that wrote them.
type storedCheckpoint struct {
	*checkpoint.Contents
	Schema *arrow.Schema
}

// openCheckpoint returns the checkpoint with a name, which may be empty if the directory has only one.
func openCheckpoint(ctx context.Context, dir, name string) (*storedCheckpoint, error) {
	folder, err := provider.FolderAt(ctx, dir)
	if err != nil {
		return nil, err
	}
	names, err := checkpoint.Names(ctx, folder)
	switch {
	case err != nil:
		return nil, explainDamage(err)
	case len(names) == 0:
		return nil, fmt.Errorf("%s has no checkpoints, because its job has no engine.Checkpoint", folder)
	case name == "" && len(names) == 1:
		name = names[0]
	case !slices.Contains(names, name):
		return nil, fmt.Errorf("%s has the checkpoints %s: choose one with --checkpoint, as in --checkpoint %s", folder, strings.Join(names, ", "), names[0])
	}
	return withSchema(checkpoint.ContentsOf(ctx, folder, name))
}

// openPiece returns one piece of a directory.
func openPiece(ctx context.Context, dir, name string) (*storedCheckpoint, error) {
	folder, err := provider.FolderAt(ctx, dir)
	if err != nil {
		return nil, err
	}
	return withSchema(checkpoint.PieceContents(ctx, folder, name))
}

func withSchema(c *checkpoint.Contents, err error) (*storedCheckpoint, error) {
	switch {
	case err != nil:
		return nil, explainDamage(err)
	case len(c.Pieces) == 0:
		return nil, fmt.Errorf("checkpoint %s has no finished piece, so it has no records or columns to show", c.Name)
	case len(c.Columns) == 0:
		return nil, fmt.Errorf("checkpoint %s does not say what its columns are, because Fletch 1.8 has written it: "+
			"only its job can read it, so add an output after the checkpoint and run the job with --resume", c.Name)
	}
	fields, err := checkpointFields(c.Columns)
	if err != nil {
		return nil, fmt.Errorf("checkpoint %s: %w", c.Name, err)
	}
	return &storedCheckpoint{c, arrow.NewSchema(fields, nil)}, nil
}

// Head returns batches with the first n records. If reading fails, it also returns those before the error.
func (c *storedCheckpoint) Head(ctx context.Context, n int64) (batches []arrow.Record, err error) {
	for i := 0; i < len(c.Pieces) && n > 0 && err == nil; i++ {
		var more []arrow.Record
		more, err = c.read(ctx, c.Pieces[i], min(n, c.Pieces[i].Rows))
		batches, n = append(batches, more...), n-c.Pieces[i].Rows
	}
	return batches, explainDamage(err)
}

func (c *storedCheckpoint) read(ctx context.Context, part plan.Part, rows int64) (batches []arrow.Record, err error) {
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
				batches, err = append(batches, zone.InUTC(rec)), ctx.Err()
			}
		}
		if err != io.EOF { //nolint:errorlint // only the end of the frames
			return batches, err
		}
	}
	return batches, nil
}

func explainDamage(err error) error {
	if errors.Is(err, plan.ErrDamaged) {
		return fmt.Errorf("%w; to see an intact piece, name its file", err)
	}
	return err
}
