package exec

import (
	"fmt"
	"io"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/budget"
)

// ReadSideInput returns all records of a side input, in the order of its partitions and of the attempts that wrote them. The caller must
// not change them. An attempt reads a side input once, however many partitions it works through, and keeps the records in its
// share until it ends. ReadSideInput unwinds the run if the side input cannot be read or does not fit into the pool.
func ReadSideInput(t *Task, exchange int, typ *Type) Records {
	return CachedSide(t, exchange, exchange, func() Records {
		row := t.EnterMany(t.op) // the current record is not to blame for the side input
		all, err := ReadWhole(t, exchange, typ, t.TakeForSideInput)
		t.AbortOn(t.WithOperator(err))
		t.row = row
		return all
	})
}

// Records are any number of adjacent records.
type Records struct {
	First unsafe.Pointer
	Len   int
}

// ReadSingle is ReadSideInput for a side input that must have exactly one record.
func ReadSingle(t *Task, exchange int, typ *Type) Records {
	all := ReadSideInput(t, exchange, typ)
	if all.Len != 1 {
		t.EnterMany(t.op)
		t.AbortOn(t.Blame(fmt.Errorf("the second dataset has %d records, but must have exactly one: "+
			"make it with Summarize without keys, or use Broadcast for any number of records", all.Len), nil))
	}
	return all
}

// CachedSide returns what a node builds from a side input. An attempt calls build once, and keeps the result for its next runs.
func CachedSide[T any](t *Task, node, exchange int, build func() T) T {
	use := sideUse{node, exchange}
	if known, ok := t.sideCache[use]; ok {
		return known.(T)
	}
	made := build()
	if t.sideCache == nil {
		t.sideCache = map[sideUse]any{}
	}
	t.sideCache[use] = made
	return made
}

// sideUse is a node with one of the side inputs that it reads.
type sideUse struct{ node, exchange int }

// ReadWhole decodes all records of a side input. It calls take with the memory that they need, as they arrive.
func ReadWhole(t *Task, exchange int, typ *Type, take func(bytes int64) error) (all Records, err error) {
	src, err := t.SideInput(exchange, 0, t.Partitions(exchange))
	if err != nil {
		return all, err
	}
	defer func() {
		if e := src.Close(); err == nil {
			err = e
		}
	}()
	var records []arrow.Record
	defer func() { ReleaseAll(records) }()
	rows := 0
	for {
		rec, err := src.Next()
		if err == io.EOF { //nolint:errorlint // see Vectors
			break
		}
		if err != nil {
			return all, err
		}
		records = append(records, rec)
		rows += int(rec.NumRows())
		if err := take(batch.SizeOf(rec) + rec.NumRows()*int64(typ.Size)); err != nil {
			return all, err
		}
	}
	recs, d, listed := typ.Make(rows), typ.codec.NewDecoder(), batch.RowListed(typ.Type)
	all.First = recs.First
	for _, rec := range records {
		if err := d.Reset(rec); err != nil {
			return all, err
		}
		if d.Len() == 0 {
			continue
		}
		d.Read(recs.At(all.Len), 0, d.Len())
		bytes := int64(0) // of lists, which are Go values and not views of the batch
		for i := 0; i < d.Len() && listed != nil; i++ {
			bytes += listed(recs.At(all.Len + i))
		}
		all.Len += d.Len()
		if err := take(bytes); err != nil {
			return all, err
		}
	}
	return all, nil
}

// TakeForSideInput takes n bytes until the attempt ends, and waits for them.
func (t *Task) TakeForSideInput(n int64) error {
	t.sideBytes += n
	if t.Share.Take(n) {
		return nil
	}
	if most := t.Share.Most(); t.sideBytes > most {
		return t.Blame(fmt.Errorf("%w (the rest of the dataset is not counted, so it may need much more)", &budget.TooLargeError{Bytes: t.sideBytes, Share: most}), nil)
	}
	return t.awaitGrowth(n, t.sideBytes)
}

// SideBytes returns how much TakeForSideInput has taken.
func (t *Task) SideBytes() int64 { return t.sideBytes }

// Aside begins work of a node on a side input, for which the current record is not to blame. The function that it returns ends it.
func (t *Task) Aside(node int) (end func()) {
	op, uncount := t.op, t.UncountRows()
	row := t.row
	t.dropViews() // now, because a fold may wait for memory, and other attempts may soon wait for this one's table
	t.EnterMany(node)
	source := t.SwapSource(nil) // a row of a side input is not one of the file that the task reads
	return func() {
		uncount()
		if t.aborted == nil {
			t.op, t.row, t.source = op, row, source
		}
	}
}
