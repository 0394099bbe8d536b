package runs

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"fletch/fault"
	"fletch/internal/base/coord/lease"
	"fletch/internal/base/files/provider"
)

// ErrNotHeld is wrapped by the error of a job that no longer holds its run.
var ErrNotHeld = errors.New("another job has taken over the run")

// Claim makes the job the holder of its run, and takes over from the dead holders of all runs. own are the outputs that
// the job is going to begin. It returns what other tries have left in the job's outputs. The caller removes that, and
// calls Forget.
func (r Record) Claim(ctx context.Context, t Try, files Files, own []Output, process string) (left []Output, err error) {
	for _, job := range t.Dead { // first, because afterwards nothing names them
		if err := r.endLease(ctx, job); err != nil {
			return nil, err
		}
	}
	sinks := Sinks(r.Graph)
	err = r.update(ctx, func(c *content) error {
		if c.held(r.Job) == nil {
			if err := r.claim(c, t, files, own, process); err != nil {
				return err
			}
		}
		left = nil
		for _, run := range c.Runs {
			for _, o := range run.Outputs {
				isLeftover := !o.protected() && indexOf(own, o.ID) < 0
				if isLeftover && sinks[o.Key] != nil && (run.Holder == nil || run.Holder.Job == r.Job) {
					left = append(left, o)
				}
			}
		}
		return nil
	})
	return left, err
}

// Note adds the job's run, which has a name, after its listing has failed. So it keeps its time, and its place before
// later runs.
func (r Record) Note(ctx context.Context, t Try) error {
	id := Identity{r.Graph.Run.ID, r.Graph.Args, r.Graph.Submitted}
	return r.update(ctx, func(c *content) error {
		if run := c.find(func(run *Run) bool { return run.IsNamedBy(r.Graph) }); run == nil {
			run = c.add(id, r.Graph)
			run.Unlisted, run.Follows = true, t.Follows
			c.forget(nil)
		} else if run.Unlisted {
			run.Args = id.Args
		}
		return nil
	})
}

func (r Record) claim(c *content, t Try, files Files, own []Output, process string) error {
	if mistaken := c.find(t.corrects); mistaken != nil {
		c.absorbTries(mistaken, t)
		mistaken.Identity = t.Run
	}
	mine := c.find(func(run *Run) bool { return run.Identity == t.Run })
	if err := CheckIdle(r.Graph, c.Runs, t.Dead, mine); err != nil {
		return err
	}
	sameCommand := c.find(func(run *Run) bool { return run.Name != "" && t.hasCommandOf(run) })
	if Decisions(r.Graph, c.Runs, t) != t.Seen || sameCommand != nil && sameCommand != mine {
		return ErrOutdated
	}
	for _, run := range c.Runs {
		run.Stays = run.Stays && !run.IsCompletedFor(r.Graph)
		run.apply(t)
	}
	if mine == nil {
		mine = c.add(t.Run, r.Graph)
	}
	if len(own) > 0 && (r.Graph.Repair() != "" || !mine.Has(Published, Decided, Committing, Refused)) {
		mine.Files, mine.Inputs = files, nil
	}
	if r.Graph.Repair() != "" || !mine.IsPending() {
		mine.Repair = r.Graph.Repair()
	}
	if mine.Follows == nil {
		mine.Follows = t.Follows
	}
	completesPlainRun := r.Graph.Run.Finishes && mine.Name == "" && !r.Graph.OnlyNew()
	mine.Stays = len(t.Overtaken) > 0 || completesPlainRun
	mine.Holder = &holder{Job: r.Job, Lease: lease.New(r.Graph.Run.Lease, process), Exclusive: r.Graph.Exclusive()}
	mine.Outputs = slices.DeleteFunc(mine.Outputs, func(o Output) bool { return indexOf(own, o.ID) >= 0 })
	mine.Outputs = append(mine.Outputs, own...)
	mine.Unlisted, mine.Stranded = false, false
	c.strand(r.Graph)
	return nil
}

// absorbTries merges into a run the failed tries that already have the name and the arguments that it gets.
func (c *content) absorbTries(run *Run, t Try) {
	c.Runs = slices.DeleteFunc(c.Runs, func(other *Run) bool {
		idle := other.Holder == nil || slices.Contains(t.Dead, other.Holder.Job)
		if other == run || !t.hasCommandOf(other) || !idle || other.IsDecided() {
			return false
		}
		run.Outputs = append(run.Outputs, other.Outputs...)
		return true
	})
}

// apply records what a try has found out about the holder and the outputs of a run.
func (r *Run) apply(t Try) {
	if r.Holder != nil && slices.Contains(t.Dead, r.Holder.Job) {
		r.Holder = nil
	}
	for i, o := range r.Outputs {
		switch o.Key = cmp.Or(t.Moves[o.ID], o.Key); {
		case slices.Contains(t.Found, o.ID):
			r.Outputs[i] = o.bare(Published)
		case slices.Contains(t.GivesUp, o.ID) && r.Identity == t.Run: // it is owed until a later try has decided it
			r.Outputs[i] = o.bare(Lost)
		case slices.Contains(t.GivesUp, o.ID), slices.Contains(t.Gone, o.ID):
			r.Outputs[i] = o.bare(Begun)
		}
	}
}

// Forget notes that nothing is staged for some outputs any more.
func (r Record) Forget(ctx context.Context, cleaned []Output) error {
	if len(cleaned) == 0 {
		return nil
	}
	return r.update(ctx, func(c *content) error {
		c.forget(cleaned)
		return nil
	})
}

// forget removes outputs, and the runs of which nothing has to be remembered then.
func (c *content) forget(cleaned []Output) {
	idle := 0
	for i, r := range slices.Backward(slices.Clone(c.Runs)) {
		// That an output is published matters as long as the run may be continued.
		unfinished := r.Holder != nil || r.Has(Decided, Committing, Refused, Lost)
		complete := !unfinished && !r.Stays && r.Has(Published)
		r.Outputs = slices.DeleteFunc(r.Outputs, func(o Output) bool {
			return (o.State == Begun || complete) && indexOf(cleaned, o.ID) >= 0
		})
		if unfinished {
			continue
		}
		r.Inputs = nil
		idle++
		isOver := len(r.Outputs) == 0 && (r.Name == "" || complete)
		if isOver || idle > maxRuns && !r.Has(Begun) {
			c.Runs = slices.Delete(c.Runs, i, i+1)
		}
	}
}

// hold changes the run that the job holds.
func (r Record) hold(ctx context.Context, change func(*Run)) error {
	return r.update(ctx, func(c *content) error {
		mine := c.held(r.Job)
		if mine == nil {
			return fault.Permanentf("%w, because this one has not renewed its lease in %s: "+
				"repeat the command to see the run's result", ErrNotHeld, r.Store)
		}
		change(mine)
		return nil
	})
}

// Decide records the decision to commit some outputs, unless it is recorded. It returns all decided outputs of the run.
func (r Record) Decide(ctx context.Context, own []Output) (decided []Output, err error) {
	err = r.hold(ctx, func(mine *Run) {
		for _, o := range own {
			if !mine.HasBegun(o.ID) {
				continue
			}
			o.State, o.Code = Decided, r.Graph.Run.Code
			if mine.Inputs == nil || bytes.Equal(mine.Inputs, o.Inputs) {
				mine.Inputs, o.Inputs = o.Inputs, nil
			}
			mine.Outputs[indexOf(mine.Outputs, o.ID)] = o
			mine.Outputs = slices.DeleteFunc(mine.Outputs, func(was Output) bool {
				return was.Key == o.Key && (was.State == Lost || was.State == Published)
			})
		}
		decided = mine.Decided()
	})
	return decided, err
}

// Mark changes the state of a decided output. One that is published stays so.
func (r Record) Mark(ctx context.Context, id string, state State) error {
	return r.hold(ctx, func(mine *Run) {
		switch i := indexOf(mine.Outputs, id); {
		case i < 0 || !mine.Outputs[i].Pending():
		case state == Published:
			mine.Outputs[i] = mine.Outputs[i].bare(Published)
		default:
			mine.Outputs[i].State = state
		}
	})
}

// Held returns the run that the job holds, or nil.
func (r Record) Held(ctx context.Context) (*Run, error) {
	c, _, err := r.load(ctx)
	return c.held(r.Job), err
}

// Finished reports whether the record no longer has the run of a try, and no other run is going on.
func (r Record) Finished(ctx context.Context, t Try) (bool, error) {
	c, _, err := r.load(ctx)
	return err == nil && c.find(func(run *Run) bool { return run.Identity == t.Run || run.Holder != nil }) == nil, err
}

// Removable returns the outputs for which the job, once it has ended, may remove what is staged. own are those that it
// has begun. With recorded, they count only if the record has them.
func (r Record) Removable(ctx context.Context, own []Output, recorded bool) ([]Output, error) {
	c, _, err := r.load(ctx)
	if err != nil {
		return nil, err
	}
	sinks := Sinks(r.Graph)
	removable := slices.DeleteFunc(slices.Clone(own), func(o Output) bool { return recorded && !c.HasStaged(o.ID) })
	for _, run := range c.Runs {
		for _, o := range run.Outputs {
			i := indexOf(removable, o.ID)
			if i >= 0 && o.protected() {
				removable = slices.Delete(removable, i, i+1)
			} else if i < 0 && !o.protected() && run == c.held(r.Job) && sinks[o.Key] != nil {
				removable = append(removable, o)
			}
		}
	}
	return removable, nil
}

// Withdraw gives up the decision of the job's run. None of its outputs may have been committed.
func (r Record) Withdraw(ctx context.Context) error { return r.hold(ctx, (*Run).withdraw) }

// Release ends the job's hold on its run. cleaned are the outputs for which nothing is staged any more. superseded has
// the labels of the failed runs whose outputs the job has replaced.
func (r Record) Release(ctx context.Context, succeeded bool, cleaned []Output, superseded []string) error {
	// Before the record, in case of a crash, and after it, in case of a renewal.
	if err := r.endLease(ctx, r.Job); err != nil {
		return err
	}
	isSuperseded := func(run *Run) bool {
		hasSameOutputs := slices.Equal(run.Sinks, SinkKeys(r.Graph))
		return run.Holder == nil && hasSameOutputs && slices.Contains(superseded, run.Label(r.Graph.Job))
	}
	empty := false
	err := r.update(ctx, func(c *content) error {
		mine := c.held(r.Job)
		if mine != nil {
			mine.Holder = nil
			// What is left of a complete run without a name is garbage: the next command is a new run, even with
			// --resume.
			if mine.Name == "" && !mine.Stays && !mine.IsPending() {
				mine.withdraw()
			}
			if succeeded {
				c.strand(r.Graph)
			}
		}
		c.forget(cleaned)
		c.Runs = slices.DeleteFunc(c.Runs, func(run *Run) bool {
			isOver := run == mine && !run.Stays || isSuperseded(run)
			return succeeded && isOver && len(run.Outputs) == 0
		})
		empty = len(c.Runs) == 0
		return nil
	})
	err = errors.Join(err, r.endLease(ctx, r.Job))
	if folder, isFolder := r.Store.(provider.Folder); isFolder && err == nil && empty {
		return folder.Remove(ctx, prefix)
	}
	return err
}
