package sorting

import (
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/exec/mergesort"
	"fletch/engine/internal/layout"
	"fletch/engine/internal/operator/spill"
)

// sorter sorts the rows of batches. It keeps the batches as they come and sorts only the numbers of their rows: in chunks, each
// small enough for the processor's cache, which are merged when the records are read. That also limits the memory that sorting takes
// in addition to the rows.
type sorter struct {
	task    *exec.Task
	runs    spill.Runs
	held    []heldBatch
	chunks  [][]mergesort.Row // sorted rows of held, those of earlier batches first
	pending []mergesort.Row   // the rows after them, which are not sorted yet
	bytes   int64             // of held
	taken   int64             // from the task's share for pending

	tied    bool // the tails of long keys have been needed
	counted bool // the batches are from the task's allocator, which has taken their bytes, and not from its source

	vector  layout.Values   // where up to exec.VectorRows records are decoded
	some    []mergesort.Row // their rows
	copied  int64           // the most bytes that decoding a record of held copies, by the averages of the batches
	scratch []byte          // a key
	loaded  byte            // see batch.Sizer.Load
}

func newSorter(t *exec.Task, node int, typ *exec.Type, key exec.SortKey) *sorter {
	return &sorter{task: t, runs: spill.NewRuns(t, node, typ, key, nil), vector: typ.Make(exec.VectorRows), some: make([]mergesort.Row, exec.VectorRows)}
}

// chunkRows is how many rows make a chunk. A chunk and the copy that sorting needs are 2 MiB.
const chunkRows = 1 << 16

// collect adds all records of src.
func (s *sorter) collect(src exec.Source) error {
	return s.task.EachBatch(src, func(rec arrow.Record) error {
		s.task.CountRows(int(rec.NumRows()))
		return s.add(rec)
	})
}

// add adds a batch, and owns it afterwards. If memory is short, it spills the earlier batches.
func (s *sorter) add(rec arrow.Record) error {
	s.held = append(s.held, heldBatch{rec: rec, decoder: s.runs.Type.Codec().NewDecoder()})
	b := &s.held[len(s.held)-1]
	if err := b.decoder.Reset(rec); err != nil {
		return s.task.Blame(err, nil)
	}
	if s.readKeys(b); cap(s.scratch) > exec.BatchBytes { // nothing counts it
		s.scratch = nil
	}
	s.copied = max(s.copied, s.runs.Type.CopiedBytes(rec))
	s.takePending()
	n, held := b.bytes(), s.bytes
	s.bytes += b.bytes()
	if s.counted {
		n -= batch.SizeOf(rec)
	}
	granted, err := s.task.Grant(n, held)
	if err == nil && !granted {
		if err = s.spill(len(s.held) - 1); err == nil {
			_, err = s.task.Grant(n, 0)
		}
	}
	if err != nil {
		return err
	}
	s.held[len(s.held)-1].taken = n
	if len(s.pending) >= chunkRows {
		s.cut()
	}
	return nil
}

// longTail is the length from which it pays to leave out tails. Rows whose prefixes differ early need none.
const longTail = 24

// readKeys adds the rows of the last batch to pending.
func (s *sorter) readKeys(b *heldBatch) {
	t, n := s.task, b.decoder.Len()
	at := uint64(len(s.held)-1) << 32
	if typ := s.runs.Type; typ.Small() {
		b.values = layout.Values{First: unsafe.Pointer(unsafe.SliceData(make([]uint64, (uintptr(n)*typ.Size+7)/8))), Stride: typ.Size}
	}
	for from := 0; from < n; from += exec.VectorRows {
		rows := min(exec.VectorRows, n-from)
		b.decoder.Read(s.vector.First, from, rows)
		if size := uintptr(rows) * b.values.Stride; size > 0 {
			copy(unsafe.Slice((*byte)(b.values.At(from)), size), unsafe.Slice((*byte)(s.vector.First), size))
		}
		for i := range rows {
			t.Advance()
			if !s.counted {
				t.SetRow(from + i)
			}
			s.scratch = s.runs.Key(s.scratch[:0], s.vector.At(i))
			s.pending = append(s.pending, mergesort.Row{Prefix: mergesort.Prefix(s.scratch), At: at | uint64(from+i)})
			tail := max(len(s.scratch)-mergesort.PrefixBytes, 0)
			if b.omitted > 0 || from+i == 0 && tail >= longTail && b.values.First != nil && !s.tied {
				b.omitted += tail
			} else {
				b.addTail(from+i, s.scratch)
			}
		}
	}
}

// restoreTails makes the tails that were left out. Later batches are likely to need theirs, too.
func (s *sorter) restoreTails(b *heldBatch) {
	node := s.task.Node()
	for row := range b.decoder.Len() {
		s.scratch = s.runs.Key(s.scratch[:0], b.values.At(row))
		b.addTail(row, s.scratch)
	}
	b.omitted, s.tied = 0, true
	s.task.Enter(node)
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

// cut makes a chunk of the pending rows.
func (s *sorter) cut() {
	if len(s.pending) == 0 {
		return
	}
	chunk := slices.Clone(s.pending)
	by := mergesort.Sorter{Pause: s.task.MaybeYield, Scratch: s.pending, Tail: s.tails()}
	by.Sort(chunk)
	s.chunks = append(s.chunks, chunk)
	s.pending = s.pending[:0]
}

// tails returns the function that finds the tail of a row's key. It is nil if no key is longer than its prefix.
func (s *sorter) tails() func(at uint64) []byte {
	if !slices.ContainsFunc(s.held, func(b heldBatch) bool { return b.ends != nil || b.omitted > 0 }) {
		return nil
	}
	return func(at uint64) []byte {
		b := &s.held[at>>32]
		if b.omitted > 0 {
			s.restoreTails(b)
		}
		return b.tail(uint32(at))
	}
}

// sorted returns all rows in memory in order.
func (s *sorter) sorted() *mergesort.Lists {
	s.cut()
	return mergesort.NewLists(s.chunks, s.tails())
}

// decode decodes the next rows to vector and returns their number; zero after the last row.
func (s *sorter) decode(rows *mergesort.Lists) int { return s.decodeSome(s.readSome(rows)) }

// readSome stores the next rows in s.some, and returns their number.
func (s *sorter) readSome(rows *mergesort.Lists) int {
	return rows.Read(s.some[:exec.CopiedRows(s.copied)])
}

func (s *sorter) decodeSome(n int) int {
	s.task.CountRun(int64(n) * s.copied)
	if typ := s.runs.Type; typ.Small() {
		sum := byte(0)
		for _, row := range s.some[:n] { // in a loop of their own, the cache misses overlap
			sum += *(*byte)(s.held[row.At>>32].values.At(int(uint32(row.At))))
		}
		for i, row := range s.some[:n] {
			typ.Copy(s.vector.At(i), s.held[row.At>>32].values.At(int(uint32(row.At))))
		}
		s.loaded = sum
	} else {
		for i, row := range s.some[:n] {
			s.held[row.At>>32].decoder.Read(s.vector.At(i), int(uint32(row.At)), 1)
		}
	}
	s.loaded += s.runs.Type.Sizer.Load(s.vector.First, s.vector.Stride, uintptr(n))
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
	err := s.runs.Spill(func(add func(rec unsafe.Pointer)) {
		s.emit(func(rec unsafe.Pointer) bool { add(rec); return true })
	})
	if err != nil {
		return err
	}
	s.releaseBatches(s.held[:batches])
	s.held, s.chunks = append(s.held[:0], rest...), nil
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
	s.runs.Type.Clear(s.vector.First, exec.VectorRows) // each record may be of another batch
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
	s.held, s.chunks = nil, nil
	s.dropPending()
}
