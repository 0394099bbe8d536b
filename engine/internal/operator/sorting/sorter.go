package sorting

import (
	"cmp"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/spill"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/mergesort"
)

// sorter sorts the rows of batches. It keeps the batches as they come and sorts only the numbers of their rows: in chunks, each
// small enough for the processor's cache, which are merged when the records are read. That also limits the memory that sorting takes
// in addition to the rows.
type sorter struct {
	task    *exec.Task
	runs    spill.Runs
	records *held.Records
	chunks  [][]mergesort.Row                 // sorted rows of the records, those of earlier batches first
	pending []mergesort.Row                   // the rows after them, which are not sorted yet
	bytes   int64                             // of the records and their rows in chunks
	counted bool                              // the batches are from the task's allocator, which has taken their bytes, and not from its source
	observe func(first unsafe.Pointer, n int) // sees each vector that is added; may be nil

	takenForRecords, takenForPending int64 // from the task's share

	decoder *batch.RowDecoder
	vector  layout.Values                  // room for exec.VectorRows records
	some    [exec.VectorRows]mergesort.Row // the rows that are being fetched
}

func newSorter(t *exec.Task, node int, typ *exec.Type, order held.Order) *sorter {
	return &sorter{
		task: t, runs: spill.NewRuns(t, node, typ, order.Key, nil), records: held.New(t, typ, order),
		decoder: typ.Codec().NewDecoder(), vector: typ.Make(exec.VectorRows),
	}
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
	defer rec.Release()
	if err := cmp.Or(s.records.Add(rec), s.decoder.Reset(rec)); err != nil {
		return s.task.Blame(err, nil)
	}
	s.readKeys()
	s.takePending()
	bytes := s.records.LastBytes() + rec.NumRows()*mergesort.RowBytes
	n := bytes
	if s.counted && s.records.RetainsLast() {
		n -= batch.SizeOf(rec)
	}
	granted, err := s.task.Grant(n, s.bytes)
	if err == nil && !granted {
		if err = s.spill(s.records.Batches()-1, s.decoder.Len()); err == nil {
			_, err = s.task.Grant(n, 0)
		}
	}
	if err != nil {
		return err
	}
	s.bytes += bytes
	s.takenForRecords += n
	if len(s.pending) >= chunkRows {
		s.cut()
	}
	return nil
}

// readKeys decodes the last batch, and adds its rows to pending.
func (s *sorter) readKeys() {
	var prefixes [exec.VectorRows]uint64
	n, last := s.decoder.Len(), s.records.Batches()-1
	for from := 0; from < n; from += exec.VectorRows {
		rows := min(exec.VectorRows, n-from)
		s.decoder.Read(s.vector.First, from, rows)
		if s.observe != nil {
			s.observe(s.vector.First, rows)
		}
		s.records.Keep(s.vector.First, from, rows)
		for i, prefix := range s.records.AddKeys(prefixes[:0], s.vector, rows, !s.counted) {
			s.pending = append(s.pending, mergesort.Row{Prefix: prefix, At: held.At(last, from+i)})
		}
	}
}

// takePending takes the bytes that the list of pending rows has grown by.
func (s *sorter) takePending() {
	n := int64(cap(s.pending)) * mergesort.RowBytes
	s.task.Share.Must(max(n-s.takenForPending, 0))
	s.takenForPending = max(n, s.takenForPending)
}

func (s *sorter) dropPending() {
	s.task.Share.Give(s.takenForPending)
	s.pending, s.takenForPending = nil, 0
}

// cut makes a chunk of the pending rows.
func (s *sorter) cut() {
	if len(s.pending) == 0 {
		return
	}
	chunk := slices.Clone(s.pending)
	by := mergesort.Sorter{Pause: s.task.MaybeYield, Scratch: s.pending, Tail: s.records.Tails()}
	by.Sort(chunk)
	s.chunks = append(s.chunks, chunk)
	s.pending = s.pending[:0]
}

// sorted returns all rows in memory in order.
func (s *sorter) sorted() *mergesort.Lists {
	s.cut()
	return mergesort.NewLists(s.chunks, s.records.Tails())
}

// fetch returns the next records; none after the last row.
func (s *sorter) fetch(rows *mergesort.Lists) []unsafe.Pointer {
	n := rows.Read(s.some[:s.records.FetchLimit()])
	return s.records.Fetch(s.some[:n])
}

// spillAll writes all records in memory as a run.
func (s *sorter) spillAll() error { return s.spill(s.records.Batches(), 0) }

// spill writes batches as a run and releases them: all of them, or all but the one that is being added, which has
// keptRows.
func (s *sorter) spill(batches, keptRows int) error {
	if batches == 0 {
		return nil
	}
	last := len(s.pending) - keptRows
	kept := slices.Clone(s.pending[last:])
	s.pending = s.pending[:last]
	err := s.runs.Spill(func(add func(rec unsafe.Pointer)) {
		s.emit(func(rec unsafe.Pointer) bool { add(rec); return true })
	})
	if err != nil {
		return err
	}
	s.releaseBatches(batches)
	for i, row := range kept {
		s.pending = append(s.pending, mergesort.Row{Prefix: row.Prefix, At: held.At(0, i)})
	}
	if keptRows == 0 {
		s.dropPending()
	}
	return nil
}

// releaseBatches releases the batches whose memory has been taken, which are the first n.
func (s *sorter) releaseBatches(n int) {
	s.runs.Type.Clear(s.vector.First, exec.VectorRows) // each record may be of another batch
	s.records.Release(n)
	s.task.Share.Give(s.takenForRecords)
	s.chunks, s.bytes, s.takenForRecords = nil, 0, 0
}

func (s *sorter) release() {
	s.releaseBatches(s.records.Batches())
	s.dropPending()
}
