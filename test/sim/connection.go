package sim

import (
	"slices"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/lead"
)

// connection is the leader's end of a worker's stream.
type connection struct {
	leaderTerm *leaderTerm
	end        *end
	known      *lead.Connection // nil before the worker's Hello
	agent      *agent           // that has sent it
	ended      bool
}

// knows reports whether the leader has ordered an attempt or has been told about it.
func (r *leaderTerm) knows(t *attempt) bool { return t.id.Term == r.term || r.told[t.agent] }

// accept accepts a worker's connection.
func (m *master) accept(e *end) {
	if m.leaderTerm == nil {
		e.close(errNotLeader)
		return
	}
	c := &connection{leaderTerm: m.leaderTerm, end: e}
	m.leaderTerm.connections = append(m.leaderTerm.connections, c)
	e.receive = func(message any) { m.leaderTerm.do(func() { c.take(message.(*api.WorkerMessage)) }) }
	e.closed = func(why error) { c.disconnect(why) }
	m.process.every(lead.Heartbeat, func() bool {
		e.send(&api.MasterMessage{})
		return !e.over
	})
}

// take passes a worker's message to the leader.
func (c *connection) take(m *api.WorkerMessage) {
	now := c.leaderTerm.clock()
	if hello := m.GetHello(); hello != nil {
		c.agent = c.leaderTerm.world.byName[hello.GetId()].agent
		c.leaderTerm.told[c.agent] = true
		c.known = c.leaderTerm.leader.Connect(now, c, hello, func(err error) {
			// The hello of a process that has ended may arrive after that of its successor, and is rightly refused.
			if a := c.leaderTerm.world.byName[hello.GetId()].agent; err != nil && a != nil && a.incarnation == hello.GetIncarnation() {
				c.leaderTerm.world.violated(noFault, "worker %s is refused: %v", hello.GetId(), err)
			}
		})
		return
	}
	if rates := m.GetRates(); rates != nil {
		c.leaderTerm.leader.Rates(now, c.known, rates)
		return
	}
	c.leaderTerm.heard[c.agent] = true
	c.leaderTerm.leader.Heartbeat(now, c.known, m.GetHeartbeat())
}

// Send implements lead.Stream.
func (c *connection) Send(m *api.MasterMessage) {
	if start := m.GetStart(); start != nil {
		c.leaderTerm.world.attemptChecker.ordered(c.leaderTerm, start.GetAttempt())
		c.leaderTerm.world.attemptChecker.checkSlotLimit(c.leaderTerm, start.GetAttempt())
		c.leaderTerm.world.attemptChecker.orderedCalls(c.leaderTerm, start.GetAttempt())
	}
	c.leaderTerm.world.service.granted(c.leaderTerm, m.GetRates())
	c.end.send(m)
}

// Close implements lead.Stream.
func (c *connection) Close(why error) {
	c.end.close(why)
	c.leaderTerm.process.after(time.Microsecond, func() { c.disconnect(why) })
}

// disconnect tells the leader that the stream has ended.
func (c *connection) disconnect(why error) {
	if c.ended {
		return
	}
	c.ended = true
	c.leaderTerm.connections = slices.DeleteFunc(c.leaderTerm.connections, func(o *connection) bool { return o == c })
	if c.known != nil {
		c.leaderTerm.do(func() { c.leaderTerm.leader.Disconnect(c.leaderTerm.clock(), c.known, why) })
	}
}
