package exec

import (
	"fmt"
	"io"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/budget"
)

// ReadSideInput returns all records of a side input, in the order of its partitions and of the attempts that wrote them. The caller must
// not change them. An attempt reads a side input once, however many partitions it works through, and keeps the records in its
// share until it ends. ReadSideInput unwinds the run if the side input cannot be read or does not fit into the share.
func ReadSideInput[T any](t *Task, exchange int, codec *batch.Codec[T]) []T {
	if known, ok := t.sideCache[exchange]; ok {
		return known.([]T)
	}
	row := t.enterMany(t.op) // the current record is not to blame for the side input
	all, err := readAllRecords(t, exchange, codec)
	t.check(t.withOperator(err))
	t.row = row
	t.cacheSide(exchange, all)
	return all
}

// cacheSide caches what an operator has built from a side input for the next runs of the attempt.
func (t *Task) cacheSide(node int, made any) {
	if t.sideCache == nil {
		t.sideCache = map[int]any{}
	}
	t.sideCache[node] = made
}

func readAllRecords[T any](t *Task, exchange int, codec *batch.Codec[T]) (all []T, err error) {
	src, err := t.SideInput(exchange, 0, t.Partitions(exchange))
	if err != nil {
		return nil, err
	}
	defer func() {
		if e := src.Close(); err == nil {
			err = e
		}
	}()
	var records []arrow.Record
	defer func() { releaseAll(records) }()
	rows := 0
	for {
		rec, err := src.Next()
		if err == io.EOF { //nolint:errorlint // see vectors
			break
		}
		if err != nil {
			return nil, err
		}
		records = append(records, rec)
		rows += int(rec.NumRows())
		if err := t.takeForSideInput(batch.SizeOf(rec) + rec.NumRows()*int64(unsafe.Sizeof(*new(T)))); err != nil {
			return nil, err
		}
	}
	all = make([]T, rows)
	rest := all
	d := codec.NewDecoder()
	for _, rec := range records {
		if err := d.Reset(rec); err != nil {
			return nil, err
		}
		some := rest[:d.Len()]
		rest = rest[len(some):]
		d.Read(some, 0)
		if err := takeLists(t, some); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// takeLists takes the bytes of the lists in decoded rows. These are Go values, not views of the batch.
func takeLists[T any](t *Task, rows []T) error {
	listed := batch.Listed[T]()
	if listed == nil {
		return nil
	}
	bytes := int64(0)
	for i := range rows {
		bytes += listed(&rows[i])
	}
	return t.takeForSideInput(bytes)
}

// takeForSideInput takes n bytes until the attempt ends, and waits for them.
func (t *Task) takeForSideInput(n int64) error {
	t.sideBytes += n
	if t.Share.Take(n) {
		return nil
	}
	if most := t.Share.Most(); t.sideBytes > most {
		return t.blame(fmt.Errorf("%w (the rest of the dataset is not counted, so it may need much more)", &budget.TooLargeError{Bytes: t.sideBytes, Share: most}), nil)
	}
	return t.await(n)
}
