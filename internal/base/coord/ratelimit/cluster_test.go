package ratelimit

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "fletch/test/seed" // seeds rapid
)

// cluster is an Arbiter and Gates, in simulated time. Messages take a millisecond.
type cluster struct {
	began    time.Time
	now      time.Duration
	events   ordered[func()]
	count    uint64
	arbiter  *Arbiter
	leader   process
	steps    int // identifies the latest step that was planned
	gates    []*process
	travel   time.Duration
	messages int
	starts   []start
}

// process can be stalled. It then does all that was due in order.
type process struct {
	*Gate
	source  Source
	stalled time.Duration // until when
	sending bool
}

type start struct {
	at      time.Duration
	gate    int
	charges []Charge
}

func newCluster(gates int) *cluster {
	c := &cluster{began: time.Unix(1000, 0), travel: ms}
	c.arbiter = NewArbiter(c.began, false)
	for i := range gates {
		c.gates = append(c.gates, &process{Gate: NewGate(uint64(i) << 32), source: Source{Worker: strconv.Itoa(i)}})
	}
	return c
}

func (c *cluster) clock() time.Time { return c.began.Add(c.now) }

func (c *cluster) after(p *process, d time.Duration, f func()) {
	run := func() {
		if p != nil && p.stalled > c.now {
			c.after(p, p.stalled-c.now, f)
		} else {
			f()
		}
	}
	c.count++
	(&entry[func()]{value: &run, rank: c.count}).move(&c.events, c.now+d)
}

func (c *cluster) run(until time.Duration) {
	for c.events.first() <= until {
		e := c.events[0]
		e.remove()
		c.now = e.at
		(*e.value)()
	}
	c.now = until
}

// call makes one call, and then calls then.
func (c *cluster) call(gate int, charges []Charge, then func()) {
	p, call := c.gates[gate], &Call{Charges: charges}
	call.Wake = func(after time.Duration) {
		c.after(p, after, func() {
			if p.Try(c.clock(), call) {
				c.starts = append(c.starts, start{c.now, gate, charges})
				then()
			}
			c.send(p)
		})
	}
	call.Wake(0)
}

// loop keeps a number of calls going, each of which takes some time.
func (c *cluster) loop(gate, concurrency int, takes time.Duration, charges ...Charge) {
	var next func()
	next = func() { c.call(gate, charges, func() { c.after(c.gates[gate], takes, next) }) }
	for range concurrency {
		next()
	}
}

func (c *cluster) send(p *process) {
	if p.sending {
		return
	}
	p.sending = true
	c.after(p, sendInterval, func() {
		p.sending = false
		if m := p.Take(c.clock()); m.Len() > 0 {
			c.messages++
			c.after(&c.leader, c.travel, func() {
				c.arbiter.Receive(c.clock(), p.source, m)
				c.step()
			})
		}
	})
}

func (c *cluster) step() {
	_, wake := c.arbiter.Advance(c.clock(), func(to Source, m Grants) {
		c.messages++
		p := c.gates[slices.IndexFunc(c.gates, func(p *process) bool { return p.source == to })]
		c.after(p, c.travel, func() {
			p.Receive(c.clock(), m)
			c.send(p)
		})
	})
	c.steps++
	if step := c.steps; !wake.IsZero() {
		c.after(&c.leader, wake.Sub(c.clock()), func() {
			if step == c.steps {
				c.step()
			}
		})
	}
}

func (c *cluster) startsOf(gate int) (n int) {
	for _, s := range c.starts {
		if s.gate == gate {
			n++
		}
	}
	return n
}

// excess returns the most by which the calls of a bucket in any interval, without the most costly one, cost more than its length.
func (c *cluster) excess() (most time.Duration) {
	type state struct{ debt, at, largest time.Duration }
	buckets := map[Bucket]state{}
	for _, s := range c.starts {
		for _, charge := range s.charges {
			b := buckets[charge.Bucket]
			b = state{max(b.debt-(s.at-b.at), 0) + charge.Cost, s.at, max(b.largest, charge.Cost)}
			buckets[charge.Bucket], most = b, max(most, b.debt-b.largest)
		}
	}
	return most
}

// TestProperties checks that all calls start, within their limits, and that nothing is left of them.
func TestProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := newCluster(3)
		millis := func(most int) time.Duration { return time.Duration(rapid.IntRange(0, most).Draw(t, "ms")) * ms }
		calls := rapid.IntRange(1, 100).Draw(t, "calls")
		for range calls {
			var charges []Charge
			for _, b := range rapid.SliceOfNDistinct(rapid.IntRange(0, 4), 1, 3, rapid.ID).Draw(t, "buckets") {
				charges = append(charges, Charge{Bucket(b), millis(300)})
			}
			gate := rapid.IntRange(0, 2).Draw(t, "gate")
			c.after(nil, millis(2000), func() { c.call(gate, charges, func() {}) })
		}
		allowed := time.Duration(0)
		if rapid.Bool().Draw(t, "stalls") {
			for gate := range c.gates { // so that they know the Arbiter's clock
				c.call(gate, []Charge{{9, 1}}, func() {})
				calls++
			}
			p, lasts := rapid.SampledFrom(append(c.gates, &c.leader)).Draw(t, "stalled"), millis(500)
			c.after(nil, 10*ms+millis(2000), func() { p.stalled = c.now + lasts })
			allowed = Tolerance + 3*time.Second/originDrift
		}
		c.run(time.Minute)
		c.step()
		if len(c.starts) != calls || c.excess() > allowed {
			t.Fatalf("%d of %d calls have started, %v beyond a limit", len(c.starts), calls, c.excess())
		}
		if a := c.arbiter; len(a.requests)+len(a.delayed)+len(a.buckets.all)+len(a.buckets.due)+len(a.buckets.sizes)+a.buckets.size > 0 {
			t.Fatalf("the Arbiter keeps %+v", a)
		}
		for _, p := range c.gates {
			if len(p.lines)+len(p.asked)+p.unsent.Len() > 0 {
				t.Fatalf("a Gate keeps %+v", p.Gate)
			}
		}
	})
}

// TestStalls has little more concurrency than the limit needs, and five stalls a second.
func TestStalls(t *testing.T) {
	const cost, lasts = 2050 * time.Microsecond, 20 * time.Second
	c, random := newCluster(4), rand.New(rand.NewPCG(1, 2))
	for gate := range c.gates {
		c.loop(gate, 16, 100*ms, Charge{1, cost})
	}
	for c.now < lasts {
		c.run(c.now + 200*ms)
		append(c.gates, &c.leader)[random.IntN(5)].stalled = c.now + time.Duration(random.IntN(40))*ms
	}
	if share := float64(len(c.starts)) * float64(cost) / float64(lasts); share < 0.975 || c.excess() > Tolerance+ms {
		t.Errorf("calls start at %.3f of the rate, and up to %v beyond it", share, c.excess())
	}
}

func TestHighRate(t *testing.T) {
	c := newCluster(4)
	for gate := range c.gates {
		c.loop(gate, 2500, 100*ms, Charge{1, 50 * time.Microsecond})
	}
	c.run(2 * time.Second)
	if len(c.starts) < 39_900 || len(c.starts) > 40_000 || c.messages > 500 {
		t.Errorf("%d calls start in two seconds, with %d messages", len(c.starts), c.messages)
	}
}

func TestTurns(t *testing.T) {
	c := newCluster(2)
	c.loop(0, 5000, 0, Charge{1, 2 * ms})
	c.loop(1, 100, 0, Charge{1, 2 * ms})
	c.run(10 * time.Second)
	if many, few := c.startsOf(0), c.startsOf(1); few < many*9/10 {
		t.Errorf("a process with many calls starts %d, and one with few %d", many, few)
	}
}

// TestTwoBusyBuckets has calls that need two buckets, each of which others keep busy, so that they are never free at the same time.
func TestTwoBusyBuckets(t *testing.T) {
	c := newCluster(3)
	c.loop(0, 3, 0, Charge{1, time.Second})
	c.after(nil, 500*ms, func() { c.loop(1, 3, 0, Charge{2, time.Second}) })
	c.after(nil, time.Second, func() { c.loop(2, 1, 0, Charge{1, time.Second}, Charge{2, time.Second}) })
	c.run(time.Minute)
	if c.startsOf(2) < 10 || c.excess() > 0 {
		t.Errorf("%d of them start, and calls are %v beyond a limit", c.startsOf(2), c.excess())
	}
}

// TestKeys has a limit for each of many hosts, under one for all.
func TestKeys(t *testing.T) {
	c := newCluster(2)
	for host := range 10_000 {
		c.loop(host%2, 2, 0, Charge{0, 200 * time.Microsecond}, Charge{Bucket(1 + host), time.Second})
	}
	c.run(4 * time.Second)
	if len(c.starts) < 19_900 || c.excess() > 0 {
		t.Errorf("%d calls start, %v beyond a limit", len(c.starts), c.excess())
	}
}

// TestLateGrant stalls a process at the start of a call, whose cost must not be paid twice.
func TestLateGrant(t *testing.T) {
	c := newCluster(1)
	c.loop(0, 1, 0, Charge{1, time.Minute})
	c.run(time.Minute - 10*ms)
	c.gates[0].stalled = time.Minute + time.Second
	c.run(3 * time.Minute)
	if len(c.starts) != 3 || c.starts[1].at > time.Minute+2*time.Second || c.excess() > 0 {
		t.Errorf("the calls are %v", c.starts)
	}
}

func TestSlowerNetwork(t *testing.T) {
	c := newCluster(1)
	c.loop(0, 1, 0, Charge{1, 10 * ms})
	c.run(time.Second)
	c.travel, c.starts = 500*ms, nil
	if c.run(10 * time.Second); len(c.starts) == 0 || c.starts[len(c.starts)-1].at < 8*time.Second {
		t.Errorf("calls have stopped: %v", c.starts)
	}
}

// TestManyLines has more calls than a Gate may ask for at once, or an Arbiter would take.
func TestManyLines(t *testing.T) {
	const calls = 2*MaxRequests + 1
	c := newCluster(1)
	for i := range calls {
		c.call(0, []Charge{{0, 100 * time.Microsecond}, {Bucket(1 + i), 1}}, func() {})
	}
	c.arbiter.Receive(c.clock(), Source{}, Requests{Pauses: []Pause{{0, time.Second}}})
	if c.run(time.Minute); len(c.starts) != calls {
		t.Errorf("%d of %d calls start", len(c.starts), calls)
	}
}
