package exec

import (
	"io"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
)

// joinGroup keeps the records of one key for a merge join, which reads them several times. A few records stay Go values. More of
// them become batches, and if the share refuses these, a spilled run.
type joinGroup struct {
	task    *Task
	typ     *recordType
	small   bool           // it never spills, as its owner clears it before it is large
	out     *encoder       // has all records as rows while batches and writer are nil
	batches []arrow.Record // in memory
	bytes   int64          // of batches
	writer  SpillWriter    // nil while there is enough memory
	run     Run            // what writer has written, after end
	decoder *batch.RowDecoder
	vector  strided
}

func newJoinGroup(t *Task, node int, typ *recordType) *joinGroup {
	g := &joinGroup{task: t, typ: typ, decoder: typ.codec.NewDecoder()}
	g.out = newInnerEncoder(t, node, typ, spillBytes, g.keep)
	return g
}

// add adds a record. It unwinds the run if that fails.
func (g *joinGroup) add(rec unsafe.Pointer) { g.out.add(rec) }

// keep keeps a batch of records.
func (g *joinGroup) keep(rec arrow.Record) error {
	if g.writer != nil {
		return g.writer.Write(rec)
	}
	fits, err := g.fits()
	if err != nil {
		return err
	}
	if fits {
		rec.Retain()
		g.batches = append(g.batches, rec)
		g.bytes += batch.SizeOf(rec)
		return nil
	}
	w, err := g.task.Spill.Create(g.typ.codec.Schema())
	if err != nil {
		return err
	}
	g.writer = w
	for _, held := range g.batches {
		if err := w.Write(held); err != nil {
			return err
		}
	}
	g.releaseBatches()
	return w.Write(rec)
}

// fits reports whether another batch may stay in memory. The task's allocator has already taken its bytes from the share.
func (g *joinGroup) fits() (bool, error) {
	if g.small {
		return true, nil
	}
	return g.task.grant(0, g.bytes)
}

// end follows the last record.
func (g *joinGroup) end() (err error) {
	if g.few() {
		return nil
	}
	if err := g.out.finish(); err != nil {
		return err
	}
	if g.writer != nil {
		g.run, err = g.writer.Close()
	}
	return err
}

// spilled tells, after end, whether the records are on disk.
func (g *joinGroup) spilled() bool { return g.run != nil }

// few reports whether all records are rows of out.
func (g *joinGroup) few() bool {
	return g.out.builder.Len() == 0 && len(g.batches) == 0 && g.writer == nil
}

// empty reports whether there are no records.
func (g *joinGroup) empty() bool { return g.few() && g.out.n == 0 }

// each calls f with each record until f returns false. The record is valid during the call.
func (g *joinGroup) each(f func(rec unsafe.Pointer) bool) error {
	for i := range g.out.n { // after end, these are all records or none
		if !f(g.out.recs.at(i)) {
			return nil
		}
	}
	for _, rec := range g.batches {
		if wanted, err := g.decode(rec, f); err != nil || !wanted {
			return err
		}
	}
	if g.run == nil {
		return nil
	}
	return g.eachSpilled(f)
}

func (g *joinGroup) eachSpilled(f func(rec unsafe.Pointer) bool) (err error) {
	g.task.Share.Must(g.run.ReadBytes())
	defer g.task.Share.Give(g.run.ReadBytes())
	src, err := openRun(g.run)
	if err != nil {
		return err
	}
	defer src.Close()
	for {
		rec, err := src.Next()
		if err == io.EOF { //nolint:errorlint // see runSource
			return nil
		}
		if err != nil {
			return err
		}
		wanted, err := g.decode(rec, f)
		rec.Release()
		if err != nil || !wanted {
			return err
		}
	}
}

// decode calls f with each row of a batch.
func (g *joinGroup) decode(rec arrow.Record, f func(rec unsafe.Pointer) bool) (wanted bool, err error) {
	if err := g.decoder.Reset(rec); err != nil {
		return false, err
	}
	if g.vector.first == nil {
		g.vector = g.typ.make(vectorRows)
	}
	for from := 0; from < g.decoder.Len(); from += vectorRows {
		n := min(vectorRows, g.decoder.Len()-from)
		g.decoder.Read(g.vector.first, from, n)
		for i := range n {
			if !f(g.vector.at(i)) {
				return false, nil
			}
		}
	}
	return true, nil
}

func (g *joinGroup) releaseBatches() {
	releaseAll(g.batches)
	g.batches = g.batches[:0]
	g.bytes = 0
}

// clear removes all records.
func (g *joinGroup) clear() {
	g.releaseBatches()
	g.out.n, g.out.bytes = 0, 0
	g.out.builder.Release()
	if g.run != nil {
		g.run.Drop()
	}
	g.writer, g.run = nil, nil
}
