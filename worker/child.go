package worker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/internal/base/coord/queue"
	"fletch/internal/base/sys/confine"
	"fletch/internal/cluster/api"
)

// child is an executor process as the agent sees it. An actor runs it. Messages for it wait in out until it reads them.
type child struct {
	dir          string // its working and temporary directory
	view         string // confine.Sandbox.View when it was started
	hasInit      bool   // it runs in namespaces, below an init process
	data         string // where it sees its job's directory; empty if it is not confined, and so sees all directories
	program      string // SHA-256 of the program that it runs; empty for this one
	env          jobEnvironment
	out          *queue.Queue[*api.AgentMessage]
	printed      printed
	process      process
	connected    chan struct{} // closed after its Hello
	hungUp       chan struct{} // closed when its stream has ended
	ending       chan struct{} // closed by end
	endOnce      sync.Once
	outputs      atomic.Pointer[jobOutputs] // of its job; nil for a spare
	profile      atomic.Pointer[jobLog]     // where its CPU profile goes; nil unless one is expected
	cpuNanos     atomic.Int64               // its CPU time at the last reading
	programBytes atomic.Int64               // the memory of the programs that it has started, likewise
	hiding       *queue.Queue[[]string]     // directories to hide from it
	hidden       chan struct{}              // closed when the first of these lists is hidden
	cpuShares    chan cpuShare              // from the loop to its actor; holds one, and is never closed

	// The loop owns the fields below.

	job        *job          // nil for a spare
	assigned   time.Time     // when it got its job
	unused     bool          // it got its job for a preload, and has had no attempt
	loaded     bool          // it has loaded its job
	plugin     string        // SHA-256 of the plugin that it was given; empty if there is none
	graph      *api.Graph    // that it was given
	stages     bool          // it was given the job's stages; until then it only performs steps
	loadBy     time.Time     // the deadline for loading; zero unless it is loading
	access     []string      // the tickets and servers that it was given last
	granted    int64         // what it was allowed when it loaded its job
	limit      int64         // its current share of the memory
	asked      int64         // what it has for its tasks in addition
	lowered    time.Time     // when their sum was last lowered
	resident   int64         // bytes, at the last check
	mapped     int64         // the part of it that is mapped from files
	inner      int           // the PID of the program in its sandbox; zero before it is known
	killReason *killReason   // why the loop has killed it; nil otherwise
	dumping    time.Time     // since when it prints its stacks, before it is killed; zero otherwise
	cpu        cpuShare      // that was last sent
	trackedCPU time.Duration // see trackCPU
	rates      childRates
	traffic    childTraffic
	stacks     map[string]*stackRequest // by attempt
}

func newChild(dir, data, program string) *child {
	return &child{
		dir: dir, data: data, program: program, out: queue.New[*api.AgentMessage](),
		connected: make(chan struct{}), hungUp: make(chan struct{}), ending: make(chan struct{}),
		hiding: queue.New[[]string](), hidden: make(chan struct{}), stacks: map[string]*stackRequest{}, cpuShares: make(chan cpuShare, 1),
	}
}

// send queues a message for the executor.
func (c *child) send(m *api.AgentMessage) { c.out.Put(m) }

// hasConnected reports whether the program has sent its Hello.
func (c *child) hasConnected() bool {
	select {
	case <-c.connected:
		return true
	default:
		return false
	}
}

// pid returns the ID of the process that runs the job's code, or zero. In namespaces that is a child of the init process, and the first call after its
// Hello also applies limitCrashDamage to it.
func (c *child) pid() int {
	if !c.hasInit {
		return c.process.pid()
	}
	if c.inner == 0 && c.hasConnected() {
		if c.inner = confine.Program(c.process.pid()); c.inner != 0 {
			limitCrashDamage(c.inner)
		}
	}
	return c.inner
}

// end tells the executor to end. It has timeToEnd to do so.
func (c *child) end() {
	c.endOnce.Do(func() {
		close(c.ending)
		c.out.Close()
	})
}

// exit says how an executor ended.
type exit struct {
	status    syscall.WaitStatus
	err       error  // why there was no process, or why its actor killed it
	dump      string // of the Go runtime, if there is one
	last      string // what it printed last
	idle      bool   // it had no job
	oomKilled bool   // the kernel has killed it because the executors' memory was used up
	// noThread says that the Go runtime has given up because the kernel refused a thread.
	noThread    bool
	beforeHello bool // it ended before its Hello, so it has not run a job's code
}

// run starts the process and serves it. It returns after the process, and all that it has started, have ended. When ctx
// ends, it ends the process.
func (c *child) run(ctx context.Context, w *Worker, host executorHost) (x exit) {
	if err := os.Mkdir(c.dir, 0o700); err != nil {
		return exit{err: err}
	}
	shipped, err := c.env.unpack(ctx, c.dir)
	if err != nil {
		return exit{err: errors.Join(err, os.RemoveAll(c.dir))}
	}
	defer func() {
		c.warnOfLeftFiles(shipped)
		if err := os.RemoveAll(c.dir); err != nil {
			w.config.Log.Warn("could not remove an executor's directory", "dir", c.dir, "error", err)
		}
	}()
	limits, err := w.groups.New()
	if err != nil {
		return exit{err: fmt.Errorf("limit an executor: %w", err)}
	}
	defer func() {
		x.oomKilled = limits.OOMKilled()
		if err := limits.Close(); err != nil {
			w.config.Log.Warn("could not remove an executor's control group", "error", err)
		}
	}()
	masker, stopHiding, err := c.startHiding(w)
	if err != nil {
		return exit{err: fmt.Errorf("confine an executor: %w", err)}
	}
	defer stopHiding()
	socks, err := newSockets()
	if err != nil {
		return exit{err: err}
	}
	if err := c.process.start(w.spawner, w.executable(c.program), c.dir, w.prepareCommand(c, limits, masker), socks.theirs, &c.printed); err != nil {
		return exit{err: errors.Join(err, socks.close())}
	}
	if err := socks.started(); err != nil {
		w.config.Log.Warn("could not close a socket", "error", err)
	}

	var group errgroup.Group
	server := newExecutorServer(c, socks, host)
	group.Go(func() error { return server.serve() })
	exited := make(chan struct{}) // closed when x.status is set
	group.Go(func() error {
		defer close(exited)
		var err error
		x.status, err = c.process.wait(w.config.waits.drain)
		if c.hasInit {
			x.status = confine.Status(x.status)
		}
		return err
	})
	group.Go(func() error {
		c.applyCPU(w, limits, exited)
		return nil
	})
	group.Go(func() error {
		w.usage.meter(c, exited)
		return nil
	})
	reason := c.supervise(ctx, w, exited)
	server.stop()
	if err := errors.Join(group.Wait(), socks.close()); err != nil {
		w.config.Log.Warn("an executor's end was not clean", "error", err)
	}
	x.err, x.beforeHello = reason, !c.hasConnected()
	c.printed.explain(&x)
	return x
}

// warnOfLeftFiles adds a line to the job's log if its functions have left files in their working directory. That directory
// is deleted, and they may have meant the files to stay.
func (c *child) warnOfLeftFiles(shipped map[string]bool) {
	log := c.printed.log()
	entries, err := os.ReadDir(c.dir)
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return shipped[e.Name()] })
	if log == nil || err != nil || len(entries) == 0 {
		return
	}
	log.add("WARN", fmt.Sprintf("files in the functions' working directory are deleted, such as %s: write records to a sink, "+
		"or files to an absolute path", c.env.mask.Text(entries[0].Name())))
}

// errHungUp is why an executor was killed that has closed its connection, or whose connection was closed because it did
// not answer pings.
var errHungUp = errors.New("it closed its connection to the agent without exiting, or it did not answer for a minute: was it stopped?")

// supervise makes sure that the process ends, and returns after it has. If it had to kill the process, the error says
// why. There is no error if the loop or the process itself wanted the end.
func (c *child) supervise(ctx context.Context, w *Worker, exited <-chan struct{}) (reason error) {
	waits := &w.config.waits
	helloTimer := time.NewTimer(waits.hello)
	defer helloTimer.Stop()
	late := time.NewTimer(0)
	defer late.Stop()
	<-late.C
	connected, hungUp, ending, done := c.connected, c.hungUp, c.ending, ctx.Done()
	for {
		select {
		case <-exited:
			return reason
		case <-connected:
			connected = nil
			helloTimer.Stop()
		case <-helloTimer.C:
			reason = fmt.Errorf("the executor did not connect within %v", waits.hello)
			c.process.kill()
		case <-hungUp:
			hungUp = nil
			late.Reset(c.timeToEnd(ctx, waits))
		case <-ending:
			ending = nil
			late.Reset(c.timeToEnd(ctx, waits))
		case <-done:
			done = nil
			c.end()
			late.Reset(waits.end)
		case <-late.C:
			if ending != nil {
				reason = errHungUp
			}
			c.process.kill()
		}
	}
}

// timeToEnd returns how long the process may take to end. It encodes and sends its profile only then, but a worker that exits can't wait for that.
func (c *child) timeToEnd(ctx context.Context, w *waits) time.Duration {
	if c.profile.Load() != nil && ctx.Err() == nil {
		return w.end + w.profile
	}
	return w.end
}

// dumpAndKill makes the executor print its stacks and exit. It is killed if that takes longer than wait.
func (c *child) dumpAndKill(wait time.Duration) {
	c.dumping = time.Now()
	c.printed.forget()
	c.process.quit()
	time.AfterFunc(wait, c.process.kill)
}
