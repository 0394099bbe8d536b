package shuffle

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"fletch/internal/base/data/extent"
	"fletch/internal/base/data/frame"
)

const (
	// MaxAttempts limits the attempts that a Query names.
	MaxAttempts = 128
	// MaxBlocks limits the blocks that a Query asks for: attempts times partitions.
	MaxBlocks = 1024

	// maxUnit is the longest unit of a stream: a block's header, or a frame with an end mark.
	maxUnit = max(headerBytes+maxBody, frame.MaxBytes+frame.EndBytes)
	// firstBytes is how much memory is allocated for a response before any of it has arrived. The announced length alone does not justify
	// more.
	firstBytes = 4 << 20
	// minBytesPerSecond is the speed below which a transfer counts as broken.
	minBytesPerSecond = 1 << 20
)

var (
	// errSlow means that a worker did not send a response in time.
	errSlow = errors.New("the worker is too slow")
	// errInTransit means that data arrived damaged twice although the worker's copy is intact.
	errInTransit = errors.New("damaged twice on the way, by the network or by this machine,")
)

// workerEpoch is a worker in one of its epochs.
type workerEpoch struct {
	worker string
	epoch  uint64
}

func (p *Producer) workerEpoch() workerEpoch { return workerEpoch{p.Worker, p.Epoch} }

// stream fetches the blocks of one worker's producers for one Reader, partition after partition, and within each partition in the order of
// the attempts. Each request asks for a chunk of whole units.
type stream struct {
	store *Store
	workerEpoch
	attempts []string // the worker's, in the Reader's order
	exchange int
	hi       int
	whole    atomic.Bool // everything has arrived
	again    atomic.Bool // a damaged frame is being fetched once more

	// The following fields belong to the pending call of try. If there is none, they belong to the Reader's coroutine.
	query     Query  // where the next chunk begins
	holder    string // the worker that gets the query: another one if the outputs have moved
	moves     uint64 // epochs.moves when the query began
	partition int    // of the next block
	began     int64  // the offset of that partition in the query, unless it is the first
	attempt   int    // of the next block, an index of attempts
	left      int    // blocks of the query that are not cut completely yet
	block     *inBlock
	chunk     []byte // incomplete after a broken transfer
	length    int64  // of the whole chunk; 0 between chunks
	suspect   int64  // offset of a unit that arrived damaged although the worker's copy is intact; -1 if there is none
	err       error  // sticky

	// The following fields belong to the Reader's coroutine.
	prefetch
}

func newStream(s *Store, from workerEpoch, exchange, lo, hi int) *stream {
	return &stream{store: s, workerEpoch: from, exchange: exchange, hi: hi, partition: lo, suspect: -1}
}

// needed reports whether the Reader needs more from the worker.
func (s *stream) needed() bool { return !s.whole.Load() || s.again.Load() }

func (s *stream) done() bool { return s.left == 0 && s.partition >= s.hi }

// try requests the rest of the next chunk once, and cuts the chunk when it is complete. Unless the error is final, another try may succeed.
func (s *stream) try(ctx context.Context, limit int64) (arrival, error) {
	if s.err != nil {
		return arrival{}, s.err
	}
	if moves := s.store.epochs.moves.Load(); s.left == 0 || moves != s.moves {
		s.moves = moves
		s.ask()
	}
	if err := s.receive(ctx, limit); err != nil {
		return arrival{}, err
	}
	portions, used, damage := s.cut()
	got := arrival{portions: portions, bytes: s.length}
	s.query.Offset += used
	s.chunk, s.length = nil, 0
	if damage != nil {
		s.err = s.examine(ctx, damage)
	} else if s.partition > s.query.Lo { // so that the worker need not look up the blocks that have arrived
		s.query.Lo, s.query.Offset, s.suspect = s.partition, s.query.Offset-s.began, -1
	}
	s.whole.Store(s.done())
	if len(portions) == 0 {
		return got, s.err
	}
	return got, nil
}

// arrival is a chunk that has arrived.
type arrival struct {
	portions []portion // none if its first unit was damaged
	bytes    int64
}

// origin is the request that brought a portion.
type origin struct {
	stream *stream
	query  Query
	holder string
}

// ask begins a query at the next unit. It covers as much of the rest as one query to one worker can.
func (s *stream) ask() {
	rest := s.attempts[s.attempt:min(s.attempt+MaxAttempts, len(s.attempts))]
	at, n := s.store.epochs.locate(s.workerEpoch, rest)
	q := Query{Exchange: s.exchange, Attempts: rest[:n], Lo: s.partition, Hi: s.partition + 1}
	if n == len(s.attempts) {
		q.Hi = min(s.hi, s.partition+MaxBlocks/n)
	}
	if s.block != nil {
		q.Offset = s.block.cut
	}
	s.holder, s.query, s.left, s.suspect = at.worker, q, n*(q.Hi-q.Lo), -1
	s.chunk, s.length = nil, 0
}

// receive fetches the missing part of chunk.
func (s *stream) receive(ctx context.Context, limit int64) error {
	q := s.query
	q.Offset += int64(len(s.chunk))
	q.Limit, q.Compress = limit, s.store.network.slow()
	if s.length > 0 {
		q.Limit = s.length - int64(len(s.chunk))
	}
	ctx, deadline := startDeadline(ctx, s.store.config.TryTimeout)
	defer deadline.stop()
	body, n, err := s.store.config.Fetch.Fetch(ctx, s.holder, q)
	if err != nil {
		return deadline.cause(err)
	}
	defer body.Close()
	switch {
	case s.length == 0 && (n <= 0 || n > limit+maxUnit):
		return &RefusedError{Reason: fmt.Sprintf("asked for %d bytes, it answers with %d", limit, n)}
	case s.length > 0 && n != q.Limit:
		s.chunk, s.length = nil, 0
		return fmt.Errorf("asked for the last %d bytes of a chunk, it answers with %d", q.Limit, n)
	}
	s.length = int64(len(s.chunk)) + n
	deadline.extend(n)
	return deadline.cause(s.fill(body, q.Compress))
}

// fill reads the rest of the chunk into newly allocated memory.
func (s *stream) fill(body io.Reader, compressed bool) error {
	for int64(len(s.chunk)) < s.length {
		if len(s.chunk) == cap(s.chunk) {
			grown := make([]byte, len(s.chunk), min(s.length, max(firstBytes, 2*int64(len(s.chunk)))))
			copy(grown, s.chunk)
			s.chunk = grown
		}
		began := time.Now()
		n, err := io.ReadFull(body, s.chunk[len(s.chunk):min(cap(s.chunk), len(s.chunk)+pieceBytes)])
		s.store.network.received(n, time.Since(began), compressed)
		s.chunk = s.chunk[:len(s.chunk)+n]
		if err != nil {
			return fmt.Errorf("the transfer broke off with %d of %d bytes: %w", len(s.chunk), s.length, err)
		}
	}
	return nil
}

// examine finds out why the next unit arrived damaged. It returns nil if another transfer may help.
func (s *stream) examine(ctx context.Context, damage error) error {
	switch {
	case final(damage):
		return damage
	case s.suspect == s.query.Offset:
		return transitError(s.holder, damage)
	}
	s.suspect = s.query.Offset
	return s.verify(ctx, s.holder, s.attempts[s.attempt], s.partition)
}

// transitError returns the error for a unit that arrived damaged twice although the worker says that its copy is intact.
func transitError(worker string, damage error) error {
	return fmt.Errorf("%w from worker %s: %w", errInTransit, worker, damage)
}

// fetchAgain fetches a damaged frame once more if the worker's copy is intact. It doesn't touch the fields of a pending call of try.
func (s *stream) fetchAgain(ctx context.Context, p portion, f extent.Frame) ([]byte, error) {
	if err := s.verify(ctx, p.from.holder, p.attempt, p.partition); err != nil {
		return nil, err
	}
	ctx, deadline := startDeadline(ctx, s.store.config.TryTimeout)
	defer deadline.stop()
	q := p.from.query
	q.Offset, q.Limit = f.Offset, int64(len(f.Bytes))
	body, n, err := s.store.config.Fetch.Fetch(ctx, p.from.holder, q)
	if err != nil {
		return nil, deadline.cause(err)
	}
	defer body.Close()
	if n < q.Limit { // there may be more: an end mark
		return nil, &RefusedError{Reason: fmt.Sprintf("asked for a frame of %d bytes, it answers with %d", q.Limit, n)}
	}
	deadline.extend(n)
	b := make([]byte, len(f.Bytes))
	if _, err := io.ReadFull(body, b); err != nil {
		return nil, deadline.cause(fmt.Errorf("the transfer of a frame broke off: %w", err))
	}
	if err := frame.Verify(b); err != nil {
		return nil, transitError(p.from.holder, err)
	}
	return b, nil
}

// verify asks the worker to check its copy of a block. It returns an error if the copy is damaged or missing.
func (s *stream) verify(ctx context.Context, worker, attempt string, partition int) error {
	ctx, deadline := startDeadline(ctx, s.store.config.TryTimeout)
	defer deadline.stop()
	err := s.store.config.Fetch.Verify(ctx, worker, s.exchange, partition, attempt)
	if final(err) {
		return err
	}
	return nil // a worker that can't answer this may still be able to send
}

// blame says which producers are to blame for err: those whose outputs the worker has lost, or all if the worker is gone.
func (s *stream) blame(err error, partition int) error {
	attempts := s.attempts
	gone, ok := errors.AsType[*GoneError](err)
	if ok {
		attempts = slices.DeleteFunc(slices.Clone(gone.Attempts), func(a string) bool { return !slices.Contains(s.attempts, a) })
	}
	if final(err) && !ok || len(attempts) == 0 {
		return fmt.Errorf("fetch from worker %s: %w", s.worker, err)
	}
	return lost(attempts, s.exchange, partition, fmt.Errorf("worker %s: %w", s.worker, err))
}

// final reports whether an error is permanent.
func final(err error) bool {
	_, gone := errors.AsType[*GoneError](err)
	_, refused := errors.AsType[*RefusedError](err)
	return gone || refused || errors.Is(err, errInTransit)
}
