package exec

import (
	"reflect"
	"strings"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// Views counts the bytes of which a task's records may be views: see "Views" in the package's comment. Both counts only grow.
type Views struct {
	Read int64 // of decoded batches
	// made is that of the results of operators, and of spilled runs. Most results are views of what the operator before has passed on, so
	// of several operators only the one with the most bytes counts.
	made int64
}

// Since returns how much the records that came after an earlier count may keep in memory.
func (v Views) Since(earlier Views) int64 { return max(v.Read-earlier.Read, v.made-earlier.made) }

// Views returns the task's current counts.
func (t *Task) Views() Views { return t.views }

// dictionary is that of a column in the last batch that had one.
type dictionary struct {
	data arrow.ArrayData
	rows int // that have referred to it
}

// DictionaryOf returns the bytes of the source's dictionary of which a string is a view. It returns none unless the entries are likely to repeat.
func (t *Task) DictionaryOf(s string) string {
	for _, d := range t.dictionaries {
		if d.data == nil || 2*d.rows <= d.data.Len() {
			continue
		}
		if buffers := d.data.Buffers(); len(buffers) == 3 && buffers[2] != nil { // it has none after its release
			first, size := unsafe.SliceData(buffers[2].Bytes()), buffers[2].Len()
			if uintptr(unsafe.Pointer(unsafe.StringData(s)))-uintptr(unsafe.Pointer(first)) < uintptr(size) {
				return unsafe.String(first, size)
			}
		}
	}
	return ""
}

// countDecoded counts the bytes of a batch. A dictionary counts with the first batch that has it.
func (t *Task) countDecoded(rec arrow.Record) {
	t.views.Read += batch.SizeOf(rec)
	for i, column := range rec.Columns() {
		coded, ok := column.(*array.Dictionary)
		if !ok {
			continue
		}
		t.dictionaries = append(t.dictionaries, make([]dictionary, max(i+1-len(t.dictionaries), 0))...)
		d := &t.dictionaries[i]
		if d.data != coded.Data().Dictionary() {
			*d = dictionary{data: coded.Data().Dictionary()}
			t.views.Read += batch.SizeOfArray(d.data)
		}
		d.rows += coded.Len() - coded.NullN()
	}
}

// countMade counts the bytes of a vector that an operator is about to pass on. Level is that operator's count. If countMade returns true, the
// caller calls dropViews after the vector.
func (t *Task) countMade(level *int64, bytes int) (due bool) {
	*level = max(*level, t.dropped) + int64(bytes)
	t.views.made = max(t.views.made, *level)
	if !t.DropIsDue() {
		return false
	}
	t.dropped = t.views.made
	return true
}

// DropIsDue reports whether so many bytes were made that an operator should pass on the records that it has collected.
func (t *Task) DropIsDue() bool { return t.views.made-t.dropped >= BatchBytes }

// CountRun counts a batch of a spilled run, or copies of the values of held batches. A function of the job may be ranging over them, so
// nothing can be passed on from here. Instead its next result ends the vector.
func (t *Task) CountRun(bytes int64) {
	if t.views.made += bytes; t.DropIsDue() {
		for _, f := range t.feeds {
			f.bytes = max(f.bytes, VectorBytes)
		}
	}
}

// onDropViews registers the function that makes an operator copy or fold the records that wait for a full vector. It must not call another
// operator, nor change where batches end: the times of its calls depend on the memory.
func (t *Task) onDropViews(node int, drop func()) { t.holders = append(t.holders, holder{node, drop}) }

// holder is an operator whose records wait for a full vector.
type holder struct {
	node int
	drop func()
}

// dropViews calls these functions. The caller restores the current operator and row.
func (t *Task) dropViews() {
	labelled := t.labelledNode
	for _, h := range t.holders {
		t.EnterMany(h.node)
		t.label(h.node)
		h.drop()
		t.label(labelled)
	}
}

// Detach replaces n adjacent records, which have been decoded from batches, by copies that are not views of these.
func (r *Type) Detach(first unsafe.Pointer, n int) error {
	if r.plain {
		for i := range n {
			for _, offset := range r.texts {
				text := (*string)(unsafe.Add(r.Values(first).At(i), offset))
				*text = strings.Clone(*text)
			}
		}
		return nil
	}
	b, d := r.codec.NewBuilder(memory.DefaultAllocator), r.codec.NewDecoder()
	if err := b.Append(first, n); err != nil {
		return err
	}
	rec := b.Record()
	defer rec.Release()
	if err := d.Reset(rec); err != nil {
		return err
	}
	return batch.Catch(func() { d.Read(first, 0, n) })
}

// extent is a string or a slice in a record.
type extent struct {
	offset       uintptr
	elementBytes int
}

// extentsOf follows no pointers, as measuring a record must cost much less than making it.
func extentsOf(t reflect.Type) (all []extent) {
	for _, f := range layout.Leaves(t, nil) {
		switch f.Type.Kind() {
		case reflect.String:
			all = append(all, extent{f.Offset, 1})
		case reflect.Slice:
			all = append(all, extent{f.Offset, int(f.Type.Elem().Size())})
		}
	}
	return all
}

// extentBytes returns the size of a record's extents. A slice has its length where a string has it.
func extentBytes(rec unsafe.Pointer, extents []extent) (bytes int) {
	for _, e := range extents {
		bytes += e.elementBytes * len(*(*string)(unsafe.Add(rec, e.offset)))
	}
	return bytes
}

// CopiedBytes returns about how much memory decoding one record of a batch takes. Strings take none, but slices, maps and the targets of
// pointers are copies.
func (r *Type) CopiedBytes(rec arrow.Record) int64 {
	if !r.copies {
		return 0
	}
	return batch.SizeOf(rec) / max(rec.NumRows(), 1)
}

// CopiedRows returns how many records with so many copied bytes are decoded at a time from the batches that an operator holds.
func CopiedRows(rowBytes int64) int { return int(min(max(BatchBytes/max(rowBytes, 1), 1), VectorRows)) }

// BatchOverhead is the memory of a batch in addition to its buffers.
const BatchOverhead = 512
