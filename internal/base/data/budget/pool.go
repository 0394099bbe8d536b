package budget

import (
	"slices"
	"sync"
	"time"

	"fletch/engine/coro"
)

const (
	// seatBytes is the guaranteed minimum of a share, unless the pool is smaller. A hash table, the buffers of a shuffle's partitions and a
	// merge of sorted runs are useful only from that size on.
	seatBytes = 16 << 20
	// spareBytes is that minimum if there are more seats than cores. Additional attempts use the cores while others wait, but that gains
	// less than it costs if the others have to spill.
	spareBytes = 32 << 20
)

// Pool is the memory of one process. It may be used from any goroutine.
type Pool struct {
	cores, slots int
	gauges       gauges
	mu           struct {
		sync.Mutex
		limit   int64
		most    int64     // the greatest minimum that a share has been guaranteed so far
		used    int64     // by all shares, with their loans; Must can take it beyond the limit
		common  int64     // taken by every Common
		shares  int64     // joined
		joining []*waiter // for a seat, the oldest first
		waiting []*waiter // for bytes, the oldest first

		aside      int64     // shares that have stepped aside, which shares does not count
		asideBytes int64     // used by these
		returning  []*waiter // those of them that wait for a seat, the oldest first
		stalled    []*Share  // seated shares that would have stepped aside, the oldest first
		joined     int64     // shares that have been seated by Join so far

		greatest  int64     // limit so far
		lent      int64     // the sum of all loans
		borrowing []*waiter // for loans, the oldest first
		blocked   int64     // seats that stay empty after an eviction
		changes   int64     // counts those of the shares' memory
	}
}

// waiter is a coroutine that is parked until its request is settled.
type waiter struct {
	share   *Share
	bytes   int64 // zero for a request for a seat or a loan
	loan    int64
	quiet   time.Duration // for which the pool's changes have been the following
	changes int64
	due     int64 // a returning share is not overtaken once the pool's joined reaches this
	settled coro.Future[struct{}]
	err     error // with which settled is completed
	granted bool  // the request was granted; guarded by the pool's lock
}

// NewPool returns a pool of that many bytes for at most slots shares at a time. Cores is how many cores they use.
func NewPool(bytes int64, cores, slots int) *Pool {
	p := &Pool{cores: cores, slots: slots}
	p.mu.limit, p.mu.greatest = bytes, bytes
	return p
}

// Seats returns how many shares a pool admits at a time.
func Seats(bytes int64, cores, slots int) int {
	seats := max(min(int64(cores), bytes/seatBytes), bytes/spareBytes)
	return int(max(1, min(int64(slots), seats)))
}

func (p *Pool) seatsLocked() int64 { return int64(Seats(p.mu.limit, p.cores, p.slots)) }

// minimumLocked returns the guaranteed minimum of a share. After the limit has fallen, more shares may be joined than there are seats.
func (p *Pool) minimumLocked() int64 { return p.forSharesLocked() / max(p.seatsLocked(), p.mu.shares) }

// SetLimit changes the limit. Shares that then hold too much are refused until they have returned enough.
func (p *Pool) SetLimit(bytes int64) {
	p.mu.Lock()
	p.mu.limit, p.mu.greatest = bytes, max(p.mu.greatest, bytes)
	p.unlock()
}

// Join returns an empty share. Its owner ends it with Close. Join parks c until there is a seat, and returns the cause if c is cancelled.
func (p *Pool) Join(c *coro.Coroutine) (*Share, error) {
	s := &Share{pool: p}
	w := &waiter{share: s}
	p.mu.Lock()
	p.mu.joining = append(p.mu.joining, w)
	p.unlock()
	if err := p.await(c, w); err != nil {
		return nil, err
	}
	return s, nil
}

// JoinWaiting returns an empty share for one of some attempts that all have to run at once, and mostly wait. It takes no seat. Together they
// may have half of the limit, which counts as common memory.
func (p *Pool) JoinWaiting(among int) *Share {
	p.mu.Lock()
	defer p.unlock() // sets most
	return &Share{pool: p, among: int64(among)}
}

// Used returns the bytes that are taken, by shares and in common.
func (p *Pool) Used() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.mu.used + p.mu.common + p.mu.asideBytes
}

// unlock settles what can be settled after a change, releases the lock and wakes the coroutines whose requests were settled.
func (p *Pool) unlock() {
	settled := p.settleLocked()
	for w := p.lendLocked(); w != nil; w = p.lendLocked() {
		settled = append(append(settled, w), p.settleLocked()...)
	}
	p.updateGaugesLocked()
	p.mu.Unlock()
	for _, w := range settled {
		w.settled.Complete(struct{}{}, w.err)
	}
}

// settleLocked grants seats and bytes, the oldest request first, and removes requests for more than a share is guaranteed. A request that
// only had to wait before the limit fell might now wait forever, so it is granted at once.
func (p *Pool) settleLocked() (settled []*waiter) {
	for len(p.mu.joining)+len(p.mu.returning) > 0 && p.seatIsFreeLocked() {
		var w *waiter
		// A new attempt goes first if it can step aside too: it then waits for its store while the others compute. It may never do so,
		// and therefore only a limited number overtake each returning share.
		if len(p.mu.returning) == 0 || len(p.mu.joining) > 0 && p.roomAsideLocked() && p.mu.joined < p.mu.returning[0].due {
			w, p.mu.joining = p.mu.joining[0], p.mu.joining[1:]
			p.mu.shares, p.mu.joined = p.mu.shares+1, p.mu.joined+1
			w.share.number = p.mu.joined
		} else {
			w, p.mu.returning = p.mu.returning[0], p.mu.returning[1:]
			w.share.setAsideLocked(false)
		}
		w.granted = true
		settled = append(settled, w)
	}
	settled = append(settled, p.swapLocked()...)
	sure := p.minimumLocked()
	p.mu.most = max(p.mu.most, sure)
	p.mu.waiting = slices.DeleteFunc(p.mu.waiting, func(w *waiter) bool {
		s := w.share
		if w.granted = s.takeLocked(w.bytes); !w.granted {
			switch {
			case w.bytes <= sure-s.used && s.among == 0:
				return false
			case w.bytes <= p.mu.most-s.used:
				s.addLocked(w.bytes)
				w.granted = true
			default:
				w.err = &TooLargeError{Bytes: s.used + w.bytes, Share: p.mu.most}
			}
		}
		settled = append(settled, w)
		return true
	})
	return settled
}

// await parks c until w is settled. If c is cancelled or unwound, the request is withdrawn.
func (p *Pool) await(c *coro.Coroutine, w *waiter) error {
	if waits := w.share.Waits; waits != nil {
		waits.Store(true)
		defer waits.Store(false)
	}
	returned := false
	defer func() {
		if !returned {
			p.withdraw(w)
		}
	}()
	_, err := coro.AwaitOthers(c, &w.settled)
	returned = err == nil
	return err
}

// withdraw removes a request, or returns what it has been granted meanwhile.
func (p *Pool) withdraw(w *waiter) {
	p.mu.Lock()
	defer p.unlock()
	switch {
	case !w.granted:
		p.removeLocked(w)
	case w.loan > 0:
		w.share.setLoanLocked(0)
	case w.bytes == 0:
		w.share.closeLocked()
	default:
		w.share.addLocked(-w.bytes)
	}
}

// removeLocked removes a request from its queue.
func (p *Pool) removeLocked(w *waiter) {
	for _, queue := range []*[]*waiter{&p.mu.joining, &p.mu.returning, &p.mu.waiting, &p.mu.borrowing} {
		*queue = slices.DeleteFunc(*queue, func(o *waiter) bool { return o == w })
	}
}
