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

// Claim makes the job the holder of its run, and takes over from the dead holders of all runs. own are the outputs that the job is going to begin.
// It returns what other tries have left in the job's outputs. The caller removes that, and calls Forget.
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
				isOwn := slices.ContainsFunc(own, func(mine Output) bool { return mine.ID == o.ID })
				if (run.Holder == nil || run.Holder.Job == r.Job) && !o.protected() && !isOwn && sinks[o.Key] != nil {
					left = append(left, o)
				}
			}
		}
		return nil
	})
	return left, err
}

// Note adds the job's run, which has a name, after its listing has failed. So it keeps its time, and its place before later runs.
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
	if mistaken := c.find(func(run *Run) bool { return t.Corrects != nil && run.Identity == *t.Corrects }); mistaken != nil {
		c.absorbTries(mistaken, t)
		mistaken.Identity = t.Run
	}
	mine := c.find(func(run *Run) bool { return run.Identity == t.Run })
	if err := CheckIdle(r.Graph, c.Runs, t.Dead, mine); err != nil {
		return err
	}
	sameCommand := c.find(func(run *Run) bool { return run.Name != "" && run.Name == t.Run.Name && run.Args == t.Run.Args })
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
	if mine.Unlisted = false; mine.Follows == nil {
		mine.Follows = t.Follows
	}
	mine.Stays = len(t.Overtaken) > 0 || r.Graph.Run.Finishes && mine.Name == "" && !r.Graph.OnlyNew()
	mine.Holder = &holder{Job: r.Job, Lease: lease.New(r.Graph.Run.Lease, process), Exclusive: r.Graph.Exclusive()}
	mine.Outputs = slices.DeleteFunc(mine.Outputs, func(o Output) bool { return slices.ContainsFunc(own, func(n Output) bool { return n.ID == o.ID }) })
	mine.Outputs, mine.Stranded = append(mine.Outputs, own...), false
	c.strand(r.Graph)
	return nil
}

// absorbTries merges into a run the failed tries that already have the name and the arguments that it gets.
func (c *content) absorbTries(run *Run, t Try) {
	c.Runs = slices.DeleteFunc(c.Runs, func(other *Run) bool {
		idle := other.Holder == nil || slices.Contains(t.Dead, other.Holder.Job)
		if other == run || other.Name != t.Run.Name || other.Args != t.Run.Args || !idle || other.IsDecided() {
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
			return (o.State == Begun || complete) && slices.ContainsFunc(cleaned, func(x Output) bool { return x.ID == o.ID })
		})
		if unfinished {
			continue
		}
		r.Inputs = nil
		if idle++; len(r.Outputs) == 0 && (r.Name == "" || complete) || idle > maxRuns && !r.Has(Begun) {
			c.Runs = slices.Delete(c.Runs, i, i+1)
		}
	}
}

// hold changes the run that the job holds.
func (r Record) hold(ctx context.Context, change func(*content, *Run)) error {
	return r.update(ctx, func(c *content) error {
		mine := c.held(r.Job)
		if mine == nil {
			return fault.Permanentf("%w, because this one has not renewed its lease in %s: repeat the command to see the run's result", ErrNotHeld, r.Store)
		}
		change(c, mine)
		return nil
	})
}

// Decide records the decision to commit some outputs, unless it is recorded. It returns all decided outputs of the run.
func (r Record) Decide(ctx context.Context, own []Output) (decided []Output, err error) {
	err = r.hold(ctx, func(_ *content, mine *Run) {
		for _, o := range own {
			if i := slices.IndexFunc(mine.Outputs, func(was Output) bool { return was.ID == o.ID && was.State == Begun }); i >= 0 {
				o.State, o.Code = Decided, r.Graph.Run.Code
				if mine.Inputs == nil || bytes.Equal(mine.Inputs, o.Inputs) {
					mine.Inputs, o.Inputs = o.Inputs, nil
				}
				mine.Outputs[i] = o
				mine.Outputs = slices.DeleteFunc(mine.Outputs, func(was Output) bool { return was.Key == o.Key && (was.State == Lost || was.State == Published) })
			}
		}
		decided = slices.DeleteFunc(slices.Clone(mine.Outputs), func(o Output) bool { return o.State == Begun })
		for i := range decided {
			if decided[i].Inputs == nil {
				decided[i].Inputs = mine.Inputs
			}
		}
	})
	return decided, err
}

// Mark changes the state of a decided output. One that is published stays so.
func (r Record) Mark(ctx context.Context, id string, state State) error {
	return r.hold(ctx, func(_ *content, mine *Run) {
		for i, o := range mine.Outputs {
			if o.ID != id || !o.Pending() {
				continue
			}
			if mine.Outputs[i].State = state; state == Published {
				mine.Outputs[i] = o.bare(Published)
			}
		}
	})
}

// Undecided reports whether the job holds its run, and has begun some outputs without deciding them.
func (r Record) Undecided(ctx context.Context, own []Output) (undecided, held bool, err error) {
	c, _, err := r.load(ctx)
	mine := c.held(r.Job)
	return mine != nil && len(own) > 0 && slices.ContainsFunc(mine.Outputs, func(o Output) bool { return o.ID == own[0].ID && o.State == Begun }), mine != nil, err
}

// Decided returns the decided outputs of the run that the job holds, if any.
func (r Record) Decided(ctx context.Context) ([]Output, error) {
	c, _, err := r.load(ctx)
	if mine := c.held(r.Job); mine != nil {
		return slices.DeleteFunc(mine.Outputs, func(o Output) bool { return o.State == Begun }), err
	}
	return nil, err
}

// Finished reports whether the record no longer has the run of a try, and no other run is going on.
func (r Record) Finished(ctx context.Context, t Try) (bool, error) {
	c, _, err := r.load(ctx)
	return err == nil && c.find(func(run *Run) bool { return run.Identity == t.Run || run.Holder != nil }) == nil, err
}

// Removable returns the outputs for which the job, once it has ended, may remove what is staged. own are those that it has begun. With recorded, they
// count only if the record has them.
func (r Record) Removable(ctx context.Context, own []Output, recorded bool) ([]Output, error) {
	c, _, err := r.load(ctx)
	if err != nil {
		return nil, err
	}
	sinks := Sinks(r.Graph)
	removable := slices.DeleteFunc(slices.Clone(own), func(mine Output) bool {
		return recorded && !slices.ContainsFunc(c.Runs, func(run *Run) bool { return run.HasStaged(mine.ID) })
	})
	for _, run := range c.Runs {
		for _, o := range run.Outputs {
			i := slices.IndexFunc(removable, func(mine Output) bool { return mine.ID == o.ID })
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
func (r Record) Withdraw(ctx context.Context) error {
	return r.hold(ctx, func(_ *content, mine *Run) {
		for i, o := range mine.Outputs {
			mine.Outputs[i] = o.bare(Begun)
		}
	})
}

// Release ends the job's hold on its run. cleaned are the outputs for which nothing is staged any more. superseded has the labels of the failed runs
// whose outputs the job has replaced.
func (r Record) Release(ctx context.Context, succeeded bool, cleaned []Output, superseded []string) error {
	// Before the record, in case of a crash, and after it, in case of a renewal.
	if err := r.endLease(ctx, r.Job); err != nil {
		return err
	}
	empty := false
	err := r.update(ctx, func(c *content) error {
		mine := c.held(r.Job)
		if mine != nil {
			mine.release()
		}
		if mine != nil && succeeded {
			c.strand(r.Graph)
		}
		c.forget(cleaned)
		c.Runs = slices.DeleteFunc(c.Runs, func(run *Run) bool {
			over := run == mine && !run.Stays || run.Holder == nil && slices.Equal(run.Sinks, SinkKeys(r.Graph)) && slices.Contains(superseded, run.Label(r.Graph.Job))
			return succeeded && over && len(run.Outputs) == 0
		})
		empty = c.isEmpty()
		return nil
	})
	if err = errors.Join(err, r.endLease(ctx, r.Job)); err == nil && empty {
		if folder, ok := r.Store.(provider.Folder); ok {
			return folder.Remove(ctx, prefix)
		}
	}
	return err
}

// release removes the holder. What the clean-up of a complete run without a name has left is only garbage: the next command is a new run, even
// with --resume.
func (r *Run) release() {
	if r.Holder = nil; r.Name != "" || r.Stays || r.IsPending() {
		return
	}
	for i, o := range r.Outputs {
		r.Outputs[i] = o.bare(Begun)
	}
}
