package optest

import (
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"unsafe"
	"weak"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
)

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

// TextPair is a record of a WatchedSource.
type TextPair = batch.KV[string, string]

// WatchedSource has batches of the given lengths, and watches the first value of each. The keys are scattered over the batches.
type WatchedSource struct {
	exec.Source
	Watcher
	lengths []int
}

// Next implements exec.Source.
func (s *WatchedSource) Next() (arrow.Record, error) {
	if len(s.lengths) == 0 {
		return nil, io.EOF
	}
	recs := make([]TextPair, s.lengths[0])
	for i := range recs {
		recs[i] = TextPair{Key: fmt.Sprintf("%03d is a key that is long", i), Value: strings.Repeat("x", 100)}
	}
	s.lengths = s.lengths[1:]
	b := CodecOf[TextPair]().NewBuilder(memory.DefaultAllocator)
	if err := b.Append(recs); err != nil {
		return nil, err
	}
	rec := b.Record()
	s.Add(rec.Column(1).(*array.String).Value(0))
	return rec, nil
}

// Shrinking returns batches of which none overwrites all decoded records of the one before.
func Shrinking() *WatchedSource {
	s := new(WatchedSource)
	for n := 40; n > 0; n-- {
		s.lengths = append(s.lengths, n)
	}
	return s
}
