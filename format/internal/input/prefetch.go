package input

import (
	"cmp"
	"slices"

	"fletch/internal/base/files/provider"
)

const (
	// requestBytes is the size of a request at most. It takes about as long as the wait for its first byte, and several run in parallel.
	requestBytes = 2 << 20
	// maxRequests is how many requests one task has started and not released.
	maxRequests = 128
	// gapBytes is the gap between two spans that is always cheaper than another request. Larger gaps may add a quarter to a request.
	gapBytes = 8 << 10
)

// Remote is a file whose reads have a high latency. A reader that knows which bytes it will need hides that latency by asking for them early.
type Remote interface {
	provider.File
	// Prefetch starts to read n bytes at an offset. ReadAt takes them from memory until release is called. If there is no memory for them,
	// Prefetch does nothing and returns nil.
	Prefetch(offset, n int64) (release func())
	// Share says that other tasks probably read n bytes at an offset too. The tasks of one process then fetch them once, if memory allows.
	Share(offset, n int64)
	// Window returns how many bytes one task should hold in this way, in all its files together. It changes with the free memory.
	Window() int64
}

// Span is a range of a file's bytes.
type Span struct {
	From, To int64
	// Skipped says that the reader only passes the bytes, to find those that follow.
	Skipped bool
}

// Bytes returns the length of all spans together.
func Bytes(streams ...[]Span) (n int64) {
	for _, spans := range streams {
		for _, s := range spans {
			n += s.To - s.From
		}
	}
	return n
}

// Prefetcher fetches the parts of remote files that a reader is going to read. It merges neighbours into one request, and starts the requests
// in order, as far as a window allows. It only saves time: a reader may read anything, prefetched or not. The zero value is empty.
type Prefetcher struct {
	requests []*request // in the order in which they are needed
}

type request struct {
	Span
	file        Remote
	first, last int     // the steps that need it
	progress    float64 // the fraction of the first step after which it is needed; negative if it is skipped
	gaps        int64   // bytes that are not needed
	reached     bool    // the reader has asked for one of its bytes
	release     func()  // nil until it is started
}

// Add announces what one step of the reader, such as a row group, needs of a file. Steps are read in the order of their numbers. The step
// passes the skipped spans of one stream after the other, and then reads its streams side by side, each from front to back. Add ignores
// files that are not remote.
func (p *Prefetcher) Add(f provider.File, step int, streams ...[]Span) {
	file, ok := f.(Remote)
	if !ok {
		return
	}
	var pieces []*request
	for i, spans := range streams {
		total, before := Bytes(spans), int64(0)
		for _, s := range spans {
			for at := s.From; at < s.To; at += requestBytes {
				piece := &request{From: at, To: min(at+requestBytes, s.To), file: file, first: step, last: step}
				if piece.progress = float64(before) / float64(total); s.Skipped {
					piece.progress += float64(i - len(streams))
				}
				pieces, before = append(pieces, piece), before+piece.To-at
			}
		}
	}
	slices.SortFunc(pieces, func(a, b *request) int { return cmp.Compare(a.From, b.From) })
	for _, piece := range pieces {
		if n := len(p.requests); n == 0 || !p.requests[n-1].merge(piece) {
			p.requests = append(p.requests, piece)
		}
	}
	slices.SortStableFunc(p.requests, func(a, b *request) int {
		return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(a.progress, b.progress))
	})
}

// merge extends a request by one that begins later, unless they are better sent apart.
func (r *request) merge(next *request) bool {
	gap, to := max(next.From-r.To, 0), max(r.To, next.To)
	if r.release != nil || r.file != next.file || next.first < r.last || next.From < r.From || to-r.From > requestBytes ||
		gap > gapBytes && r.gaps+gap > (to-r.From)/5 {
		return false
	}
	if r.first == next.first {
		r.progress = min(r.progress, next.progress)
	}
	r.To, r.last, r.gaps = to, next.last, r.gaps+gap
	return true
}

// HasRoom reports whether the requests fill less than a fraction of a window.
func (p *Prefetcher) HasRoom(window int64, oneIn int) bool {
	var bytes int64
	for _, r := range p.requests {
		bytes += r.To - r.From
	}
	return bytes < window/int64(oneIn) && len(p.requests) < maxRequests/oneIn
}

// Start starts requests until they fill a window, or the process has no memory for more.
func (p *Prefetcher) Start(window int64) {
	for _, r := range p.requests[:min(len(p.requests), maxRequests)] {
		if window <= 0 {
			return
		}
		if r.progress >= 0 || !r.reached { // each stream rests at the end of what it has skipped, and together they may fill the window
			window -= r.To - r.From
		}
		if r.release == nil {
			if r.release = r.file.Prefetch(r.From, r.To-r.From); r.release == nil {
				return
			}
		}
	}
}

// Reach returns where the request with a byte ends, and whether it is started. It returns the offset itself if there is none.
func (p *Prefetcher) Reach(f provider.File, at int64) (end int64, started bool) {
	for _, r := range p.requests {
		if r.file == f && r.From <= at && at < r.To {
			r.reached = true
			return r.To, r.release != nil
		}
	}
	return at, false
}

// Release removes those requests of a file that are done. It passes the last step that needs a request.
func (p *Prefetcher) Release(f provider.File, done func(step int, s Span) bool) {
	p.requests = slices.DeleteFunc(p.requests, func(r *request) bool {
		if r.file != f || !done(r.last, r.Span) {
			return false
		}
		if r.release != nil {
			r.release()
		}
		return true
	})
}
