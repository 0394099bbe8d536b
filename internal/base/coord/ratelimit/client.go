package ratelimit

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

// Client makes the calls of one process wait for their limits. It is safe for concurrent use.
type Client struct {
	paused  atomic.Bool   // a pause may be in force
	changed chan struct{} // capacity 1: the Gate may have a message; never closed; nil for a local Client
	mu      struct {
		sync.Mutex
		gate *Gate

		// Only a local Client has these.
		arbiter *Arbiter
		timer   *time.Timer // for the next call of Arbiter.Advance; nil if no request waits
		wake    time.Time   // of timer
	}
}

// sendInterval is the least time between two messages, so that a high rate of calls needs few of them.
const sendInterval = 2 * time.Millisecond

// New returns a Client whose Arbiter is in another process. Run and Receive carry the messages.
func New() *Client {
	c := &Client{changed: make(chan struct{}, 1)}
	c.mu.gate = NewGate(rand.Uint64())
	return c
}

// NewLocal returns a Client with an Arbiter of its own. It has no goroutine, and a timer only while a call waits.
func NewLocal() *Client {
	c := &Client{}
	c.mu.gate, c.mu.arbiter = NewGate(0), NewArbiter(time.Now(), false)
	return c
}

var local struct {
	sync.Mutex
	client *Client
}

// Local returns the Client that the jobs which run in this process without a cluster share. Under testing/synctest, each bubble has its
// own clock. Bubbles may use Local one after another, but those that run in parallel need NewLocal.
func Local() *Client {
	local.Lock()
	defer local.Unlock()
	if local.client == nil || local.client.aheadOfClock() {
		local.client = NewLocal()
	}
	return local.client
}

// aheadOfClock reports whether a local Client has seen a later time than now, which was then that of another clock.
func (c *Client) aheadOfClock() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Since(c.mu.arbiter.began) < c.mu.arbiter.now
}

// Wait blocks until a call with at most MaxCharges charges may start, or returns the cause of ctx. The call should start at once.
func (c *Client) Wait(ctx context.Context, charges []Charge) error {
	return c.wait(ctx, charges, false)
}

// ErrPaused is returned by WaitUnlessPaused.
var ErrPaused = errors.New("a bucket is paused")

// WaitUnlessPaused is Wait, but gives up within a second if a bucket is paused for longer than that.
func (c *Client) WaitUnlessPaused(ctx context.Context, charges []Charge) error {
	return c.wait(ctx, charges, true)
}

func (c *Client) wait(ctx context.Context, charges []Charge, unlessPaused bool) error {
	if !c.paused.Load() && cost(charges) == 0 {
		return nil
	}
	if len(charges) > MaxCharges {
		panic("ratelimit: a call has too many charges")
	}
	timer := time.NewTimer(never)
	defer timer.Stop()
	call := &Call{Charges: charges, Wake: func(after time.Duration) { timer.Reset(after) }}
	var looks <-chan time.Time // a pause wakes no call
	if unlessPaused {
		looks = time.Tick(time.Second)
	}
	err := context.Cause(ctx)
	for woken := true; err == nil; {
		starts := false
		c.update(func(g *Gate, now time.Time) {
			if unlessPaused && g.pauses.left(now, charges) > time.Second {
				err = ErrPaused
			} else if woken {
				starts = g.Try(now, call)
			}
		})
		if starts {
			return nil
		}
		if err != nil {
			break
		}
		select {
		case <-timer.C:
			woken = true
		case <-looks:
			woken = false
		case <-ctx.Done():
		}
		err = context.Cause(ctx)
	}
	c.update(func(g *Gate, _ time.Time) { g.Cancel(call) })
	return err
}

// Pause keeps the calls of a bucket from starting for some time: in this process once it returns, and in others once they hear of it.
func (c *Client) Pause(b Bucket, d time.Duration) {
	c.update(func(g *Gate, now time.Time) { g.Pause(now, Pause{b, d}) })
}

// Receive handles a message for a Client that New has returned.
func (c *Client) Receive(m Grants) {
	c.update(func(g *Gate, now time.Time) { g.Receive(now, m) })
}

// Run passes the messages of a Client that New has returned to send, until ctx ends.
func (c *Client) Run(ctx context.Context, send func(Requests)) {
	for {
		select {
		case <-c.changed:
		case <-ctx.Done():
			return
		}
		c.mu.Lock()
		m := c.mu.gate.Take(time.Now())
		c.mu.Unlock()
		if m.Len() > 0 {
			send(m)
			time.Sleep(sendInterval)
		}
	}
}

// update calls f with the Gate, and sees to it that the Arbiter hears of the result.
func (c *Client) update(f func(*Gate, time.Time)) {
	c.mu.Lock()
	now := time.Now()
	f(c.mu.gate, now)
	if c.mu.arbiter != nil {
		c.arbitrateLocked(now)
	}
	c.paused.Store(c.mu.gate.pauses.last.After(now))
	c.mu.Unlock()
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

// arbitrateLocked carries messages between the Gate and the local Arbiter until there are no more.
func (c *Client) arbitrateLocked(now time.Time) {
	var wake time.Time
	for more := true; more; {
		more = false
		c.mu.arbiter.Receive(now, Source{}, c.mu.gate.Take(now))
		_, wake = c.mu.arbiter.Advance(now, func(_ Source, m Grants) {
			c.mu.gate.Receive(now, m)
			more = true
		})
	}
	if wake.Equal(c.mu.wake) {
		return
	}
	if c.mu.timer != nil {
		c.mu.timer.Stop()
	}
	if c.mu.timer, c.mu.wake = nil, wake; !wake.IsZero() {
		c.mu.timer = time.AfterFunc(wake.Sub(now), func() { c.update(func(*Gate, time.Time) {}) })
	}
}
