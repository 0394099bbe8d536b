package exec

import (
	"io"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/exec/mergesort"
	"fletch/engine/internal/layout"
)

// sorter sorts the rows of batches. It keeps the batches as they come and sorts only the numbers of their rows: in pieces, each
// small enough for the processor's cache, which are merged when the records are read. That also limits the memory that sorting takes
// in addition to the rows.
type sorter struct {
	task    *Task
	runs    runs
	held    []heldBatch
	pieces  [][]mergesort.Row // sorted rows of held, those of earlier batches first
	pending []mergesort.Row   // the rows after them, which are not sorted yet
	bytes   int64             // of held
	taken   int64             // from the task's share for pending

	counted bool // the batches are from the task's allocator, which has taken their bytes, and not from its source

	vector  layout.Values   // where up to vectorRows records are decoded
	some    []mergesort.Row // their rows
	scratch []byte          // a key
	loaded  byte            // see batch.Sizer.Load
}

func newSorter(t *Task, node int, typ *Type, key SortKey) *sorter {
	return &sorter{task: t, runs: newRuns(t, node, typ, key, nil), vector: typ.Make(vectorRows), some: make([]mergesort.Row, vectorRows)}
}

// pieceRows is how many rows make a piece. A piece and the copy that sorting needs are 2 MiB.
const pieceRows = 1 << 16

// collect adds all records of src.
func (s *sorter) collect(src Source) error {
	for {
		rec, err := s.task.next(src)
		if err == io.EOF { //nolint:errorlint // see vectors
			s.task.row = -1
			return nil
		}
		if err != nil {
			return err
		}
		s.task.countRows(int(rec.NumRows()))
		if err := s.add(rec); err != nil {
			return err
		}
	}
}

// add adds a batch, and owns it afterwards. If memory is short, it spills the earlier batches.
func (s *sorter) add(rec arrow.Record) error {
	s.held = append(s.held, heldBatch{rec: rec, decoder: s.runs.rows.NewDecoder()})
	b := &s.held[len(s.held)-1]
	if err := b.decoder.Reset(rec); err != nil {
		return s.task.blame(err, nil)
	}
	s.readKeys(b)
	s.takePending()
	n, held := b.bytes(), s.bytes
	s.bytes += b.bytes()
	if s.counted {
		n -= batch.SizeOf(rec)
	}
	granted, err := s.task.grant(n, held)
	if err == nil && !granted {
		if err = s.spill(len(s.held) - 1); err == nil {
			_, err = s.task.grant(n, 0)
		}
	}
	if err != nil {
		return err
	}
	s.held[len(s.held)-1].taken = n
	if len(s.pending) >= pieceRows {
		s.cut()
	}
	return nil
}

// readKeys adds the rows of the last batch to pending.
func (s *sorter) readKeys(b *heldBatch) {
	t, n := s.task, b.decoder.Len()
	at := uint64(len(s.held)-1) << 32
	for from := 0; from < n; from += vectorRows {
		rows := min(vectorRows, n-from)
		b.decoder.Read(s.vector.First, from, rows)
		for i := range rows {
			t.advance()
			if !s.counted {
				t.row = from + i
			}
			s.scratch = s.runs.key(s.scratch[:0], s.vector.At(i))
			s.pending = append(s.pending, mergesort.Row{Prefix: mergesort.Prefix(s.scratch), At: at | uint64(from+i)})
			b.addTail(s.scratch)
		}
	}
}

// takePending takes the bytes that the list of pending rows has grown by.
func (s *sorter) takePending() {
	n := int64(cap(s.pending)) * mergesort.RowBytes
	s.task.Share.Must(max(n-s.taken, 0))
	s.taken = max(n, s.taken)
}

func (s *sorter) dropPending() {
	s.task.Share.Give(s.taken)
	s.pending, s.taken = nil, 0
}

// cut makes a piece of the pending rows.
func (s *sorter) cut() {
	if len(s.pending) == 0 {
		return
	}
	piece := slices.Clone(s.pending)
	by := mergesort.Sorter{Pause: s.task.maybeYield, Scratch: s.pending, Tail: s.tails()}
	by.Sort(piece)
	s.pieces = append(s.pieces, piece)
	s.pending = s.pending[:0]
}

// tails returns the function that finds the tail of a row's key. It is nil if no key is longer than its prefix.
func (s *sorter) tails() func(at uint64) []byte {
	if !slices.ContainsFunc(s.held, func(b heldBatch) bool { return b.ends != nil }) {
		return nil
	}
	return func(at uint64) []byte { return s.held[at>>32].tail(uint32(at)) }
}

// sorted returns all rows in memory in order.
func (s *sorter) sorted() *mergesort.Lists {
	s.cut()
	return mergesort.NewLists(s.pieces, s.tails())
}

// decode decodes the next rows to vector and returns their number; zero after the last row.
func (s *sorter) decode(rows *mergesort.Lists) int {
	n := rows.Read(s.some)
	for i, row := range s.some[:n] {
		s.held[row.At>>32].decoder.Read(s.vector.At(i), int(uint32(row.At)), 1)
	}
	s.loaded = s.runs.typ.size.Load(s.vector.First, s.vector.Stride, uintptr(n))
	return n
}

// spillAll writes all records in memory as a run.
func (s *sorter) spillAll() error { return s.spill(len(s.held)) }

// spill writes the given number of batches, all of them or all but the last one, as a run and releases them.
func (s *sorter) spill(batches int) error {
	if batches == 0 {
		return nil
	}
	rest := slices.Clone(s.held[batches:])
	last := len(s.pending)
	for i := range rest {
		last -= rest[i].decoder.Len()
	}
	kept := slices.Clone(s.pending[last:])
	s.pending = s.pending[:last]
	err := s.runs.spill(func(add func(rec unsafe.Pointer)) {
		s.emit(func(rec unsafe.Pointer) bool { add(rec); return true })
	})
	if err != nil {
		return err
	}
	s.releaseBatches(s.held[:batches])
	s.held, s.pieces = append(s.held[:0], rest...), nil
	s.pending = s.pending[:0]
	for _, row := range kept {
		s.pending = append(s.pending, mergesort.Row{Prefix: row.Prefix, At: uint64(uint32(row.At))})
	}
	if len(kept) == 0 {
		s.dropPending()
	}
	return nil
}

func (s *sorter) releaseBatches(batches []heldBatch) {
	var n int64
	for i := range batches {
		n += batches[i].taken
		s.bytes -= batches[i].bytes()
		batches[i].rec.Release()
		batches[i] = heldBatch{}
	}
	s.task.Share.Give(n)
}

func (s *sorter) release() {
	s.releaseBatches(s.held)
	s.held, s.pieces = nil, nil
	s.dropPending()
}

// heldBatch is a batch of a sorter, with the tails of its rows' keys: what follows their prefixes.
type heldBatch struct {
	rec     arrow.Record
	decoder *batch.RowDecoder
	taken   int64 // from the task's share
	rows    int   // whose tails have been added
	// tails has the tails of all rows one after another, and ends where each of them ends. Both are empty if no key is longer
	// than its prefix. Shorter keys still compare correctly by their padded prefixes, as no key is a prefix of another one.
	tails []byte
	ends  []uint32
}

// addTail adds the tail of the next row's key.
func (b *heldBatch) addTail(key []byte) {
	b.rows++
	if len(key) <= mergesort.PrefixBytes && b.ends == nil {
		return
	}
	tail := key[min(mergesort.PrefixBytes, len(key)):]
	if b.ends == nil {
		n := b.decoder.Len()
		b.ends, b.tails = make([]uint32, b.rows-1, n), make([]byte, 0, min(n*len(tail), int(batch.SizeOf(b.rec))))
	}
	b.tails = append(b.tails, tail...)
	b.ends = append(b.ends, uint32(len(b.tails)))
}

// tail returns the tail of a row's key.
func (b *heldBatch) tail(row uint32) []byte {
	if b.ends == nil {
		return nil
	}
	start := uint32(0)
	if row > 0 {
		start = b.ends[row-1]
	}
	return b.tails[start:b.ends[row]]
}

// bytes returns the memory of the batch and of sorting it, without its rows in pending.
func (b *heldBatch) bytes() int64 {
	return batch.SizeOf(b.rec) + int64(b.rows*mergesort.RowBytes+cap(b.tails)+4*cap(b.ends))
}
