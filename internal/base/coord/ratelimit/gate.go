package ratelimit

import (
	"container/list"
	"maps"
	"slices"
	"time"
)

// Gate holds the calls of one process until they may start. It is not safe for concurrent use.
//
// A call waits in its line until the line's window has room, then in unsent until Take, then in asked until its grant comes, and then for
// the granted time.
type Gate struct {
	nextID uint64
	lines  map[uint64]*line // by the hash of their buckets
	unsent list.List        // of *Call
	asked  map[uint64]*Call // by ID
	pauses Pauses

	// origin is the time here at which the Arbiter's clock was zero, plus the travel time of the fastest recent message. With it, a grant
	// starts at the same time however long it has travelled. It is zero before an Arbiter's first message.
	origin time.Time
	heard  time.Time // when origin was set

	// What the next Take returns, besides unsent.
	withdrawn []uint64
	newPauses Pauses
	resend    bool
}

// Call is a call that waits at a Gate.
type Call struct {
	Charges []Charge // must not change
	// Wake asks for Try to be called again after some time. It must not call the Gate.
	Wake func(after time.Duration)

	id       uint64
	line     *line         // nil unless it waits for a grant
	place    *list.Element // in its line or in unsent; nil otherwise
	admitted bool          // it counts in its line's window
	start    time.Time     // that was granted; zero if there is no grant
	misses   int           // grants that it could not use
}

// line holds the calls that have the same buckets.
type line struct {
	key      uint64
	waiting  list.List     // of *Call
	admitted time.Duration // the cost of those that have left waiting and have no grant yet
}

const (
	// window is the cost that a line asks for at once. So processes take turns at a bucket, however many calls each has waiting.
	window = 50 * time.Millisecond
	// originDrift limits how fast origin moves to a later time, to one part in this many. It has to follow clocks that run at different
	// speeds.
	originDrift = 100
	// maxMisses is after how many late grants of one call origin is measured anew. That many round trips are not late because of a stall:
	// the network has become slower, or a clock has stood still.
	maxMisses = 3
)

// NewGate returns a Gate whose IDs follow firstID. It should be random, so that no two Gates use the same IDs.
func NewGate(firstID uint64) *Gate {
	return &Gate{nextID: firstID, lines: map[uint64]*line{}, asked: map[uint64]*Call{}}
}

// cost returns the highest cost of some charges.
func cost(charges []Charge) (d time.Duration) {
	for _, c := range charges {
		d = max(d, min(c.Cost, MaxCost))
	}
	return d
}

// Try reports whether a call starts now. If not, the Gate calls its Wake, now or later.
func (g *Gate) Try(now time.Time, c *Call) bool {
	granted := !c.start.IsZero()
	switch wait := max(g.pauses.left(now, c.Charges), c.start.Sub(now)); {
	case wait > 0:
		c.Wake(wait)
	case cost(c.Charges) == 0 || granted && now.Sub(c.start) <= Tolerance:
		return true
	case granted: // it keeps its ID, and has had its turn in the line
		c.start, c.line = time.Time{}, g.lineOf(c)
		c.misses++
		g.admit(c)
	default:
		g.nextID++
		c.id, c.line = g.nextID, g.lineOf(c)
		c.place = c.line.waiting.PushBack(c)
		g.fill(c.line)
	}
	return false
}

func (g *Gate) lineOf(c *Call) *line {
	var key uint64
	for _, charge := range c.Charges {
		key = mix(key, uint64(charge.Bucket))
	}
	if g.lines[key] == nil {
		g.lines[key] = &line{key: key}
	}
	return g.lines[key]
}

// fill admits calls of a line while its window has room.
func (g *Gate) fill(l *line) {
	for l.admitted < window && l.waiting.Len() > 0 {
		g.admit(l.waiting.Remove(l.waiting.Front()).(*Call))
	}
	if l.admitted == 0 {
		delete(g.lines, l.key)
	}
}

func (g *Gate) admit(c *Call) {
	c.line.admitted += cost(c.Charges)
	c.admitted, c.place = true, g.unsent.PushBack(c)
}

// Cancel forgets a call that has not started.
func (g *Gate) Cancel(c *Call) {
	if c.line == nil {
		return
	}
	if c.place == nil {
		g.withdrawn = append(g.withdrawn, c.id)
	}
	g.leave(c)
}

// leave takes a call out of its line.
func (g *Gate) leave(c *Call) {
	l := c.line
	switch {
	case !c.admitted:
		l.waiting.Remove(c.place)
	case c.place != nil:
		g.unsent.Remove(c.place)
	default:
		delete(g.asked, c.id)
	}
	if c.admitted {
		l.admitted -= cost(c.Charges)
	}
	c.line, c.place, c.admitted = nil, nil, false
	g.fill(l)
}

// Pause pauses a bucket here at once, and elsewhere through the next Take.
func (g *Gate) Pause(now time.Time, p Pause) {
	g.pauses.Add(now, p)
	g.newPauses.Add(now, p)
}

// Take returns what there is to tell the Arbiter. Call it soon after each of the other methods.
func (g *Gate) Take(now time.Time) Requests {
	m := Requests{Withdrawn: g.withdrawn, Pauses: g.newPauses.List(now)}
	ask := func(c *Call) { m.Calls = append(m.Calls, Request{c.id, slices.Clone(c.Charges)}) }
	if g.resend {
		m.Pauses = g.pauses.List(now)
		for _, id := range slices.Sorted(maps.Keys(g.asked)) {
			ask(g.asked[id])
		}
	}
	for g.unsent.Len() > 0 && len(g.asked) < MaxRequests {
		c := g.unsent.Remove(g.unsent.Front()).(*Call)
		c.place, g.asked[c.id] = nil, c
		ask(c)
	}
	g.withdrawn, g.newPauses, g.resend = nil, Pauses{}, false
	return m
}

// Receive handles a message.
func (g *Gate) Receive(now time.Time, m Grants) {
	if m.Resend {
		g.resend, g.origin = true, time.Time{}
	}
	g.pauses.Add(now, m.Pauses...)
	if len(m.Calls) == 0 {
		return
	}
	g.setOrigin(now, m)
	for _, grant := range m.Calls {
		if c := g.asked[grant.ID]; c != nil {
			g.leave(c)
			c.start = g.origin.Add(m.Clock + grant.Delay)
			c.Wake(max(c.start.Sub(now), 0))
		}
	}
}

// setOrigin learns from the time at which a message has arrived.
func (g *Gate) setOrigin(now time.Time, m Grants) {
	anew := g.origin.IsZero() || slices.ContainsFunc(m.Calls, func(grant Grant) bool {
		c := g.asked[grant.ID]
		return c != nil && c.misses >= maxMisses
	})
	limit := g.origin.Add(now.Sub(g.heard) / originDrift)
	if g.origin, g.heard = now.Add(-m.Clock), now; !anew && limit.Before(g.origin) {
		g.origin = limit
	}
}
