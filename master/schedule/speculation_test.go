package schedule

import (
	"testing"
	"time"

	"fletch/fault"
	"fletch/master/state"
)

// slowCluster is a job of tasks that take a second each, on workers with two slots.
type slowCluster struct {
	t       *testing.T
	m       *state.Machine
	b       *Scheduler
	now     time.Time
	next    uint64
	quotas  map[string]state.Quota
	running []Start
}

func newSlowCluster(t *testing.T, splits int, settings state.Settings, workers ...string) *slowCluster {
	t.Helper()
	return newSlowChain(t, nil, splits, settings, workers...)
}

// newSlowChain adds a shuffle for each number of partitions to the job.
func newSlowChain(t *testing.T, partitions []int, splits int, settings state.Settings, workers ...string) *slowCluster {
	t.Helper()
	c := &slowCluster{t: t, m: state.New(), b: New(), now: time.Unix(1000, 0)}
	submit(t, c.m, "a", addChain(nil, partitions...), splits, settings)
	for _, w := range workers {
		c.b.Put(Worker{ID: w, Slots: 2})
	}
	c.assign()
	return c
}

// assign returns the attempts that are started and stopped now.
func (c *slowCluster) assign() Decision {
	d := c.b.Assign(c.m.Active(), Args{Now: c.now, Term: 1, Next: c.next, Quotas: c.quotas})
	c.next += uint64(len(d.Starts))
	c.running = append(c.running, d.Starts...)
	return d
}

// pass lets time pass, and then ends all attempts except those of one worker.
func (c *slowCluster) pass(d time.Duration, slow string) {
	c.t.Helper()
	c.now = c.now.Add(d)
	var left []Start
	for _, s := range c.running {
		if s.Worker == slow {
			left = append(left, s)
			continue
		}
		commit(c.t, c.m, s.Attempt, c.now)
		c.b.End(s.Attempt)
	}
	c.running = left
}

func TestSlowTasksGetASecondAttempt(t *testing.T) {
	c := newSlowCluster(t, 6, state.Settings{}, "w1", "w2", "w3")
	slow := c.running[len(c.running)-1].Worker
	c.pass(time.Second, slow)
	if d := c.assign(); len(d.Starts) > 0 {
		t.Errorf("%d second attempts after the median time", len(d.Starts))
	}
	c.now = c.now.Add(time.Second)
	d := c.assign()
	if len(d.Starts) != 1 || d.Starts[0].Worker == slow || d.Starts[0].Slow != slow || d.Starts[0].Task.Index != c.running[0].Task.Index {
		t.Fatalf("started %+v, want one second attempt on another worker than %s: a quarter of six slots", d.Starts, slow)
	}
	second, first := d.Starts[0], c.running[0]
	c.now = c.now.Add(time.Second)
	if d := c.assign(); len(d.Starts) > 0 {
		t.Errorf("started %+v beside a second attempt", d.Starts)
	}
	commit(t, c.m, second.Attempt, c.now)
	c.b.End(second.Attempt)
	c.now = c.now.Add(speculationInterval)
	d = c.assign()
	if len(d.Stops) != 1 || d.Stops[0].Attempt != first.Attempt {
		t.Errorf("stopped %+v, want the loser %v", d.Stops, first.Attempt)
	}
	if len(d.Starts) != 1 || d.Starts[0].Task.Index == second.Task.Index {
		t.Errorf("started %+v, want the second attempt at the other slow task", d.Starts)
	}
}

// TestNoSecondAttemptAtWhatIsDone looks for slow tasks after one has won, before the scheduler hears of its end.
func TestNoSecondAttemptAtWhatIsDone(t *testing.T) {
	c := newSlowCluster(t, 6, state.Settings{}, "w1", "w2", "w3")
	c.pass(time.Second, c.running[len(c.running)-1].Worker)
	c.assign()
	c.now = c.now.Add(time.Minute)
	done, slow := c.running[0], c.running[1]
	commit(t, c.m, done.Attempt, c.now)
	if d := c.assign(); len(d.Starts) != 1 || d.Starts[0].Task.Index != slow.Task.Index {
		t.Errorf("started %+v, want only the task that is not done", d.Starts)
	}
}

func TestNoSecondAttempts(t *testing.T) {
	for name, test := range map[string]struct {
		settings state.Settings
		splits   int
		workers  []string
	}{
		"where the job wants none":        {state.Settings{SingleAttempts: true}, 6, []string{"w1", "w2", "w3"}},
		"while other tasks wait":          {state.Settings{}, 60, []string{"w1", "w2", "w3"}},
		"where no other worker has room":  {state.Settings{}, 2, []string{"w1"}},
		"before half of a stage has come": {state.Settings{}, 6, []string{"w1", "w2", "w3", "w4"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newSlowCluster(t, test.splits, test.settings, test.workers...)
			if name == "before half of a stage has come" {
				c.now = c.now.Add(time.Hour)
			} else {
				c.pass(time.Second, "w1")
			}
			c.assign()
			c.now = c.now.Add(time.Hour)
			for _, s := range c.assign().Starts {
				for _, r := range c.running {
					if r.Task.Index == s.Task.Index && r.Attempt != s.Attempt {
						t.Errorf("task %d got a second attempt", s.Task.Index)
					}
				}
			}
		})
	}
}

// TestNoSecondAttemptWithoutInput lets a slow task wait until its input is made again. Another attempt could not read
// it either.
func TestNoSecondAttemptWithoutInput(t *testing.T) {
	c := newSlowChain(t, []int{4}, 1, state.Settings{}, "w1", "w2", "w3")
	c.pass(time.Second, "")
	c.assign()
	c.pass(time.Second, "w1")
	c.assign()
	if len(c.running) != 2 {
		t.Fatalf("%d tasks are slow, want 2", len(c.running))
	}
	reader, lost := c.running[0].Attempt, c.m.Job("a").Stages[0].Task(0).Winner
	mustApply(t, c.m, state.Fail{Attempt: reader, Class: fault.FetchFailed, Lost: []state.AttemptID{lost}, At: c.now})
	c.b.End(reader)
	c.now = c.now.Add(time.Hour)
	if d := c.assign(); len(d.Starts) != 1 || d.Starts[0].Task.Stage != 0 {
		t.Errorf("started %+v, want only the task whose output is lost", d.Starts)
	}
}

func TestSecondAttemptsRespectQuota(t *testing.T) {
	for spare := range 2 {
		c := newSlowCluster(t, 6, state.Settings{}, "w1", "w2", "w3")
		c.pass(time.Second, "w3")
		c.assign() // it learns how long the others took
		c.quotas = map[string]state.Quota{c.m.Job("a").Owner(): {MaxSlots: len(c.running) + spare}}
		c.now = c.now.Add(time.Minute)
		if d := c.assign(); len(d.Starts) != spare {
			t.Errorf("%d second attempts, and the user's quota has room for %d", len(d.Starts), spare)
		}
	}
}

// TestNoThirdAttempt has so many slots that the limit on speculative attempts would allow another one.
func TestNoThirdAttempt(t *testing.T) {
	c := newSlowCluster(t, 4, state.Settings{}, "w1", "w2", "w3", "w4")
	c.pass(time.Second, "w1")
	c.assign()
	for _, want := range []int{1, 0} {
		c.now = c.now.Add(time.Hour)
		if d := c.assign(); len(d.Starts) != want {
			t.Fatalf("started %+v, want %d attempts", d.Starts, want)
		}
	}
}
