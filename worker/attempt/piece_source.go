package attempt

import (
	"context"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/coro"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/checkpoint"
)

// pieceReader reads the pieces of some partitions. While its caller works on some frames, it already reads the next ones.
type pieceReader struct {
	coroutine *coro.Coroutine
	schema    *arrow.Schema
	frames    checkpoint.Frames
	ahead     *coro.Future[checkpoint.Frames] // the pending call of cursor.read; nil after the end
	cursor    *pieceCursor                    // belongs to that call
}

// pieceCursor is a position in pieces. Its methods block.
type pieceCursor struct {
	ctx    context.Context //nolint:containedctx // that of the attempt, which outlives the cursor
	dir    checkpoint.Dir
	task   *plan.Task
	pieces []plan.Part       // that are not open yet
	open   *checkpoint.Piece // nil between two pieces
	runs   [][2]int64        // the rows of open that remain
}

func (r *run) newPieceReader(partitions plan.Run) (*pieceReader, error) {
	dir, err := r.dir()
	if err != nil {
		return nil, err
	}
	c := &pieceCursor{ctx: r.task.Context, dir: dir, task: &r.spec.Task}
	for _, p := range r.orders.Pieces {
		if partitions.Lo <= p.Partition && p.Partition < partitions.Hi && p.Rows > 0 {
			c.pieces = append(c.pieces, p)
		}
	}
	return &pieceReader{coroutine: r.coroutine, schema: r.job.Program[r.stage.Root].Moved, cursor: c, ahead: coro.Go(r.coroutine, c.read)}, nil
}

// Next returns io.EOF after the last batch.
func (r *pieceReader) Next() (arrow.Record, error) {
	for {
		rec, err := r.frames.Next(r.schema)
		if err != io.EOF || r.ahead == nil { //nolint:errorlint // it is never wrapped
			return rec, err
		}
		if r.frames, err = coro.Await(r.coroutine, r.ahead); err != nil {
			return nil, err
		}
		r.ahead = coro.Go(r.coroutine, r.cursor.read)
	}
}

// Close may be called more than once.
func (r *pieceReader) Close() error {
	if r.ahead == nil {
		return nil
	}
	coro.Join(r.coroutine, r.ahead) //nolint:errcheck // nobody wants these frames
	r.ahead = nil
	return r.cursor.close()
}

// read returns the next frames, or io.EOF.
func (c *pieceCursor) read() (f checkpoint.Frames, err error) {
	if len(c.runs) == 0 {
		if err := c.close(); err != nil {
			return f, err
		}
		if len(c.pieces) == 0 {
			return f, io.EOF
		}
		if c.open, err = c.dir.OpenPiece(c.ctx, c.pieces[0]); err != nil {
			return f, err
		}
		c.runs, c.pieces = c.task.SampleRows(c.pieces[0].Rows), c.pieces[1:]
	}
	run := &c.runs[0]
	if f, run[0], err = c.open.Read(run[0], run[1]); err != nil {
		return checkpoint.Frames{}, err
	}
	if run[0] >= run[1] {
		c.runs = c.runs[1:]
	}
	return f, nil
}

func (c *pieceCursor) close() (err error) {
	if c.open != nil {
		err, c.open = c.open.Close(), nil
	}
	return err
}
