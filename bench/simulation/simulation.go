// Package simulation estimates how long a job takes on more cores than the machine has. It runs the listing, each task and the publishing one
// at a time, and measures their CPU time. The real planner, state machine and scheduler assign the tasks to simulated cores on a virtual clock.
//
// The simulation shows whether the work is divided well. It can't show contention for locks, caches or memory bandwidth, and it leaves out
// the time that a job waits for its disk. The garbage collector's time counts towards the task during which it runs.
package simulation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow/memory"
	"golang.org/x/sync/errgroup"

	"fletch/engine"
	"fletch/engine/coro"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/machine"
	"fletch/internal/driver/commit/steps"
	"fletch/internal/driver/control/planlog"
	"fletch/master/schedule"
	"fletch/master/state"
	"fletch/shuffle"
	"fletch/worker/attempt"
)

const (
	jobID = "simulated"
	// poolBytes is the memory pool of the simulated machine. Only one task at a time really uses it.
	poolBytes  = 8 << 30
	blockBytes = 1 << 30
)

// Result is the outcome of a simulation.
type Result struct {
	Elapsed time.Duration // on the virtual clock
	Work    time.Duration // the CPU time of all parts
	Tasks   int
	Serial  []Part // the longest first
}

// Part is work that more cores would not shorten. Parts of different stages may overlap.
type Part struct {
	Name string
	Time time.Duration
}

// simulation is the event loop of package local, on a virtual clock.
type simulation struct {
	machine    *state.Machine
	scheduler  *schedule.Scheduler
	coroutines *coro.Scheduler
	attempts   *attempt.Job
	tables     *tables
	producers  map[int]map[int][]shuffle.Producer // by stage

	now     time.Duration
	work    time.Duration
	started int
	running []running
	serial  map[string]time.Duration
}

// running is an attempt that has really ended, but not yet on the virtual clock.
type running struct {
	commit state.Commit
	end    time.Duration
}

// Run runs a job without loops, calls or connectors, and returns its time on so many cores. The job must not be used again. The process must do
// nothing else meanwhile, because all its CPU time is counted. Intermediate data goes to the directory temp.
func Run(ctx context.Context, job *engine.Job, cores int, temp string) (_ Result, err error) {
	s := &simulation{machine: state.New(), scheduler: schedule.New(), tables: observeTables(job.Program()), serial: map[string]time.Duration{}}
	s.producers = map[int]map[int][]shuffle.Producer{}
	s.scheduler.Put(schedule.Worker{ID: "machine", Slots: cores})
	s.attempts = &attempt.Job{
		Program: job.Program(), Outputs: map[int]publish.Output{}, Memory: memory.NewGoAllocator(), Pool: budget.NewPool(poolBytes, cores, cores),
		TempDir: temp, MaxLineBytes: 16 << 20, FewParts: true,
	}
	if s.coroutines, err = coro.New(coro.Config{Runners: 1, BlockedAfter: time.Hour}); err != nil {
		return Result{}, err
	}
	if s.attempts.Shuffle, err = shuffle.NewStore(shuffle.Config{Dir: temp, MemoryBytes: blockBytes}); err != nil {
		return Result{}, err
	}
	ctx, stop := context.WithCancel(ctx)
	var g errgroup.Group
	g.Go(func() error { return s.coroutines.Run(ctx) })
	defer func() {
		stop()
		err = errors.Join(err, g.Wait(), s.attempts.Shuffle.Close())
		for _, output := range s.attempts.Outputs {
			err = errors.Join(err, output.Abort())
		}
	}()
	err = s.submit(ctx, job, cores)
	for err == nil && !s.job().Status.Ended() {
		err = s.step(ctx)
	}
	if err != nil {
		return Result{}, err
	}
	return s.result(), s.job().Err()
}

func (s *simulation) job() *state.Job { return s.machine.Job(jobID) }

func (s *simulation) time() time.Time { return time.Unix(0, 0).Add(s.now) }

// serially does work of the event loop, and advances the clock by its time.
func (s *simulation) serially(name string, work func() error) error {
	before := machine.CPUTime()
	err := work()
	took := machine.CPUTime() - before
	s.now += took
	s.work += took
	s.serial[name] += took
	return err
}

func (s *simulation) apply(c state.Command) error {
	_, err := s.machine.Apply(c)
	return err
}

// submit lists the inputs, opens the outputs and plans the job.
func (s *simulation) submit(ctx context.Context, job *engine.Job, cores int) error {
	c := state.Submit{ID: jobID, Settings: state.Settings{MaxUser: 1}, At: s.time()}
	err := s.serially("listing", func() error {
		graph, err := job.Graph()
		if err != nil {
			return err
		}
		graph.Run = &plan.RunSpec{Lease: plan.DefaultLease}
		listing, _, err := (&steps.Job{ID: jobID, Graph: graph, Program: job.Program()}).List(ctx, 0)
		if err != nil {
			return err
		}
		c.Graph, c.Splits = listing.Graph(graph), listing.Splits
		for _, n := range c.Graph.Nodes {
			if n.WritesFiles() {
				output, err := publish.NewOutput(jobID, *n.Sink)
				if err != nil {
					return err
				}
				s.attempts.Outputs[n.ID] = output
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return s.serially("planning", func() (err error) {
		if c.Plan, err = planlog.New().ForSlots(cores).Plan(c.Graph, c.Splits, c.Settings); err != nil {
			return err
		}
		s.attempts.Graph, s.attempts.Stages = c.Graph, plan.Executed(c.Plan.Stages)
		return s.apply(c)
	})
}

// step performs the job's next action. If there is none, it fills the free cores and waits for the first attempt to end.
func (s *simulation) step(ctx context.Context) error {
	switch j := s.job(); j.NextAction {
	case state.NoAction:
		if err := s.assign(ctx); err != nil {
			return err
		}
		return s.endFirst()
	case state.ActionPlan:
		return s.serially("planning", func() error { return s.apply(planlog.New().Next(j, s.time())) })
	case state.ActionCommit:
		return s.serially("publishing", func() error { return s.apply(state.Publish{Job: jobID, At: s.time()}) })
	default:
		return s.serially("publishing", func() error {
			parts := j.Parts()
			for sink, output := range s.attempts.Outputs {
				if err := output.Publish(parts[sink]); err != nil {
					return err
				}
			}
			return s.apply(state.Published{Job: jobID, At: s.time()})
		})
	}
}

// assign runs the attempts that the scheduler starts now.
func (s *simulation) assign(ctx context.Context) error {
	var starts []schedule.Start
	s.serially("event loop", func() error { //nolint:errcheck // it can't fail
		starts = s.scheduler.Assign(s.machine.Active(), schedule.Args{Now: s.time(), Term: 1, Next: uint64(s.started)}).Starts
		return nil
	})
	together := map[int]int{} // by stage
	for i := range starts {
		together[starts[i].Task.Stage]++
	}
	for i := range starts {
		if err := s.start(ctx, &starts[i], together[starts[i].Task.Stage]); err != nil {
			return fmt.Errorf("%s: %w", starts[i].Attempt, err)
		}
	}
	s.started += len(starts)
	s.tables.keepOnly(func(stage int) bool {
		return slices.ContainsFunc(s.running, func(r running) bool { return r.commit.Attempt.Stage == stage })
	})
	return nil
}

// start runs one of so many attempts of a stage that start together, and notes when it ends on the virtual clock.
func (s *simulation) start(ctx context.Context, start *schedule.Start, together int) error {
	stage := start.Task.Stage
	spec := attempt.Spec{Name: start.Attempt.String(), Task: start.Task, Producers: s.producersOf(stage), Log: slog.New(slog.DiscardHandler)}
	r, ended := running{commit: state.Commit{Attempt: start.Attempt}}, make(chan error, 1)
	shared, before := s.tables.begin(stage), machine.CPUTime()
	s.attempts.Start(ctx, s.coroutines, jobID, spec, func(result plan.Result, err error) {
		r.commit.Result = result
		ended <- err
	})
	err := <-ended
	own := machine.CPUTime() - before
	s.work += own
	for _, b := range s.tables.builds {
		own -= b.total
		shared.ready = max(shared.ready, s.now) + b.elapsed(together)
		s.serial[fmt.Sprint("tables of stage ", stage)] += b.elapsed(together)
	}
	r.end = max(shared.ready, s.now) + own
	s.running = append(s.running, r)
	longest := fmt.Sprintf("longest of %d tasks of stage %d", s.job().Stages[stage].Len(), stage)
	s.serial[longest] = max(s.serial[longest], own)
	return err
}

// producersOf returns what a stage reads. The list is made once, as in package local.
func (s *simulation) producersOf(stage int) map[int][]shuffle.Producer {
	if s.producers[stage] == nil {
		s.serially("event loop", func() error { //nolint:errcheck // it can't fail
			list := map[int][]shuffle.Producer{}
			for exchange, producers := range s.job().Producers(stage) {
				for _, p := range producers {
					list[exchange] = append(list[exchange], shuffle.Producer{Attempt: p.Attempt.String()})
				}
			}
			s.producers[stage] = list
			return nil
		})
	}
	return s.producers[stage]
}

// endFirst advances the clock to the end of the next attempt, and commits it.
func (s *simulation) endFirst() error {
	if len(s.running) == 0 {
		return errors.New("nothing can advance the job")
	}
	slices.SortStableFunc(s.running, func(a, b running) int { return cmp.Compare(a.end, b.end) })
	r := s.running[0]
	s.running, s.now = s.running[1:], max(s.now, r.end)
	r.commit.At = s.time()
	return s.serially("event loop", func() error {
		s.scheduler.End(r.commit.Attempt)
		return s.apply(r.commit)
	})
}

func (s *simulation) result() Result {
	r := Result{Elapsed: s.now, Work: s.work, Tasks: s.started}
	for _, name := range slices.Sorted(maps.Keys(s.serial)) {
		r.Serial = append(r.Serial, Part{name, s.serial[name]})
	}
	slices.SortStableFunc(r.Serial, func(a, b Part) int { return cmp.Compare(b.Time, a.Time) })
	return r
}
