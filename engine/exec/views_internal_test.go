package exec

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unsafe"
	"weak"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/batch"
)

// TestDictionaryCountsOnce guards the memory of accumulators with strings, which keep a whole dictionary alive.
func TestDictionaryCountsOnce(t *testing.T) {
	const size = 10_000
	coded := func() arrow.Record {
		typ := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: arrow.BinaryTypes.String}
		b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{{Name: "s", Type: typ}}, nil))
		if err := b.Field(0).(*array.BinaryDictionaryBuilder).AppendString(strings.Repeat("x", size)); err != nil {
			t.Fatal(err)
		}
		return b.NewRecord()
	}
	task, first := new(Task), coded()
	for i, c := range []struct {
		rec          arrow.Record
		dictionaries int64
	}{{first, 1}, {first, 1}, {coded(), 2}} {
		if task.countDecoded(c.rec); task.views.read/size != c.dictionaries {
			t.Errorf("%d bytes after batch %d, want those of %d dictionaries", task.views.read, i, c.dictionaries)
		}
	}
}

// Watcher counts how many of some strings are still in memory.
type Watcher struct {
	texts []weak.Pointer[byte]
	Most  int // at any count
}

// Add watches the memory of which a string is a view.
func (w *Watcher) Add(text string) { w.texts = append(w.texts, weak.Make(unsafe.StringData(text))) }

// Count updates Most.
func (w *Watcher) Count() {
	runtime.GC()
	w.texts = slices.DeleteFunc(w.texts, func(p weak.Pointer[byte]) bool { return p.Value() == nil })
	w.Most = max(w.Most, len(w.texts))
}

type textPair = batch.KV[string, string]

// watchedSource has batches of the given lengths, and watches the first value of each. The keys are scattered over the batches.
type watchedSource struct {
	Source
	Watcher
	lengths []int
}

func (s *watchedSource) Next() (arrow.Record, error) {
	if len(s.lengths) == 0 {
		return nil, io.EOF
	}
	recs := make([]textPair, s.lengths[0])
	for i := range recs {
		recs[i] = textPair{Key: fmt.Sprintf("%03d is a key that is long", i), Value: strings.Repeat("x", 100)}
	}
	s.lengths = s.lengths[1:]
	b := must(batch.CodecOf[textPair]()).NewBuilder(memory.DefaultAllocator)
	if err := b.Append(recs); err != nil {
		return nil, err
	}
	rec := b.Record()
	s.Add(rec.Column(1).(*array.String).Value(0))
	return rec, nil
}

// shrinking returns batches of which none overwrites all decoded records of the one before.
func shrinking() *watchedSource {
	s := new(watchedSource)
	for n := 40; n > 0; n-- {
		s.lengths = append(s.lengths, n)
	}
	return s
}

func TestShortBatchesLeaveNoViews(t *testing.T) {
	typ := TypeFor[textPair]()
	OnCoroutine(t, func(task *Task) error {
		src := shrinking()
		words := Words(task, 0, Consuming(func(string) bool { return true }))
		err := Pull(task, src, typ, Stream{Consume: func(v Vector) bool {
			var values []string
			for _, rec := range unsafe.Slice((*textPair)(v.First), len(v.Rows)) {
				values = append(values, rec.Value)
			}
			more := Send(words, values...)
			src.Count()
			return more
		}})
		if src.Most > 2 {
			t.Errorf("%d batches were in memory", src.Most)
		}
		return err
	})
	OnCoroutine(t, func(task *Task) error {
		src := shrinking()
		c := newRunCursor(&runs{runList: runList{task: task}, typ: typ, key: func(dst []byte, _ unsafe.Pointer) []byte { return dst }}, src, 0)
		for range 40 * 41 / 2 {
			if more, err := c.Next(); !more {
				return fmt.Errorf("the run has ended early: %w", err)
			}
		}
		if src.Count(); src.Most > 2 {
			t.Errorf("a cursor keeps %d batches in memory", src.Most)
		}
		c.releaseBatch()
		return nil
	})
}

func TestSpilledBatchesAreFreed(t *testing.T) {
	typ := TypeFor[textPair]()
	OnCoroutine(t, func(task *Task) error {
		src := shrinking()
		s := newSorter(task, 0, typ, sortKey(func(dst []byte, rec *textPair) []byte { return append(dst, rec.Key...) }))
		defer s.release()
		err := errors.Join(s.collect(src), s.spillAll())
		if src.Count(); src.Most > 1 {
			t.Errorf("a sorter keeps %d batches after it has spilled them", src.Most)
		}
		return err
	})
	OnCoroutine(t, func(task *Task) error {
		src := shrinking()
		g := newGroupCollector(task, 0, sideOf(must(batch.CodecOf[textPair]())), true)
		defer g.release()
		err := errors.Join(g.collect(src), g.spillRest())
		if src.Count(); src.Most > 1 {
			t.Errorf("a grouping keeps %d batches after it has spilled them", src.Most)
		}
		return err
	})
}

// TestLargeCopiesEndVector sorts records with slices, which are copied when they are decoded.
func TestLargeCopiesEndVector(t *testing.T) {
	type blob = batch.KV[int64, []byte]
	codec, in := codecOf[blob](t), slices.Repeat([]blob{{Value: make([]byte, batchBytes/4)}}, 20)
	OnCoroutine(t, func(task *Task) error {
		rows, most := 0, 0
		err := Sort(task, 0, &recordsSource[blob]{memory.NewGoAllocator(), codec, in, 2}, typeOf(codec), func(dst []byte, _ unsafe.Pointer) []byte { return dst },
			Stream{Consume: func(v Vector) bool {
				rows, most = rows+len(v.Rows), max(most, len(v.Rows))
				return true
			}})
		if rows != len(in) || most > 4 {
			t.Errorf("%d records, up to %d at a time", rows, most)
		}
		return err
	})
}
