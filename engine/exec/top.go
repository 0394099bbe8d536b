package exec

import (
	"bytes"
	"cmp"
	"container/heap"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
)

// WriteTop returns the stream that writes the first n of its records, in their order, to the only partition.
func WriteTop[T any](t *Task, node int, port Port, codec *batch.Codec[T], n int, key OrderKey[T]) Stream {
	top := newTopHeap(t, node, codec, n, key)
	e := newEncoder(t, node, port, typeOf(codec))
	return Stream{Consume: func(rec T) bool { top.add(rec); return n > 0 }, Finish: func() error {
		err := top.feed(func(rec *T) bool {
			e.parts = append(e.parts, 0)
			put(e, *rec)
			return true
		})
		if err != nil {
			return err
		}
		return e.finish()
	}}
}

// PullTop feeds the first n records of src to out in their order.
func PullTop[T any](t *Task, node int, src Source, codec *batch.Codec[T], n int, key OrderKey[T], out func(T) bool) error {
	top := newTopHeap(t, node, codec, n, key)
	if err := Pull(t, src, codec, Stream{Consume: func(rec T) bool { top.add(rec); return n > 0 }}); err != nil {
		return err
	}
	t.row = -1
	return top.feed(func(rec *T) bool {
		t.advance()
		return out(*rec)
	})
}

// topHeap keeps the first n records in a heap with the last of them at its root. Of equal records, the earlier one comes first.
//
// It copies the records that it keeps, as a string is a view of the whole batch that it came in. It does so for a few records at a
// time. If the task's share has no room for them, it sorts all further records, with spilled runs, and takes the first n of these.
type topHeap[T any] struct {
	task  *Task
	node  int
	codec *batch.Codec[T]
	n     int
	key   OrderKey[T]

	items   []topItem[T]
	heap    []int32 // numbers of items, with the last one in the order at the root
	seen    int64
	rec     T      // the current record: here it has an address without an allocation
	scratch []byte // its key

	fresh    []int32 // items that have not been copied
	copies   []arrow.Record
	copied   int64 // bytes of copies
	needed   int64 // bytes of copies after all items were last copied
	keyBytes int64
	taken    int64 // from the share, without the copies: the task's allocator has taken their bytes
	builder  *batch.Builder[T]

	sorted *sorter  // nil while there is enough memory
	out    *encoder // to sorted
}

type topItem[T any] struct {
	rec   T
	key   []byte
	seq   int64
	fresh bool // it is in topHeap.fresh
}

const (
	// topFresh is how many records wait to be copied. Each of them may keep a whole batch in memory.
	topFresh = 64
	// topSlack is how many bytes the copies may have beyond twice what is needed of them.
	topSlack = 1 << 20
)

func newTopHeap[T any](t *Task, node int, codec *batch.Codec[T], n int, key OrderKey[T]) *topHeap[T] {
	h := &topHeap[T]{task: t, node: node, codec: codec, n: n, key: key, builder: codec.NewBuilder(t.Memory)}
	t.atEnd = append(t.atEnd, h.release)
	return h
}

func (h *topHeap[T]) add(rec T) {
	h.rec = rec
	h.scratch = h.key(h.scratch[:0], &h.rec) // also if the sorter computes it again: a key that fails must do so at its record
	if h.sorted != nil {
		put(h.out, rec)
		return
	}
	h.seen++
	switch {
	case len(h.items) < h.n:
		h.items = append(h.items, topItem[T]{})
		h.set(int32(len(h.items) - 1))
		heap.Push(h, int32(len(h.items)-1))
	case h.n > 0 && bytes.Compare(h.scratch, h.items[h.heap[0]].key) < 0:
		h.set(h.heap[0])
		heap.Fix(h, 0)
	}
	if len(h.fresh) >= topFresh {
		h.task.check(h.copyFresh())
	}
}

// set replaces item i by the current record.
func (h *topHeap[T]) set(i int32) {
	item := &h.items[i]
	h.keyBytes += int64(len(h.scratch) - len(item.key))
	item.rec, item.key, item.seq = h.rec, append(item.key[:0], h.scratch...), h.seen
	if !item.fresh {
		item.fresh = true
		h.fresh = append(h.fresh, i)
	}
}

// copyFresh copies the fresh items. If the copies hold too many records that have been replaced, it copies all items.
func (h *topHeap[T]) copyFresh() error {
	if err := h.copy(h.fresh); err != nil {
		return err
	}
	h.fresh = h.fresh[:0]
	if h.copied > 2*h.needed+topSlack {
		stale := h.copies
		h.copies, h.copied = nil, 0
		if err := h.copy(h.heap); err != nil {
			return err
		}
		h.needed = h.copied
		releaseAll(stale)
	}
	return h.take()
}

// take takes the memory of keys and items. If the share refuses, it begins to sort.
func (h *topHeap[T]) take() error {
	want := h.keyBytes + int64(len(h.items))*int64(unsafe.Sizeof(h.items[0])+4)
	granted, err := h.task.grant(max(want-h.taken, 0), h.copied+h.taken)
	if err != nil {
		return err
	}
	if !granted {
		return h.overflow()
	}
	h.task.Share.Give(max(h.taken-want, 0))
	h.taken = want
	return nil
}

// copy moves items to new batches that hold nothing else.
func (h *topHeap[T]) copy(items []int32) error {
	rows := make([]T, min(len(items), topFresh)) // always few, as a builder's buffers are as large as the last time
	d := h.codec.NewDecoder()
	for len(items) > 0 {
		some := items[:min(len(items), len(rows))]
		items = items[len(some):]
		for i, at := range some {
			rows[i] = h.items[at].rec
		}
		if err := h.builder.Append(rows[:len(some)]); err != nil {
			return h.task.blame(err, nil)
		}
		rec := h.builder.Record()
		h.copies = append(h.copies, rec)
		h.copied += batch.SizeOf(rec)
		if err := d.Reset(rec); err != nil {
			return err
		}
		d.Read(rows[:len(some)], 0)
		for i, at := range some {
			h.items[at].rec, h.items[at].fresh = rows[i], false
		}
	}
	return nil
}

// overflow begins to sort all records. The items become the first run, so that they come before equal records that follow.
func (h *topHeap[T]) overflow() error {
	h.sorted = newSorter(h.task, h.node, typeOf(h.codec), h.key.byAddress())
	h.sorted.counted = true
	h.out = newInnerEncoder(h.task, h.node, typeOf(h.codec), batchBytes, func(rec arrow.Record) error {
		rec.Retain()
		return h.sorted.add(rec)
	})
	h.sortItems()
	err := h.sorted.runs.spill(func(add func(rec unsafe.Pointer)) {
		for i := range h.items {
			add(unsafe.Pointer(&h.items[i].rec))
		}
	})
	h.releaseItems()
	return err
}

// sortItems sorts the items by their order. They no longer form a heap afterwards.
func (h *topHeap[T]) sortItems() {
	slices.SortFunc(h.items, func(a, b topItem[T]) int {
		return cmp.Or(bytes.Compare(a.key, b.key), cmp.Compare(a.seq, b.seq))
	})
}

// feed calls f with each of the first n records in their order, until f returns false.
func (h *topHeap[T]) feed(f func(rec *T) bool) error {
	if h.sorted == nil {
		h.sortItems()
		for i := range h.items {
			if !f(&h.items[i].rec) {
				break
			}
		}
		return nil
	}
	if err := h.out.finish(); err != nil {
		return err
	}
	left := h.n
	return h.sorted.feed(func(rec unsafe.Pointer) bool {
		left--
		return f((*T)(rec)) && left > 0
	})
}

func (h *topHeap[T]) releaseItems() {
	releaseAll(h.copies)
	h.task.Share.Give(h.taken)
	h.items, h.heap, h.fresh, h.copies, h.taken = nil, nil, nil, nil, 0
}

func (h *topHeap[T]) release() {
	h.releaseItems()
	h.builder.Release()
	if h.sorted != nil {
		h.sorted.release()
	}
}

// The methods of heap.Interface.

func (h *topHeap[T]) Len() int { return len(h.heap) }
func (h *topHeap[T]) Less(i, j int) bool {
	a, b := &h.items[h.heap[i]], &h.items[h.heap[j]]
	return cmp.Or(bytes.Compare(a.key, b.key), cmp.Compare(a.seq, b.seq)) > 0
}
func (h *topHeap[T]) Swap(i, j int) { h.heap[i], h.heap[j] = h.heap[j], h.heap[i] }
func (h *topHeap[T]) Push(x any)    { h.heap = append(h.heap, x.(int32)) }

func (h *topHeap[T]) Pop() any {
	last := h.heap[len(h.heap)-1]
	h.heap = h.heap[:len(h.heap)-1]
	return last
}
