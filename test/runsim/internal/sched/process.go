package sched

import (
	"cmp"
	"context"
	cryptorand "crypto/rand"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// Program is what a process runs.
type Program interface {
	// Enter installs the process's view of the world in global variables, until leave is called.
	Enter() (leave func())
	// Main is the body of the process. Once that is killed, all its calls fail, and Main has to return.
	Main(ctx context.Context, p *Process)
	// Ended is called while no process runs.
	Ended(killed bool)
}

// Call describes a request of a process.
type Call struct {
	Name, Target string
	Writes       bool
	Remote       bool // it crosses a network
	Commits      bool // it would make rows visible in an output
}

// Process is a simulated process.
type Process struct {
	scheduler *Scheduler
	program   Program
	number    uint64
	injector  injector
	entropy   entropy

	// The scheduler and the bubble's root goroutine hand control to each other through these unbuffered channels.
	// parked is closed when the bubble has ended.
	resumed, parked chan struct{}
	parkedAt        time.Time
	frozen, stalled bool
	doomed, dead    bool // doomed: a fault asks the scheduler to kill it
	returned        bool // from Main

	cancel  context.CancelFunc // of Main
	arrived chan struct{}      // wakes the root goroutine; capacity 1, never closed
	mu      sync.Mutex         // guards the following while goroutines of Main run
	pending []*request
	spare   []*request // their calls have returned
}

// request is a call whose goroutine waits for its turn.
type request struct {
	Call
	perform func() error
	due     time.Time
	reply   chan error // capacity 1
}

// Start starts a process, which makes no call before the scheduler runs. The seed orders the calls from now on.
func (s *Scheduler) Start(program Program, fault Fault, seed uint64) *Process {
	s.started++
	p := &Process{
		scheduler: s,
		program:   program,
		number:    s.started,
		injector:  injector{Fault: fault},
		resumed:   make(chan struct{}),
		parked:    make(chan struct{}),
	}
	s.live, s.random, s.burst = append(s.live, p), rand.New(rand.NewPCG(seed, 0)), 0
	go func() {
		defer close(p.parked)
		<-p.resumed
		synctest.Test(s.t, p.root)
	}()
	p.resume()
	return p
}

// Hit reports whether the process's fault has happened.
func (p *Process) Hit() bool { return p.injector.fired }

// Alive reports whether the process has neither ended nor been killed.
func (p *Process) Alive() bool { return !p.dead }

var errKilled = errors.New("the process was killed")

// Do waits for the turn of a call. It returns the result of perform, unless a fault interferes. perform must not
// block. If the call is remote, it may be performed twice, or after Do has returned.
func (p *Process) Do(c Call, perform func() error) error {
	if p.dead {
		time.Sleep(time.Second) // so that loops of retries reach their deadlines
		return errKilled
	}
	r := p.enqueue(c, perform)
	p.wake()
	err := <-r.reply
	p.mu.Lock()
	defer p.mu.Unlock()
	p.spare = append(p.spare, r)
	return err
}

func (p *Process) enqueue(c Call, perform func() error) *request {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.spare) == 0 {
		p.spare = append(p.spare, &request{reply: make(chan error, 1)})
	}
	r := p.spare[len(p.spare)-1]
	p.spare = p.spare[:len(p.spare)-1]
	*r = request{Call: c, perform: perform, reply: r.reply}
	p.pending = append(p.pending, r)
	return r
}

func (p *Process) wake() {
	select {
	case p.arrived <- struct{}{}:
	default:
	}
}

func (p *Process) ready() bool { return !p.dead && !p.frozen && !p.parkedAt.After(p.scheduler.now) }

// resume runs the process until it parks again.
func (p *Process) resume() {
	defer p.program.Enter()()
	system := cryptorand.Reader
	defer func() { cryptorand.Reader = system }()
	cryptorand.Reader = p.entropy.next(p.number)
	p.resumed <- struct{}{}
	<-p.parked
}

// root is the root goroutine of the bubble.
func (p *Process) root(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	p.cancel, p.arrived = cancel, make(chan struct{}, 1)
	p.catchUp()
	var main sync.WaitGroup
	main.Go(func() {
		p.program.Main(ctx, p)
		p.returned = true
		p.wake()
	})
	for p.park(); !p.dead; p.park() {
		p.catchUp()
		p.serve(p.next())
	}
	cancel()
	for _, r := range p.pending {
		r.reply <- errKilled
	}
	main.Wait()
	time.Sleep(patience) // the clock stops when root returns, and abandoned calls may still need it
}

// catchUp advances the bubble's clock to that of the scheduler.
func (p *Process) catchUp() {
	time.Sleep(time.Until(p.scheduler.now))
	synctest.Wait()
}

// park waits until a call is due or Main has returned, and then for the scheduler. If neither ever happens, it parks
// at a time that the scheduler does not reach.
func (p *Process) park() {
	limit := time.Now().Add(24 * time.Hour)
	for synctest.Wait(); !p.returned && !slices.ContainsFunc(p.pending, (*request).isDue); synctest.Wait() {
		if len(p.pending) > 0 { // only one call is ever stalled
			limit = p.pending[0].due
		} else if !time.Now().Before(limit) {
			break
		}
		select {
		case <-p.arrived:
		case <-time.After(time.Until(limit)):
		}
	}
	p.parkedAt = time.Now()
	if !p.scheduler.extendStep(p) {
		p.parked <- struct{}{}
		<-p.resumed
	}
}

func (r *request) isDue() bool { return !r.due.After(time.Now()) }

// next chooses a call that is due. Their order of arrival depends on Go's scheduler, so it sorts them first.
func (p *Process) next() *request {
	if len(p.pending) == 1 {
		return p.pending[0]
	}
	due := slices.DeleteFunc(slices.Clone(p.pending), func(r *request) bool { return !r.isDue() })
	slices.SortStableFunc(due, func(a, b *request) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Target, b.Target))
	})
	return due[p.scheduler.random.IntN(len(due))]
}

// answer lets the goroutine of a call continue.
func (p *Process) answer(r *request, err error) {
	if s := p.scheduler; s.trace != nil {
		s.tracef("p%d %d+%d %s %s: %v", p.number, p.injector.commits, p.injector.calls-1, r.Name, r.Target, err)
	}
	p.pending = slices.DeleteFunc(p.pending, func(other *request) bool { return other == r })
	r.reply <- err
}
