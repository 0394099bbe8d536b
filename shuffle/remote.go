package shuffle

import (
	"context"
	"slices"
	"sync/atomic"

	"fletch/engine/coro"
	"fletch/internal/base/data/extent"
)

const (
	// readerAheadBytes is how much of other workers' outputs one Reader holds, unless it has too many streams for that.
	readerAheadBytes = 8 << 20
	maxChunkBytes    = 2 << 20
	minChunkBytes    = 64 << 10
	// maxInFlight limits a Reader's concurrent prefetch requests.
	maxInFlight = 16
)

// remote is what a Reader reads from other workers. It belongs to the Reader's coroutine.
type remote struct {
	c         *coro.Coroutine
	store     *Store
	exchange  int
	partition int             // the first
	ctx       context.Context // of all calls; if a LostError ended it, that is its cause
	cancel    context.CancelCauseFunc
	streams   []*stream
	of        map[workerEpoch]int // index of streams
	chunk     int64               // how many bytes one request asks for
	inFlight  atomic.Int32        // requests
	idle      atomic.Bool         // ahead can request nothing until a request ends or a stream's portions change
}

// prefetch is the part of a stream that belongs to the Reader's coroutine.
type prefetch struct {
	portions []portion
	held     int64 // of the Store's budget, for portions
	call     *coro.Future[outcome]
	taken    int64 // of the Store's budget, for call
}

// outcome is the result of a call of try.
type outcome struct {
	arrival
	err error
}

// newRemote returns the streams for those producers whose outputs are on other workers, or nil if there are none.
func newRemote(c *coro.Coroutine, s *Store, producers []Producer, exchange, lo, hi int) *remote {
	if !slices.ContainsFunc(producers, func(p Producer) bool { return p.Worker != "" }) {
		return nil
	}
	r := &remote{c: c, store: s, exchange: exchange, partition: lo, of: map[workerEpoch]int{}}
	r.ctx, r.cancel = context.WithCancelCause(context.Background())
	for _, p := range producers {
		if p.Worker == "" {
			continue
		}
		i, ok := r.of[p.workerEpoch()]
		if !ok {
			i = len(r.streams)
			r.of[p.workerEpoch()] = i
			r.streams = append(r.streams, newStream(s, p.workerEpoch(), exchange, lo, hi))
		}
		r.streams[i].attempts = append(r.streams[i].attempts, p.Attempt)
	}
	r.chunk = min(max(readerAheadBytes/int64(2*len(r.streams)), minChunkBytes), maxChunkBytes)
	s.epochs.watch(r)
	return r
}

// over returns a LostError if the Reader needs more from workers whose epoch has ended.
func (r *remote) over() error { return context.Cause(r.ctx) }

// next returns the next portion of a worker's stream.
func (r *remote) next(from workerEpoch) (portion, error) {
	at := r.of[from]
	s := r.streams[at]
	for tried := new(retries); len(s.portions) == 0; {
		if err := r.over(); err != nil {
			return portion{}, err
		}
		if s.call == nil && !r.requestRest(s) && !r.tryPrefetch(s) {
			r.request(s, max(minChunkBytes, portionBytes/int64(len(r.streams)), s.restOfBlock()))
		}
		r.ahead(at)
		got, err := coro.Await(r.c, s.call)
		if err != nil {
			return portion{}, err // the coroutine is cancelled, and the call still runs
		}
		s.call = nil
		if got.err == nil {
			r.accept(s, got.arrival)
		} else if err := tried.wait(r, s, s.partition, got.err); err != nil {
			return portion{}, err
		}
	}
	p := s.portions[0]
	s.portions = s.portions[1:]
	if len(s.portions) == 0 {
		r.store.ahead.give(s.held)
		s.held = 0
		r.idle.Store(false)
		if s.call == nil && !p.last {
			r.requestRest(s)
		}
	}
	r.ahead(at)
	return p, nil
}

// requestRest requests more of the block that the Reader is in, if that is more than a chunk. With many streams, chunks are small, because
// each may wait for long. This one is read next, so it counts towards Reader.Bytes, as a portion of a file does.
func (r *remote) requestRest(s *stream) bool {
	rest := s.restOfBlock()
	if rest > r.chunk {
		r.request(s, rest)
	}
	return rest > r.chunk
}

// ahead requests what comes after the stream at, as far as the budget allows. Streams of which nothing has arrived come first, then the
// others.
func (r *remote) ahead(at int) {
	if r.idle.Swap(true) {
		return
	}
	for _, more := range []bool{false, true} {
		for i := range r.streams {
			s := r.streams[(at+i)%len(r.streams)]
			if s.call != nil || len(s.portions) > 0 != more || s.done() {
				continue
			}
			if r.inFlight.Load() >= maxInFlight || !r.tryPrefetch(s) {
				return
			}
		}
	}
}

// tryPrefetch requests the next chunk of s if the budget has room for it.
func (r *remote) tryPrefetch(s *stream) bool {
	if s.taken == 0 { // otherwise an earlier try has taken it
		if !r.store.ahead.take(r.chunk) {
			return false
		}
		s.taken = r.chunk
	}
	r.request(s, r.chunk)
	return true
}

func (r *remote) request(s *stream, limit int64) {
	r.inFlight.Add(1)
	s.call = coro.Go(r.c, func() (outcome, error) {
		defer r.idle.Store(false)
		defer r.inFlight.Add(-1)
		got, err := s.try(r.ctx, limit)
		return outcome{arrival: got, err: err}, nil
	})
}

// accept takes over a chunk that has arrived. If it is charged to the budget, accept corrects the amount to the chunk's length.
func (r *remote) accept(s *stream, got arrival) {
	s.portions = got.portions
	r.idle.Store(false)
	if s.taken > 0 && len(s.portions) > 0 {
		s.held += got.bytes
		r.store.ahead.give(s.taken - got.bytes)
		s.taken = 0
	}
}

// close ends what is under way and returns what was taken.
func (r *remote) close() {
	r.store.epochs.forget(r)
	r.cancel(nil)
	for _, s := range r.streams {
		r.store.ahead.give(s.held + s.taken)
		s.held, s.taken = 0, 0
	}
}

// fetchAgain fetches a damaged frame once more.
func (r *remote) fetchAgain(p portion, f extent.Frame) ([]byte, error) {
	s := p.from.stream
	s.again.Store(true)
	defer s.again.Store(false)
	r.store.epochs.watch(r)
	for tried := new(retries); ; {
		if err := r.over(); err != nil {
			return nil, err
		}
		b, err := coro.Await(r.c, coro.Go(r.c, func() ([]byte, error) { return s.fetchAgain(r.ctx, p, f) }))
		if err == nil {
			return b, nil
		}
		if err := tried.wait(r, s, p.partition, err); err != nil {
			return nil, err
		}
	}
}
