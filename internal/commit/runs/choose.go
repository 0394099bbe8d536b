package runs

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/plan"
	"fletch/storage"
)

// Try is what the list step has chosen for a job. It travels with the job.
type Try struct {
	Run  identity `json:"run"`
	Dead []string `json:"dead,omitempty"` // the holders that it takes over from
	Seen string   `json:"seen"`           // see decisions
	// These have the IDs of decided outputs. Found are those that have turned out to be published, GivesUp those that are removed without a
	// commit, and InDoubt those that an earlier try may have committed.
	Found   []string `json:"found,omitempty"`
	GivesUp []string `json:"gives_up,omitempty"`
	InDoubt []string `json:"in_doubt,omitempty"`
	// Fences has the sinks of those that are given up although a frozen process could still append them, by ID.
	Fences map[string]int `json:"fences,omitempty"`
	// Follows counts only in the run's first try. Overtaken are the sinks that the job skips because of it.
	Follows   predecessors `json:"follows,omitempty"`
	Overtaken []int        `json:"overtaken,omitempty"`
}

// Choice is a Try, with what only the list step needs.
type Choice struct {
	Try
	Resumes bool // the record has the run
	Listed  bool // and an earlier try has listed its inputs
	Partial bool // and it has decided outputs that the job does not compute again
	// Published are the sinks that need no records of the run, and Staged those whose commit the job completes.
	Published, Staged []int
	Totals            []plan.StagedTotals // of Staged
	Files             Files               // nil unless the job reads the files of an earlier try
	// Entry is what outputs store of the run. Before has, by sink, that of the failed runs that began before it.
	Entry  string
	Before map[int][]string
	// Stranded describes the unfinished commits that the job leaves alone.
	Stranded []string
}

// Outputs answers questions about a job's outputs.
type Outputs struct {
	// Runs has the entries that each output stores, by sink. It may lack the sinks of a job without a name or a position.
	Runs map[int][]string
	// Replacers has the latest of them that has replaced the output.
	Replacers map[int]string
	// Has reports whether the commit with an ID has happened in an output of files.
	Has func(sink *plan.Node, id string) (bool, error)
}

// Choose decides which run a job is a try of, and what is left to do for it. The error may be one that rerun.Command acts on.
func (s Snapshot) Choose(outputs Outputs) (c Choice, err error) {
	g, sinks := s.Graph, s.sinks()
	c.Run, c.Dead = identity{g.Run.ID, g.Args, g.Submitted}, s.dead
	if s.held(s.Job) != nil || s.find(func(r *run) bool { return slices.ContainsFunc(r.Outputs, s.isOwn) }) != nil { // it would take that try's staged data for its own
		return c, permanentf("job ID %s belongs to an earlier try that has not finished: choose another ID", s.Job)
	}
	own, err := s.own()
	if err != nil {
		return c, err
	}
	if err := s.checkIdle(&s.content, s.dead, own); err != nil {
		return c, err
	}
	if err := s.checkNamesakes(); err != nil {
		return c, err
	}
	if own != nil {
		c.Run, c.Resumes, c.Listed = own.identity, true, !own.Unlisted
	} else if g.Run.Finishes { // somebody else has finished it
		c.Run.Name = ""
	}
	c.Entry = c.Run.entry(g.Job)
	if err := s.chooseOutputs(&c, own, outputs); err != nil {
		return c, err
	}
	computes := len(c.Published)+len(c.Staged) < len(g.Sinks())
	for _, other := range s.Runs {
		if other == own || !computes || g.Run.Finishes || !other.pendingIn(sinks) && !s.isCompletedFor(other) {
			continue
		}
		if err := s.passDecided(&c, other, outputs); err != nil {
			return c, err
		}
	}
	s.noteOthers(&c, own)
	c.Follows = predecessors{}
	for key, n := range sinks {
		if c.Entry != "" && n.Replaces() {
			c.Follows[key] = append([]string{outputs.Replacers[n.ID]}, c.Before[n.ID]...)
		}
	}
	c.Seen = s.decisions(&s.content, c.Try)
	switch {
	case own == nil:
	case computes && g.Run.Finishes && (own.Args != g.Args || slices.ContainsFunc(g.Nodes, func(n plan.Node) bool { return n.ReadsStdin() })):
		return c, permanentf("%v, of %s, has lost what it had staged, and only its own command has the arguments and the input to compute that again: repeat it first",
			own, own.age())
	case own.Submitted != g.Submitted && (computes || !g.Run.Finishes && len(c.Staged) > 0):
		return c, &plan.ResumeError{Submitted: own.Submitted}
	case computes && (own.Name != "" || c.Partial):
		c.Files = own.Files
	}
	return c, nil
}

// noteOthers finds the failed runs before the job's own, which may be nil, and the commits that stay unfinished.
func (s Snapshot) noteOthers(c *Choice, own *run) {
	sinks, before := s.sinks(), true
	c.Before = map[int][]string{}
	for _, other := range s.Runs {
		before = before && other != own
		for _, key := range other.Sinks {
			if n := sinks[key]; n != nil && before && other.Name != "" && !s.isMistake(other) && !other.has(Decided, Committing, Refused, Lost) {
				c.Before[n.ID] = append(c.Before[n.ID], other.entry(s.Graph.Job))
			}
		}
		if slices.ContainsFunc(other.Outputs, func(o Output) bool {
			return o.pending() && (sinks[o.Key] == nil || other != own && !s.Graph.TakesTurns() && !slices.Contains(c.GivesUp, o.ID))
		}) && (other.Holder == nil || slices.Contains(s.dead, other.Holder.Job)) {
			c.Stranded = append(c.Stranded, fmt.Sprintf("%v, of %s, has staged records that this job does not commit: repeat its command to do that, "+
				"or remove them and %s in %s", other, other.age(), s.key(), s.Store))
		}
	}
}

// isCompletedFor reports whether another command has completed a run of the job's command that has no name. The job may be its retry.
func (r Record) isCompletedFor(other *run) bool {
	return other.Stays && other.Name == "" && other.Args == r.Graph.Args && !r.Graph.OnlyNew() && !r.Graph.Run.Finishes
}

// isOwn reports whether an output has an ID that this job gives to one of its sinks.
func (r Record) isOwn(o Output) bool {
	return slices.ContainsFunc(r.Graph.Sinks(), func(n *plan.Node) bool { return o.ID == storage.OutputID(r.Job, n.ID) })
}

// own returns the run in the record that the job continues, or nil.
func (s Snapshot) own() (*run, error) {
	g, sinks := s.Graph, s.sinks()
	switch {
	case g.Run.Finishes:
		return s.find(func(r *run) bool {
			return r.pendingIn(sinks) && (g.OnlyNew() || g.Run.ID != "" || !r.has(Refused, Lost))
		}), nil
	case g.Run.ID != "":
		own := s.find(func(r *run) bool { return r.Name == g.Run.ID && r.Args == g.Args })
		if own == nil && s.find(func(r *run) bool { return r.Name == g.Run.ID && slices.Equal(r.Sinks, s.sinkKeys()) && !r.Unlisted }) != nil {
			return nil, otherArguments(g.Run.ID)
		}
		return own, nil
	case g.Run.Resume && !g.OnlyNew(): // with a position, the job goes on to what is new
		return s.find(func(r *run) bool {
			return r.Name == "" && r.Args == g.Args && r.has(Decided, Committing, Refused, Lost, Published)
		}), nil
	}
	return nil, nil
}

// checkIdle returns a plan.BusyError if a holder that is alive is in the job's way. own may be nil.
func (r Record) checkIdle(c *content, dead []string, own *run) error {
	g := r.Graph
	for _, other := range c.Runs {
		h := other.Holder
		if h == nil || h.Job == r.Job || slices.Contains(dead, h.Job) {
			continue
		}
		if other == own || h.Turns && g.TakesTurns() || other.pendingIn(r.sinks()) || g.Run.Resume && other.Args == g.Args {
			return fault.WithClass(fault.Permanent, &plan.BusyError{Job: h.Job, Same: other == own && g.Run.ID != "" && !g.Run.Finishes})
		}
	}
	return nil
}

// checkNamesakes returns an error if the job can't tell which of its sinks an unfinished commit is for.
func (s Snapshot) checkNamesakes() error {
	g, sinks := s.Graph, s.sinks()
	for _, r := range s.Runs {
		// Another command may write a namesake in another database. But if the address is an argument, a retry looks just like that.
		mayBeOwn := r.Args == g.Args || r.Name == g.Run.ID && (r.Name != "" || g.Run.Resume)
		for _, o := range r.Outputs {
			if o.State == Begun || sinks[o.Key] != nil || !slices.ContainsFunc(r.Outputs, Output.pending) {
				continue
			}
			for _, n := range sinks {
				const changed = "%v has not finished its commit, and %s %s has changed since: undo that change until it has"
				if strings.HasPrefix(o.Key, destinationKey(n)) {
					return permanentf(changed, r, "the number of outputs named", n.Sink.Path)
				} else if mayBeOwn && strings.HasPrefix(o.Key, hash(n.Sink.Path)) {
					return permanentf(changed+"; if this is another destination, give this run another name (--id)", r, "the address of", n.Sink.Path)
				}
			}
		}
	}
	return nil
}

// chooseOutputs finds out which outputs the run has published, and which of its staged ones the job commits. own may be nil.
func (s Snapshot) chooseOutputs(c *Choice, own *run, outputs Outputs) error {
	g := s.Graph
	namesakes, redo := 0, false
	for _, n := range g.CommitOrder() {
		o := Output{State: Begun}
		if own != nil {
			if i := slices.IndexFunc(own.Outputs, func(o Output) bool { return o.Key == Key(g, n) && o.State != Begun }); i >= 0 {
				o = own.Outputs[i]
			}
		}
		if o.State == Published && n.WritesFiles() && !n.Replaces() && !g.TakesTurns() { // the user may have removed the output
			if there, err := outputs.Has(n, o.ID); err != nil {
				return err
			} else if !there {
				o.State = Begun
			}
		}
		if c.Entry != "" && hasName(outputs.Runs[n.ID], c.Entry) {
			namesakes++
		}
		named := c.Entry != "" && slices.Contains(outputs.Runs[n.ID], c.Entry)
		if !named && n.Replaces() && own.isOvertaken(g.Job, Key(g, n), outputs.Replacers[n.ID]) {
			named, c.Overtaken = true, append(c.Overtaken, n.ID)
		}
		// A connector without state can't settle a doubt if it refuses, and a cluster can't tell lost files from a missing mount.
		stale := g.Run.Recompute && (o.State == Refused || o.State == Committing && (!g.TakesTurns() || n.WritesFiles()))
		if stale && o.State == Committing && n.WritesFiles() { // without a name, only the manifest tells whether it has happened
			there, err := outputs.Has(n, o.ID)
			if err != nil {
				return err
			}
			named = named || there
		}
		// The outputs after one that is computed again are computed too, so that they agree with it.
		redo = redo && o.State != Committing || !named && (o.State == Lost || stale && own.Args == g.Args)
		switch {
		case o.pending() && named:
			c.Found, c.Published = append(c.Found, o.ID), append(c.Published, n.ID)
		case o.pending() && redo:
			c.GivesUp = append(c.GivesUp, o.ID)
		case o.State == Refused && o.Code != g.Run.Code && g.Run.ID != "" && !g.Run.Finishes:
			// If the sink refuses again, that job fails, and the command's own one computes the output with the new code.
			return fault.WithClass(fault.Permanent, &plan.UnfinishedError{})
		case o.pending():
			c.Totals = append(c.Totals, o.totals(n.ID))
			if c.Staged = append(c.Staged, n.ID); o.State == Committing {
				c.InDoubt = append(c.InDoubt, o.ID)
			}
		case named || o.State == Published || g.Run.Finishes:
			c.Published = append(c.Published, n.ID)
		}
		c.Partial = c.Partial || o.State != Begun && !slices.Contains(c.GivesUp, o.ID)
	}
	switch {
	case c.Listed:
	case len(c.Published) == 0 && namesakes == len(g.Sinks()):
		return otherArguments(c.Run.Name)
	case len(c.Published) > 0 && len(c.Published) < len(g.Sinks()) && g.OnlyNew(): // nothing says which files the others need
		lacks := slices.DeleteFunc(g.Sinks(), func(n *plan.Node) bool { return slices.Contains(c.Published, n.ID) })
		return permanentf("%v has published %s but not %s, and has no record in %s: if an earlier try had another --checkpoints, name that; "+
			"otherwise write the missing records in a job that has only the outputs that lack them", c.Run, g.Nodes[c.Published[0]].Sink.Path, lacks[0].Sink.Path, s.Store)
	}
	return nil
}

// passDecided returns an error unless the job may begin although another run has not finished its commit to the same outputs.
func (s Snapshot) passDecided(c *Choice, other *run, outputs Outputs) error {
	g, sinks := s.Graph, s.sinks()
	switch {
	case g.OnlyNew() || g.TakesTurns() && (other.Name != "" || other.Args != g.Args):
		return fault.WithClass(fault.Permanent, &plan.UnfinishedError{})
	case other.Args != g.Args && other.Name == "" && g.Run.Resume:
		return permanentf("the run of %s has not finished its commit, but the job's arguments have changed since: undo that change to resume it", other.age())
	case other.Args != g.Args && other.has(Refused, Lost): // it would hold up runs that don't depend on it
		return nil
	case other.Args != g.Args:
		return fault.WithClass(fault.Permanent, &plan.UnfinishedError{})
	case other.Name != "":
		return permanentf("%v has not finished its commit: repeat its command, with --id", other)
	}
	for _, o := range other.Outputs { // the same command without --resume starts again
		n := sinks[o.Key]
		// A directory that the job has to create would fail it only after it has given up the run.
		appended := n != nil && (n.Appends() || n.WritesFiles() && !n.Replaces()) && (o.State == Published || o.State == Committing)
		if appended && n.WritesFiles() { // it may not have happened, or the user may have removed the output
			var err error
			if appended, err = outputs.Has(n, o.ID); err != nil {
				return err
			}
			if o.pending() {
				c.Fences = map[string]int{o.ID: n.ID}
			}
		}
		if appended {
			return permanentf("the run of %s has not finished, but has already added its records to %s, or may have: finish it with --resume, and no --id; "+
				"give future runs a name (--id), so that repeating the command is enough", other.age(), n.Sink.Path)
		}
		if o.pending() {
			c.GivesUp = append(c.GivesUp, o.ID)
		}
	}
	return nil
}

// Unfinished reports whether the record has a run that has not finished its commit to the job's outputs.
func (r Record) Unfinished(ctx context.Context) (bool, error) {
	c, _, err := r.load(ctx)
	return c.find(func(run *run) bool { return run.pendingIn(r.sinks()) }) != nil, err
}

// decisions returns a hash of the decided outputs that a try depends on.
func (r Record) decisions(c *content, t Try) string {
	text, sinks := "", r.sinks()
	for _, run := range c.Runs {
		for _, o := range run.Outputs {
			if o.State != Begun && sinks[o.Key] != nil && (run.identity == t.Run || slices.Contains(t.GivesUp, o.ID) || o.pending() && r.Graph.TakesTurns()) {
				text += fmt.Sprintln(o.ID, o.State)
			}
		}
	}
	return hash(text)
}

// age says for people when a run began.
func (id identity) age() string { return Age(id.Submitted) }

// Age says for people how old the data of a run is that was submitted at a time.
func Age(submitted int64) string {
	at := time.Unix(0, submitted)
	return fmt.Sprintf("%s (%v ago)", at.UTC().Format(time.RFC3339), max(time.Since(at), 0).Round(time.Second))
}
