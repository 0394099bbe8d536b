package shuffle

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch/frame"
	"fletch/engine/batch/gather"
	"fletch/engine/budget"
	"fletch/engine/coro"
	"fletch/engine/plan"
	"fletch/fault"
	"fletch/shuffle/extent"
)

// arenaBytes is how many bytes of frames that the budget refused a Writer collects before it spills them.
const arenaBytes = 1 << 20

// errEnded is the error of a Writer after Commit or Discard.
var errEnded = errors.New("shuffle writer has been committed or discarded")

// Writer writes the shuffle output of one attempt to any number of exchanges. It belongs to one coroutine and ends with Commit or Discard.
// After an error it can only be discarded.
type Writer struct {
	store   *Store
	c       *coro.Coroutine
	share   *budget.Share
	attempt string
	ports   []*Port
	file    pendingFile
	err     error // sticky

	// bufferBytes limits buffered. It stays taken from the share as long as there are builders, however little they hold: a table that is
	// being written needs them after it has taken everything else.
	bufferBytes int64
	// listBytes is what the blocks of all ports and their builders take in addition to rows and frames. It is taken from the share, too.
	listBytes int64
	reserved  int64  // of the share
	buffered  int64  // the capacity of the builders of all ports
	held      int64  // taken from the Store's budget, for the frames in memory
	arena     []byte // frames are encoded here, and stay until the next spill if the budget refused them
	spilled   bool
	metrics   plan.Metrics
}

// Port returns the port into an exchange. Each exchange has one.
func (w *Writer) Port(exchange int, schema *arrow.Schema, partitions int) (*Port, error) {
	if w.err != nil {
		return nil, w.err
	}
	if partitions < 1 {
		return nil, fmt.Errorf("shuffle: exchange %d has %d partitions", exchange, partitions)
	}
	for _, p := range w.ports {
		if p.exchange == exchange {
			return nil, fmt.Errorf("shuffle: exchange %d already has a port", exchange)
		}
	}
	first, err := gather.NewBuilder(schema)
	if err != nil {
		return nil, fmt.Errorf("shuffle: exchange %d: %w", exchange, err)
	}
	w.bufferBytes = max(w.bufferBytes, w.store.config.bufferBytes(partitions, w.share.Sure()))
	p := &Port{
		writer:     w,
		exchange:   exchange,
		schema:     schema,
		frameBytes: w.store.config.frameBytes(partitions, w.bufferBytes),
		source:     gather.NewSource(schema),
		encoder:    frame.NewEncoder(schema),
	}
	if err := w.hold(int64(partitions) * (blockBytes + first.Size())); err != nil {
		return nil, fmt.Errorf("%d partitions of records with %d columns: %w", partitions, schema.NumFields(), err)
	}
	p.blocks = make([]block, partitions)
	p.blocks[0].builder = first
	w.store.spare.take(p)
	w.ports = append(w.ports, p)
	return p, nil
}

// hold takes n bytes for the blocks of a port, plus what all ports share. They may take half of what the share can borrow, so
// that the other half is left for the rest of the attempt.
func (w *Writer) hold(n int64) error {
	if total, most := w.listBytes+n, w.share.Most()/2; total > most {
		return fault.WithClass(fault.User, fmt.Errorf("they need %d KiB of memory, and a task has %d KiB for that: "+
			"ask for fewer partitions (--partitions, Repartition), or give more memory (--memory)", total>>10, most>>10))
	}
	w.list(n)
	return w.share.Borrow(w.c, 2*w.listBytes)
}

// list counts n bytes as taken by blocks.
func (w *Writer) list(n int64) {
	w.listBytes += n
	w.reserve(w.bufferBytes + arenaBytes + w.listBytes)
}

// Metrics returns what has been written so far: the rows and bytes of all frames, the bytes among them that went to files, the number of
// writes, and how long these took.
func (w *Writer) Metrics() plan.Metrics { return w.metrics }

// Commit makes the whole output readable and returns the sizes of its partitions, which follow from the rows alone: see RowBytes. After an
// error, call Discard.
func (w *Writer) Commit() ([]plan.ShuffleOutput, error) {
	if w.err != nil {
		return nil, w.err
	}
	out, err := w.finish()
	if err == nil {
		err = w.store.commit(w, out)
	}
	if err != nil {
		w.err = fmt.Errorf("commit shuffle output: %w", err)
		return nil, w.err
	}
	sizes := make([]plan.ShuffleOutput, len(w.ports))
	for i, p := range w.ports {
		sizes[i] = plan.ShuffleOutput{Exchange: p.exchange, Bytes: p.sizes()}
	}
	slices.SortFunc(sizes, func(a, b plan.ShuffleOutput) int { return cmp.Compare(a.Exchange, b.Exchange) })
	w.end()
	return sizes, nil
}

// Discard removes everything that the Writer has written. It does nothing after Commit, so it may be deferred.
func (w *Writer) Discard() error {
	if errors.Is(w.err, errEnded) {
		return nil
	}
	w.releaseBudget()
	if w.file.f != nil {
		// Join instead of Await: a cancelled coroutine has to clean up, too.
		remove := coro.Go(w.c, func() (struct{}, error) { return struct{}{}, w.file.remove() })
		if _, err := coro.Join(w.c, remove); err != nil {
			return fmt.Errorf("discard shuffle output: %w", err) // the Store's Close tries again
		}
	}
	w.store.forget(w)
	w.end()
	return nil
}

// reserve makes the Writer hold n bytes of its share.
func (w *Writer) reserve(n int64) {
	w.share.Must(max(n-w.reserved, 0))
	w.share.Give(max(w.reserved-n, 0))
	w.reserved = n
}

// holdRow takes memory for a row that is larger than the buffers. The row is in a builder and in its frame at the same time. The caller
// returns the memory.
func (w *Writer) holdRow(bytes int64) error {
	if bytes > frame.MaxBytes {
		return fault.WithClass(fault.User, fmt.Errorf("a record of %d bytes is larger than the %d that fit into a frame", bytes, frame.MaxBytes))
	}
	if most := w.share.Most(); 2*bytes > most {
		return fault.WithClass(fault.User, fmt.Errorf("a record of %d bytes: %w", bytes, &budget.TooLargeError{Bytes: 2 * bytes, Share: most}))
	}
	err := w.share.Borrow(w.c, 2*bytes)
	if err == nil {
		w.share.Must(2 * bytes)
	}
	return err
}

// releaseBudget returns the Writer's memory to the Store's budget.
func (w *Writer) releaseBudget() {
	w.store.budget.give(w.held)
	w.held = 0
}

// end releases the Writer's memory and prevents further use.
func (w *Writer) end() {
	w.err = errEnded
	for _, p := range w.ports {
		p.blocks = nil
	}
	w.ports, w.arena = nil, nil
	w.reserve(0)
}

// encode makes a frame of the rows of b. The frame stays in memory if the budget has room for it. Otherwise it goes to the arena, to be
// spilled.
func (w *Writer) encode(p *Port, b *block) error {
	if b.builder == nil || b.builder.Rows() == 0 {
		return nil
	}
	start := len(w.arena)
	if need := int(b.builder.Bytes()) + 1<<10; need > cap(w.arena)-start { // append would grow it by only a quarter
		w.arena = slices.Grow(w.arena, max(need, start))
	}
	var err error
	if w.arena, err = p.appendFrame(w.arena, b.builder); err != nil {
		if errors.Is(err, frame.ErrTooLarge) {
			err = fault.WithClass(fault.User, err)
		}
		return err
	}
	w.metrics.BytesOut += int64(len(w.arena) - start)
	w.metrics.ShuffleBytes += int64(len(w.arena) - start)
	if w.store.disk.slow() {
		w.arena = compressFrame(w.arena, start, b.builder.Rows())
	}
	encoded := w.arena[start:]
	b.frameRows += int64(b.builder.Rows())
	b.rowBytes += b.builder.RowBytes()
	if b.builder.Reset(); len(encoded) > maxScatterBytes {
		w.free(b) // before the frame is copied, or waits for the disk
	}
	if kept := int64(len(encoded)) + frameListBytes; w.store.budget.take(kept) {
		w.held += kept
		w.truncateArena(start)
		b.frames = append(b.frames, bytes.Clone(encoded))
		return nil
	}
	b.frames = append(b.frames, encoded)
	if w.held > 0 || len(w.arena) >= arenaBytes {
		return w.spill()
	}
	return nil
}

// spill writes all frames to the file as one segment, and returns their memory.
func (w *Writer) spill() error {
	chunks, _ := w.segment()
	if len(chunks) == 0 {
		return nil
	}
	w.list(int64(len(chunks)) * extentListBytes)
	w.spilled = true
	start := time.Now()
	if err := w.do(func() error { return w.file.append(chunks) }); err != nil {
		return fmt.Errorf("spill shuffle output: %w", err)
	}
	w.wrote(start)
	w.releaseBudget()
	w.truncateArena(0)
	return nil
}

// truncateArena keeps n bytes of the arena, but not the capacity that a large row has left.
func (w *Writer) truncateArena(n int) {
	if w.arena = w.arena[:n]; cap(w.arena) > 4*arenaBytes {
		w.arena = bytes.Clone(w.arena)
	}
}

// segment turns all frames into extents after the current end of the file. It returns the bytes to append and the new end.
func (w *Writer) segment() (chunks [][]byte, end int64) {
	end = w.file.size
	for _, p := range w.ports {
		for i := range p.blocks {
			b := &p.blocks[i]
			if len(b.frames) == 0 {
				continue
			}
			e := extent.New(end, b.frames, b.frameRows)
			end += e.Length()
			chunks = append(chunks, b.frames...)
			chunks = append(chunks, frame.AppendEnd(nil, int64(len(b.frames)), b.frameRows))
			b.extents = append(b.extents, e)
			b.frames, b.frameRows = nil, 0
		}
	}
	return chunks, end
}

// encodeLargest encodes builders, the largest first, until they hold at most half of their limit.
func (w *Writer) encodeLargest() error {
	type candidate struct {
		port  *Port
		block *block
	}
	var full []candidate
	for _, p := range w.ports {
		for i := range p.blocks {
			switch b := &p.blocks[i]; {
			case b.builder == nil:
			case b.builder.Rows() == 0:
				w.free(b)
			default:
				full = append(full, candidate{p, b})
			}
		}
	}
	slices.SortFunc(full, func(a, b candidate) int { return cmp.Compare(b.block.capacity, a.block.capacity) })
	for _, c := range full {
		if w.buffered <= w.bufferBytes/2 {
			return nil
		}
		if err := w.encode(c.port, c.block); err != nil {
			return err
		}
		w.free(c.block)
	}
	return nil
}

// free releases the memory of b's builder, which is empty.
func (w *Writer) free(b *block) {
	if b.builder != nil {
		b.builder.Free()
		w.buffered -= b.capacity
		b.capacity = 0
	}
}

// wrote counts what has gone to a file in the Store's directory since start.
func (w *Writer) wrote(start time.Time) {
	w.metrics.Spills++
	w.metrics.SpillWaitNanos += time.Since(start).Nanoseconds()
	w.metrics.SpilledBytes = w.file.size
}

// do runs fn, which uses the Writer's memory and file, on an I/O goroutine. It returns after fn has returned, even if the coroutine is
// cancelled or unwound meanwhile.
func (w *Writer) do(fn func() error) error {
	call := coro.Go(w.c, func() (struct{}, error) { return struct{}{}, fn() })
	defer coro.Join(w.c, call) //nolint:errcheck // Await returns its error
	_, err := coro.Await(w.c, call)
	return err
}
