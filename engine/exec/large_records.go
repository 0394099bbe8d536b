package exec

import (
	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/budget"
)

// recordCopies is how many times a task may have a record in memory: as it was read, in a batch, as a function's result, in another batch,
// and twice while it is written. Most of these copies are not counted, or can't be refused. So the task borrows before it makes them.
const recordCopies = 6

// admitRecord waits until the task has room to pass on a record of the given size. It repays what earlier records have needed, except
// for the source's current batch.
func (t *Task) admitRecord(bytes int64) error {
	t.Share.Repay(recordCopies * max(bytes, t.sourceRecord))
	if bytes == 0 {
		return nil
	}
	uncounted := max(bytes-t.sourceBytes.Load(), 0) // the pool must know what a waiting task holds
	t.Share.Must(uncounted)
	defer t.Share.Give(uncounted)
	defer budget.CollectBefore(recordCopies * bytes)
	return t.Share.Borrow(t.Coroutine, recordCopies*bytes)
}

// admitBatch is admitRecord for the next batch of a source.
func (t *Task) admitBatch(rec arrow.Record) error {
	t.sourceRecord = t.largeRecord(rec)
	return t.admitRecord(t.sourceRecord)
}

// largeRecord estimates the size of a batch's largest record. It returns zero if the copies of that would take little of the task's share.
func (t *Task) largeRecord(rec arrow.Record) (bytes int64) {
	small := max(t.Share.Sure()/recordCopies/4, 4*BatchBytes)
	for _, c := range rec.Columns() {
		bytes += largestValue(c.Data(), small)
	}
	return bytes
}

// largestValue estimates the size of a column's largest value. It ignores values of up to small bytes, and so rarely looks at single rows.
func largestValue(column arrow.ArrayData, small int64) (bytes int64) {
	if column.Len() == 0 {
		return 0
	}
	for _, child := range column.Children() {
		bytes += largestValue(child, small)
	}
	elementBytes := int64(1)
	switch column.DataType().ID() {
	case arrow.DICTIONARY:
		return largestValue(column.Dictionary(), small)
	case arrow.LIST:
		elements := column.Children()[0]
		elementBytes += batch.SizeOfArray(elements) / int64(elements.Len()+1)
	case arrow.STRING, arrow.BINARY:
	default:
		return bytes
	}
	offsets := arrow.Int32Traits.CastFromBytes(column.Buffers()[1].Bytes())[column.Offset():][:column.Len()+1]
	return max(bytes, elementBytes*largestGap(offsets, small/elementBytes))
}

// largestGap returns the largest difference of neighbouring offsets if it exceeds small, and otherwise zero.
func largestGap(offsets []int32, small int64) int64 {
	switch all, middle := int64(offsets[len(offsets)-1]-offsets[0]), len(offsets)/2; {
	case all <= small:
		return 0
	case len(offsets) == 2:
		return all
	default:
		return max(largestGap(offsets[:middle+1], small), largestGap(offsets[middle:], small))
	}
}
