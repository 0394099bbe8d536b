package sim

import (
	"errors"
	"fmt"
	"time"

	"fletch/internal/cluster/api"
)

// link maintains an agent's stream to the leader. It keeps looking for the leader among the masters.
type link struct {
	agent          *agent
	wait           time.Duration // before the next try
	welcomeTimeout time.Duration // with a master that has not welcomed the worker yet
	searches       int           // number of searches; a new one, or a connection, ends the one before
	looking        bool          // the latest search is still running

	session  int  // number of connections
	end      *end // nil while there is no connection
	address  string
	welcomed bool
	heard    time.Duration
	every    time.Duration // between heartbeats
	late     time.Duration // after which other masters are asked whether they lead
	silence  time.Duration // after which the master is abandoned
	telling  bool          // news will be sent soon
}

const (
	firstBackoff = 20 * time.Millisecond
	maxBackoff   = 200 * time.Millisecond
	welcomeWait  = 10 * time.Second
	lateWelcome  = 500 * time.Millisecond
	callWait     = 10 * time.Second // after which a call over a dead connection is abandoned
)

var errSilent = errors.New("the master is silent")

func newLink(a *agent) *link { return &link{agent: a, wait: firstBackoff, welcomeTimeout: welcomeWait} }

// find repeatedly asks all masters except the current one which of them leads, and connects to the first that says that it does.
func (l *link) find() {
	l.searches++
	l.looking = true
	for _, m := range l.agent.world.masters {
		if m.name != l.address {
			l.consult(m.name, l.searches, firstBackoff)
		}
	}
}

// consult asks one master whether it leads, until the search has ended.
func (l *link) consult(address string, search int, pause time.Duration) {
	a := l.agent
	answered := false
	next := func(leads bool) {
		switch {
		case answered || !l.looking || search != l.searches:
		case leads:
			l.drop(fmt.Errorf("master %s leads", address))
			l.open(address)
		default:
			answered = true
			a.process.after(a.world.between(pause/2, 3*pause/2), func() {
				if l.looking && search == l.searches {
					l.consult(address, search, min(2*pause, maxBackoff))
				}
			})
		}
	}
	a.process.after(callWait, func() { next(false) })
	a.world.network.call(a.process, address, func(served any, answer func(any)) { answer(served.(*master).leads()) },
		func(leads any, err error) { next(err == nil && leads.(bool)) })
}

// open begins a stream to a master.
func (l *link) open(master string) {
	a := l.agent
	l.session++
	session := l.session
	l.looking, l.address, l.heard, l.late, l.silence = false, master, a.world.now, lateWelcome, l.welcomeTimeout
	l.watch(lateWelcome)
	a.world.network.connect(a.process, master, func(e *end, err error) {
		switch {
		case session != l.session: // too late
			if err == nil {
				e.close(errSilent)
			}
		case err != nil:
			l.lose(err)
		default:
			l.end = e
			e.closed, e.receive = l.lose, func(m any) { l.take(m.(*api.MasterMessage)) }
			e.send(&api.WorkerMessage{Message: &api.WorkerMessage_Hello{Hello: a.hello()}})
		}
	})
}

// watch regularly checks whether the master is late. Then it asks other masters, or abandons this one.
func (l *link) watch(every time.Duration) {
	a, session := l.agent, l.session
	a.process.every(every, func() bool {
		switch quiet := a.world.now - l.heard; {
		case session != l.session:
			return false
		case quiet >= l.silence:
			l.welcomeTimeout *= 2
			l.lose(errSilent)
			return false
		case quiet >= l.late && !l.looking:
			l.find()
		}
		return true
	})
}

// take takes a message of the master.
func (l *link) take(m *api.MasterMessage) {
	a := l.agent
	if l.welcomed {
		l.heard, l.looking = a.world.now, false
		a.obey(m)
		return
	}
	welcome := m.GetWelcome()
	if welcome == nil {
		return // it is there, but has not registered this worker yet
	}
	if err := a.welcome(welcome); err != nil {
		l.lose(err)
		return
	}
	a.world.happened(a.id, "connected", fmt.Sprintf("%s, term %d, epoch %d", l.address, welcome.GetTerm(), welcome.GetEpoch()))
	l.welcomed, l.looking, l.heard, l.wait, l.welcomeTimeout = true, false, a.world.now, firstBackoff, welcomeWait
	l.every = time.Duration(welcome.GetHeartbeatMillis()) * time.Millisecond
	l.late, l.silence = l.every*3/2, time.Duration(welcome.GetSilenceMillis())*time.Millisecond
	session := l.session
	l.tell()
	a.process.every(l.every, func() bool {
		if session == l.session {
			l.tell()
		}
		return session == l.session
	})
}

// news makes the link report the ends of attempts at once.
func (l *link) news() {
	if l.telling || !l.welcomed {
		return
	}
	l.telling = true
	l.agent.process.after(0, func() {
		if l.telling = false; l.welcomed {
			l.tell()
		}
	})
}

func (l *link) tell() {
	l.end.send(&api.WorkerMessage{Message: &api.WorkerMessage_Heartbeat{Heartbeat: l.agent.heartbeat()}})
}

// drop ends the connection.
func (l *link) drop(why error) {
	if l.end != nil {
		l.end.close(why)
	}
	if l.welcomed {
		l.agent.world.happened(l.agent.id, "disconnected", why.Error())
	}
	l.session++
	l.end, l.welcomed, l.looking, l.address = nil, false, false, ""
}

// lose ends the connection, and looks for the leader after a pause.
func (l *link) lose(why error) {
	a := l.agent
	l.drop(why)
	session := l.session
	a.process.after(a.world.between(l.wait/2, 3*l.wait/2), func() {
		if session == l.session {
			l.find()
		}
	})
	l.wait = min(2*l.wait, maxBackoff)
}
