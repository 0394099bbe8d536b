package runs

import (
	"slices"

	"fletch/internal/base/coord/lease"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
)

// Identity tells the runs of a job apart.
type Identity struct {
	Name      string `json:"name,omitempty"`
	Args      string `json:"args"`      // as in plan.Graph
	Submitted int64  `json:"submitted"` // likewise, of the first try
}

// Label returns what outputs store of the run of a job.
func (id Identity) Label(job string) string {
	return ledger.Run{Job: job, Name: id.Name, Args: id.Args}.Label()
}

// ID returns the value of --id that means the run.
func (id Identity) ID() string { return ledger.Run{Name: id.Name, Submitted: id.Submitted}.ID() }

// String names a run for people.
func (id Identity) String() string {
	if id.Name == "" {
		return "an earlier run"
	}
	return "run " + id.Name
}

// Run is a run that is unfinished, or has to be remembered.
type Run struct {
	Identity
	Sinks []string `json:"sinks"` // the keys of its outputs, in ascending order
	// Incremental says that it has a position, so that no later run takes its place.
	Incremental bool `json:"incremental,omitempty"`
	// Unlisted says that no try has got past the listing.
	Unlisted bool         `json:"unlisted,omitempty"`
	Holder   *holder      `json:"holder,omitempty"`
	Files    Files        `json:"files,omitempty"`
	Outputs  []Output     `json:"outputs,omitempty"` // in the order of their commits
	Follows  Predecessors `json:"follows,omitempty"`
	// Inputs is plan.Location.Inputs of the try that has first decided to commit.
	Inputs []byte `json:"inputs,omitempty"`
	// Stays keeps a run that has succeeded, because its outputs would not keep a repetition from writing them: another
	// command has completed a run without a name, or the run has skipped an output that a later one has replaced.
	Stays bool `json:"stays,omitempty"`
	// Stranded says that it has no name, and is kept only for outputs that its command has dropped.
	Stranded bool `json:"stranded,omitempty"`
	// Repair says that its latest try was one, so outputs that have the run's name may still lack that try's rows.
	Repair plan.Repair `json:"repair,omitempty"`
}

// Has reports whether a run has an output in one of the states.
func (r *Run) Has(states ...State) bool {
	return slices.ContainsFunc(r.Outputs, func(o Output) bool { return slices.Contains(states, o.State) })
}

// HasStaged reports whether a run has an output with an ID.
func (r *Run) HasStaged(id string) bool { return indexOf(r.Outputs, id) >= 0 }

// HasBegun reports whether that output is not decided. r may be nil.
func (r *Run) HasBegun(id string) bool {
	return r != nil && r.HasStaged(id) && r.Outputs[indexOf(r.Outputs, id)].State == Begun
}

func indexOf(outputs []Output, id string) int {
	return slices.IndexFunc(outputs, func(o Output) bool { return o.ID == id })
}

// Decided returns the outputs that a try has decided to commit, with their inputs.
func (r *Run) Decided() (decided []Output) {
	for _, o := range r.Outputs {
		if o.Inputs == nil {
			o.Inputs = r.Inputs
		}
		if o.State != Begun {
			decided = append(decided, o)
		}
	}
	return decided
}

func (r *Run) withdraw() {
	for i, o := range r.Outputs {
		r.Outputs[i] = o.bare(Begun)
	}
}

// IsPending reports whether a run has begun a commit that it has not finished. r may be nil.
func (r *Run) IsPending() bool { return r != nil && slices.ContainsFunc(r.Outputs, Output.Pending) }

// PendingIn reports whether a run has a pending output among some sinks.
func (r *Run) PendingIn(sinks map[string]*plan.Node) bool {
	return slices.ContainsFunc(r.Outputs, func(o Output) bool { return o.Pending() && sinks[o.Key] != nil })
}

// IsDecided reports whether a try of the run has decided to commit.
func (r *Run) IsDecided() bool { return r.Has(Decided, Committing, Refused, Lost, Published) }

// IsRepairing reports whether a repair of the run has left some outputs to be written. r may be nil.
func (r *Run) IsRepairing() bool { return r.IsPending() && r.Repair != "" }

// IsNamedBy reports whether a job's --id means the run: it has that name, and the job's arguments or outputs.
func (r *Run) IsNamedBy(g *plan.Graph) bool {
	return r.Name == g.Run.ID && (r.Args == g.Args || slices.Equal(r.Sinks, SinkKeys(g)))
}

// Named returns the run that a job repairs or abandons, or nil. Its arguments and outputs may have changed since, and
// each failed try with other ones has left a run of that name. So a run with an unfinished commit comes first.
func Named(g *plan.Graph, all []*Run) *Run {
	isWritten := func(key string) bool { return Output{Key: key}.SinkIn(g) != nil }
	var same, others []*Run
	for _, r := range all {
		shared := len(r.Sinks) - len(slices.DeleteFunc(slices.Clone(r.Sinks), isWritten))
		switch {
		case r.ID() != g.Run.ID:
		case r.Args == g.Args:
			same = append(same, r)
		case shared > 0 && (r.Incremental || shared == min(len(r.Sinks), len(g.Sinks()))):
			others = append(others, r)
		}
	}
	found := slices.Concat(same, others)
	if len(found) == 0 {
		return nil
	}
	comesFirst := func(r *Run) bool {
		return r.Args == g.Args && r.IsDecided() || r.Has(Decided, Committing, Refused, Lost)
	}
	return found[max(slices.IndexFunc(found, comesFirst), 0)]
}

// IsResumedBy reports whether a job's --resume means the run.
func (r *Run) IsResumedBy(g *plan.Graph) bool {
	return r.Name == "" && r.Args == g.Args && r.IsDecided() && (!r.Stranded || r.PendingIn(Sinks(g)))
}

// strand keeps --resume from continuing the runs that a job's command has left behind. Otherwise it would never write
// anything again.
func (c *content) strand(g *plan.Graph) {
	for _, r := range c.Runs {
		if r.Holder == nil && r.IsResumedBy(g) && r.IsPending() && !g.Run.Finishes {
			r.Stranded = !r.PendingIn(Sinks(g))
		}
	}
}

// IsCompletedFor reports whether the run is one of a job's command that has no name, and another command has completed
// it. The job may be its retry.
func (r *Run) IsCompletedFor(g *plan.Graph) bool {
	return r.Stays && r.Name == "" && r.Args == g.Args && !g.OnlyNew() && !g.Run.Finishes
}

// Output returns the run's decided output with a key. If it has none, the state is Begun. r may be nil.
func (r *Run) Output(key string) Output {
	for i := 0; r != nil && i < len(r.Outputs); i++ {
		if o := r.Outputs[i]; o.Key == key && o.State != Begun {
			return o
		}
	}
	return Output{State: Begun}
}

// holder is the try that runs, or has died.
type holder struct {
	Job       string      `json:"job"`
	Lease     lease.Lease `json:"lease"` // its renewals have a key of their own, because the record may be large
	Exclusive bool        `json:"turns,omitempty"`
}

// Output is what one try has begun in one output.
type Output struct {
	Key   string `json:"key"` // see Key
	ID    string `json:"id"`  // under which it is staged
	State State  `json:"state"`
	Rows  int64  `json:"rows,omitempty"` // once it has no parts, for reports
	// HasEntry says that it was published with an entry, so the output's ledger shows whether it still has the rows.
	HasEntry bool `json:"has_entry,omitempty"`

	// From the decision until it is published, these are the arguments of the commit.
	Parts      []plan.Part  `json:"parts,omitempty"`
	Quarantine []plan.Part  `json:"quarantine,omitempty"`
	Consumes   []byte       `json:"consumes,omitempty"`
	Update     *plan.Update `json:"update,omitempty"`
	Inputs     []byte       `json:"inputs,omitempty"`  // unless they are those of the run
	Appends    bool         `json:"appends,omitempty"` // the job that commits it may have another mode
	Suffix     string       `json:"suffix,omitempty"`  // of the parts; the job that commits them may have other options
	Dialect    string       `json:"dialect,omitempty"` // likewise
	Code       string       `json:"code,omitempty"`    // of the try, as in plan.RunSpec
}

// State is how far an output has come.
type State string

// The states of an output.
const (
	Begun      State = "begun"      // it will never be committed, unless its try decides that
	Decided    State = "decided"    // it is not committed yet
	Committing State = "committing" // it may be committed
	Refused    State = "refused"    // the sink has refused its records
	Lost       State = "lost"       // it is not committed, and can't be any more
	Published  State = "published"
)

// Pending reports whether an output is decided, and not known to be published.
func (o Output) Pending() bool { return o.State != Begun && o.State != Published }

// protected reports whether what is staged for an output has to stay.
func (o Output) protected() bool { return o.Pending() && o.State != Lost }

// bare returns an output in a state that needs no arguments for a commit.
func (o Output) bare(state State) Output {
	hasEntry := state == Published && (o.HasEntry || o.Update != nil && o.Update.Entry != "")
	return Output{Key: o.Key, ID: o.ID, State: state, Rows: o.Totals(0).Rows, HasEntry: hasEntry}
}

// Totals counts what is staged for a pending output.
func (o Output) Totals(sink int) plan.StagedTotals {
	t := plan.StagedTotals{Sink: sink, Rows: o.Rows}
	for _, p := range o.Parts {
		t.Parts += p.Count()
		t.Rows += p.Rows
		t.Bytes += p.Bytes
	}
	for _, p := range o.Quarantine {
		t.Quarantined += p.Rows
	}
	return t
}
