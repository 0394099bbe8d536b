package shuffle

import (
	"cmp"
	"fmt"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/fault"
	"fletch/internal/base/data/extent"
	"fletch/internal/base/data/frame"
	"fletch/internal/base/data/gather"
	"fletch/internal/base/data/zone"
)

// maxStepBytes is the size up to which a record is taken at once, unless the buffers are smaller. A larger record is cut in
// halves, and these again. So between two checks of its size, a buffer grows by no more than this.
const maxStepBytes = 4 << 20

// Port writes rows into the partitions of one exchange.
type Port struct {
	writer   *Writer
	exchange int
	schema   *arrow.Schema
	source   *gather.Source
	buffer   *rowBuffer
	pieces   []gather.Piece // that are being packed
	blocks   []block        // by partition

	// These are nil until a time has a zone: see defineZones.
	defined []zone.Set          // by partition
	defines map[uint32]zone.Set // by the first row of a piece that is being packed
}

// block is what has been written for one partition. Rows go to frames and from there to extents, always in order.
type block struct {
	frames    [][]byte        // encoded and not spilled
	frameRows int64           // in frames
	extents   []extent.Extent // spilled
	rowBytes  int64           // of all encoded rows, as they were before
}

// The memory overhead of lists, including their unused capacity.
const (
	// blockBytes is for one block, with its place in the selection, among the pieces and in the index.
	blockBytes = int64(unsafe.Sizeof(block{}) + 4 + unsafe.Sizeof(gather.Piece{}) + unsafe.Sizeof([]extent.Extent{}))
	// frameListBytes is for one frame in memory.
	frameListBytes = 2 * int64(unsafe.Sizeof([]byte{}))
	// extentListBytes is for one frame in the file, or for an end mark. It includes the extent, which may consist of a single frame.
	extentListBytes = int64(unsafe.Sizeof(extent.Extent{}))
)

// Write scatters the rows of rec, where parts[i] is the partition of row i. It keeps neither.
func (p *Port) Write(rec arrow.Record, parts []uint32) error {
	w := p.writer
	if w.err != nil {
		return w.err
	}
	if int64(len(parts)) != rec.NumRows() {
		return fmt.Errorf("shuffle: %d partitions for %d rows", len(parts), rec.NumRows())
	}
	err := p.checkPartitions(parts)
	if err == nil {
		err = p.add(rec, parts)
	}
	if err != nil {
		w.err = fmt.Errorf("write to exchange %d: %w", p.exchange, err)
		return w.err
	}
	w.metrics.RowsOut += rec.NumRows()
	return nil
}

// Copies says that the caller of Write may use the memory of a batch again.
func (*Port) Copies() bool { return true }

func (p *Port) checkPartitions(parts []uint32) error {
	for i, part := range parts {
		if int(part) >= len(p.blocks) {
			return fmt.Errorf("row %d belongs to partition %d of %d", i, part, len(p.blocks))
		}
	}
	return nil
}

func (p *Port) add(rec arrow.Record, parts []uint32) error {
	if err := p.source.Reset(rec); err != nil {
		return err
	}
	w, size := p.writer, p.source.Bytes()
	switch large := size > min(maxStepBytes, w.bufferBytes); {
	case len(parts) == 0:
		return nil
	case large && len(parts) > 1:
		return p.halves(rec, parts)
	case large:
		return p.addLargeRow(rec, parts, size)
	case len(p.buffer.parts) == 0 && fewRuns(parts, int(size/w.store.config.frameBytes())):
		return p.partition(rec, parts) // they are partitioned already, so waiting for more gains nothing
	}
	if p.buffer.add(p.source, parts, p.flushBytes()); p.buffer.bytes() >= p.flushBytes() {
		if err := p.flush(); err != nil {
			return err
		}
	}
	return w.limitBuffers()
}

// fewRuns reports whether parts consists of at most the given number of runs of equal values.
func fewRuns(parts []uint32, most int) bool {
	runs := 1
	for i := 1; i < len(parts) && runs <= most; i++ {
		if parts[i] != parts[i-1] {
			runs++
		}
	}
	return runs <= most
}

// flushBytes returns the size at which the buffer has enough rows for a frame of each partition, or as many as it may.
func (p *Port) flushBytes() int64 {
	w := p.writer
	return min(w.store.config.flushBytes(len(p.blocks)), w.bufferBytes/2/int64(len(w.ports)))
}

// addLargeRow gives a row that is larger than the buffers a separate frame.
func (p *Port) addLargeRow(rec arrow.Record, parts []uint32, size int64) error {
	if err := p.writer.holdRow(size); err != nil {
		return err
	}
	defer p.writer.share.Give(2 * size)
	if err := p.flush(); err != nil {
		return err
	}
	return p.partition(rec, parts)
}

// halves adds the two halves of rec, one after the other.
func (p *Port) halves(rec arrow.Record, parts []uint32) error {
	middle := len(parts) / 2
	first, second := rec.NewSlice(0, int64(middle)), rec.NewSlice(int64(middle), int64(len(parts)))
	defer first.Release()
	defer second.Release()
	if err := p.add(first, parts[:middle]); err != nil {
		return err
	}
	return p.add(second, parts[middle:])
}

// flush makes frames of the rows in the buffer.
func (p *Port) flush() error {
	defer p.buffer.reset()
	return p.partition(p.buffer.rows.Record(), p.buffer.parts)
}

// partition makes at least one frame for each partition of a record.
func (p *Port) partition(rec arrow.Record, parts []uint32) error {
	if len(parts) == 0 {
		return nil
	}
	selection := &p.buffer.selection
	if err := cmp.Or(p.source.Reset(rec), selection.Group(parts, len(p.blocks))); err != nil {
		return err
	}
	rowBytes := p.source.Bytes()/int64(len(parts)) + 1
	frameRows := int(p.writer.store.config.longFrameBytes()/rowBytes + 1)
	p.pieces = p.pieces[:0]
	for i := range p.blocks {
		for rows := range slices.Chunk(selection.Rows(i), frameRows) {
			p.pieces = append(p.pieces, gather.Piece{Rows: rows})
		}
	}
	for p.source.Measure(p.pieces); slices.ContainsFunc(p.pieces, tooLong); p.source.Measure(p.pieces) {
		p.pieces = halveLong(p.pieces)
	}
	defer clear(p.pieces)
	p.defineZones(rec, parts)
	for rest := p.pieces; len(rest) > 0; {
		n, err := p.pack(rest, parts)
		if err != nil {
			return err
		}
		rest = rest[n:]
	}
	return nil
}

// tooLong reports whether a piece has to be cut, because its rows are far larger than the average.
func tooLong(piece gather.Piece) bool { return piece.RowBytes > maxFrameBytes && len(piece.Rows) > 1 }

// halveLong returns pieces that are not measured.
func halveLong(pieces []gather.Piece) (cut []gather.Piece) {
	for _, piece := range pieces {
		rows := piece.Rows
		if middle := len(rows) / 2; tooLong(piece) {
			cut, rows = append(cut, gather.Piece{Rows: rows[:middle]}), rows[middle:]
		}
		cut = append(cut, gather.Piece{Rows: rows})
	}
	return cut
}

// pack makes frames of as many pieces as the Writer's arena could hold, but of at least one. It returns their number.
func (p *Port) pack(pieces []gather.Piece, parts []uint32) (n int, _ error) {
	w, size := p.writer, 0
	for ; n < len(pieces) && (n == 0 || size+frameLength(&pieces[n]) <= w.arenaRoom()); n++ {
		size += frameLength(&pieces[n])
	}
	if size > frame.MaxBytes {
		return 0, fault.WithClass(fault.User, fmt.Errorf("%w: %d bytes, at most %d", frame.ErrTooLarge, size, frame.MaxBytes))
	}
	pieces = pieces[:n]
	memory := w.allocate(size, n)
	for i := range pieces {
		length := frameLength(&pieces[i])
		pieces[i].To, memory = p.beginPiece(memory[:0:length], &pieces[i]), memory[length:]
	}
	p.source.Pack(pieces)
	compress := w.store.disk.slow()
	for i := range pieces {
		piece := &pieces[i]
		if compress {
			piece.To = compressFrame(piece.To)
		}
		b := &p.blocks[parts[piece.Rows[0]]]
		b.frames = append(b.frames, frame.Finish(piece.To, 0, len(piece.Rows)))
		b.frameRows += int64(len(piece.Rows))
		b.rowBytes += int64(piece.RowBytes)
		piece.To = nil
	}
	w.metrics.BytesOut += int64(size)
	w.metrics.ShuffleBytes += int64(size)
	return n, w.spillIfRefused()
}

// sizes returns the bytes of each partition's rows.
func (p *Port) sizes() []int64 {
	sizes := make([]int64, len(p.blocks))
	for i := range p.blocks {
		sizes[i] = p.blocks[i].rowBytes
	}
	return sizes
}
