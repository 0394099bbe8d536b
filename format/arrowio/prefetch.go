package arrowio

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/input"
	"fletch/internal/base/data/arrowmeta"
)

// aheadBatches is how many batches have their descriptions fetched at a time.
const aheadBatches = 64

// lookahead is what is prefetched of a remote file.
type lookahead struct {
	input.Prefetcher
	sample sampler // as it will be at next
	next   int     // the first batch that is not planned
	at     int64   // the first byte of a stream that is not planned
}

// prefetch releases the batches that were read, and requests the next ones.
func (f *file) prefetch() {
	remote, ok := f.opened.(input.Remote)
	if !ok || f.mismatch != nil {
		return
	}
	window := remote.Window()
	if f.ahead == nil {
		f.ahead = &lookahead{sample: *f.sample}
	}
	a := f.ahead
	a.Release(remote, func(_ int, s input.Span) bool { return s.To <= f.at })
	whole := f.needsAll()
	switch {
	case !a.HasRoom(window, 2):
	case f.footer != nil:
		f.planBatches(remote, whole, window)
	case whole && f.in.Offset == 0: // only a stream's messages say where its columns are
		from := max(a.at, f.at)
		a.at, a.next = min(from+window, f.size), a.next+1
		a.Add(remote, a.next, []input.Span{{From: from, To: a.at}})
	}
	a.Start(window)
}

// needsAll reports whether the records need all columns of the file.
func (f *file) needsAll() bool {
	for i := range f.columns.columns {
		if !slices.Contains(f.places, i) {
			return false
		}
	}
	return true
}

// planBatches adds the next batches of the range: each as a whole, or its description and then the buffers that this names.
func (f *file) planBatches(remote input.Remote, whole bool, window int64) {
	a := f.ahead
	var described []int
	for ; a.next < len(f.footer.batches) && len(described) < aheadBatches && a.HasRoom(window, 1); a.next++ {
		b := f.footer.batches[a.next]
		if !b.within(f.in) {
			continue
		}
		c := a.sample.choose(b.size)
		switch a.sample.advance(c); {
		case c.isNothing() || b.at < 0 || b.head > b.size || b.size > f.size-b.at:
		case whole:
			a.Add(remote, a.next, []input.Span{{From: b.at, To: b.at + b.size}})
		default:
			a.Add(remote, a.next, []input.Span{{From: b.at, To: b.at + b.head}})
			described = append(described, a.next)
		}
	}
	a.Start(window)
	stored := &storedFile{ReaderAt: remote, size: f.size, alloc: memory.DefaultAllocator}
	catchPanic(func() error { //nolint:errcheck // reading the batch finds what is wrong with it
		for _, i := range described {
			m, err := stored.expect(f.footer.batches[i].at, arrowmeta.OfBatch)
			if err != nil {
				return err
			}
			var spans []input.Span
			_, extents := partsOf(m, m.Header, f.columns.columns, f.places)
			for _, r := range runsOf(extents) {
				spans = append(spans, input.Span{From: m.body + r.from, To: m.body + r.to})
			}
			a.Add(remote, i, spans)
		}
		return nil
	})
	f.err = stored.err
}
