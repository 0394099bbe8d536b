package shuffle

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/coro"
	"fletch/fault"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/extent"
	"fletch/internal/base/data/frame"
	"fletch/internal/base/data/gather"
	"fletch/internal/base/plan"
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

	// bufferBytes is for the buffers of the ports, which get three quarters, and for the arena beyond arenaBytes. It stays
	// taken from the share, however little they hold: a table that is being written needs them after it has taken
	// everything else.
	bufferBytes int64
	// listBytes is what the blocks of all ports take in addition to rows and frames. It is taken from the share, too.
	listBytes int64
	reserved  int64  // of the share
	held      int64  // taken from the Store's budget, for the frames in memory
	arena     []byte // the frames that the budget refused, until the next spill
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
	w.bufferBytes = max(w.bufferBytes, w.store.config.bufferBytes(partitions, w.share.Sure()))
	buffer, err := w.store.spare.take(schema, w.bufferRoom())
	if err != nil {
		return nil, fmt.Errorf("shuffle: exchange %d: %w", exchange, err)
	}
	if err := w.hold(int64(partitions) * blockBytes); err != nil {
		return nil, fmt.Errorf("%d partitions: %w", partitions, err)
	}
	p := &Port{
		writer: w, exchange: exchange, schema: schema, source: gather.NewSource(schema), buffer: buffer,
		blocks: make([]block, partitions),
	}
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

// holdRow takes memory for a row that is larger than the buffers. The row is in its batch and in its frame at the same time. The caller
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
		p.blocks, p.buffer, p.source = nil, nil, nil
	}
	bufpool.Put(w.arena)
	w.ports, w.arena = nil, nil
	w.reserve(0)
}

// bufferRoom returns by how many bytes the buffers of the ports may grow.
func (w *Writer) bufferRoom() int64 {
	room := w.bufferBytes - w.bufferBytes/4
	for _, p := range w.ports {
		room -= p.buffer.capacity()
	}
	return room
}

// limitBuffers flushes and frees buffers, the largest first, until they are within their limit.
func (w *Writer) limitBuffers() error {
	for w.bufferRoom() < 0 {
		p := slices.MaxFunc(w.ports, func(a, b *Port) int { return cmp.Compare(a.buffer.capacity(), b.buffer.capacity()) })
		if err := p.flush(); err != nil {
			return err
		}
		p.buffer.free()
		p.source = gather.NewSource(p.schema) // it is a view of the buffer
	}
	return nil
}

// arenaLimit returns the size that only a single frame makes the arena exceed.
func (w *Writer) arenaLimit() int { return int(min(arenaBytes+w.bufferBytes/4, bufpool.MaxBytes)) }

func (w *Writer) arenaRoom() int { return w.arenaLimit() - len(w.arena) }

// allocate returns memory for some frames. They stay there if the budget has room for them. Otherwise the memory is in the
// arena, and they will be spilled.
func (w *Writer) allocate(size, frames int) []byte {
	if kept := int64(size) + int64(frames)*frameListBytes; w.store.budget.take(kept) {
		w.held += kept
		return bufpool.Unzeroed(size)
	}
	start := len(w.arena)
	if need := start + size; need > cap(w.arena) { // the earlier frames stay where they are
		w.arena = bufpool.Get(max(need, min(2*need, w.arenaLimit())))
	}
	w.arena = w.arena[:start+size]
	return w.arena[start:]
}

// spillIfRefused spills if the budget has refused frames, and either that returns memory to it or they are worth a write.
func (w *Writer) spillIfRefused() error {
	if len(w.arena) > 0 && w.held > 0 || len(w.arena) >= arenaBytes {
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
	start := w.c.Clock()
	if err := w.do(func() error { return w.file.append(chunks) }); err != nil {
		return fmt.Errorf("spill shuffle output: %w", err)
	}
	w.wrote(start)
	w.releaseBudget()
	if w.arena = w.arena[:0]; cap(w.arena) > w.arenaLimit() {
		bufpool.Put(w.arena)
		w.arena = nil
	}
	return nil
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

// wrote counts what has gone to a file in the Store's directory since start.
func (w *Writer) wrote(start time.Duration) {
	w.metrics.Spills++
	w.metrics.SpillWaitNanos += (w.c.Clock() - start).Nanoseconds()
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
