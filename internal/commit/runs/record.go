package runs

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sync"
	"time"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/backoff"
	"fletch/internal/dirstore"
	"fletch/internal/lease"
	"fletch/internal/plan"
)

// Record is the record of the runs of one job, as one of its tries uses it. Its methods block, and may be called concurrently.
type Record struct {
	Store Store
	Graph *plan.Graph
	Job   string // the ID of the try
}

// content is the stored value, as JSON.
type content struct {
	Format int    `json:"format"`
	Runs   []*run `json:"runs"` // in the order of their first tries
}

// identity tells the runs of a job apart.
type identity struct {
	Name      string `json:"name,omitempty"`
	Args      string `json:"args"`      // as in plan.Graph
	Submitted int64  `json:"submitted"` // likewise, of the first try
}

type run struct {
	identity
	Sinks []string `json:"sinks"` // the keys of its outputs, in ascending order
	// Unlisted says that no try has got past the listing, so that its arguments may be a mistake.
	Unlisted bool         `json:"unlisted,omitempty"`
	Holder   *holder      `json:"holder,omitempty"`
	Files    Files        `json:"files,omitempty"`
	Outputs  []Output     `json:"outputs,omitempty"` // in the order of their commits
	Follows  predecessors `json:"follows,omitempty"`
	// Stays keeps a run that has succeeded, because its outputs would not keep a repetition from writing them: another command has completed a run
	// without a name, or the run has skipped an output that a later one has replaced.
	Stays bool `json:"stays,omitempty"`
}

// holder is the try that runs, or has died.
type holder struct {
	Job   string      `json:"job"`
	Lease lease.Lease `json:"lease"` // its renewals have a key of their own, because the record may be large
	Turns bool        `json:"turns,omitempty"`
}

// Output is what one try has begun in one output.
type Output struct {
	Key   string `json:"key"` // see Key
	ID    string `json:"id"`  // under which it is staged
	State State  `json:"state"`

	// From the decision until it is published, these are the arguments of the commit.
	Parts      []plan.Part  `json:"parts,omitempty"`
	Quarantine []plan.Part  `json:"quarantine,omitempty"`
	Consumes   []byte       `json:"consumes,omitempty"`
	Update     *plan.Update `json:"update,omitempty"`
	Code       string       `json:"code,omitempty"` // of the try, as in plan.RunSpec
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

// pending reports whether an output is decided, and not known to be published.
func (o Output) pending() bool { return o.State != Begun && o.State != Published }

// protected reports whether what is staged for an output has to stay.
func (o Output) protected() bool { return o.pending() && o.State != Lost }

// bare returns an output in a state that needs no arguments for a commit.
func (o Output) bare(state State) Output { return Output{Key: o.Key, ID: o.ID, State: state} }

// totals counts what is staged for a pending output.
func (o Output) totals(sink int) plan.StagedTotals {
	t := plan.StagedTotals{Sink: sink}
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

// Key identifies a sink in all tries: its destination, and its place among the sinks with that destination.
func Key(g *plan.Graph, sink *plan.Node) string {
	namesakes := slices.DeleteFunc(g.Sinks(), func(n *plan.Node) bool { return n.Destination() != sink.Destination() })
	return fmt.Sprintf("%s%d/%d", destinationKey(sink), slices.IndexFunc(namesakes, func(n *plan.Node) bool { return n.ID == sink.ID })+1, len(namesakes))
}

// destinationKey returns the beginning of a sink's key, which itself begins with the hash of its path.
func destinationKey(sink *plan.Node) string {
	return fmt.Sprintf("%s.%x.", hash(sink.Sink.Path), sink.Destination().Address)
}

// sinks returns the job's sinks that outlive it, by key.
func (r Record) sinks() map[string]*plan.Node {
	sinks := map[string]*plan.Node{}
	for _, n := range r.Graph.Sinks() {
		if n.Lasts() {
			sinks[Key(r.Graph, n)] = n
		}
	}
	return sinks
}

func (r Record) sinkKeys() []string { return slices.Sorted(maps.Keys(r.sinks())) }

func hash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
}

const (
	format   = 1
	maxBytes = dirstore.MaxBytes
	// maxRuns is how many runs without a holder or a decision the record keeps.
	maxRuns = 100
	// maxSwaps is how often a change is tried while others change the record.
	maxSwaps = 50
)

// prefix begins the keys of records and leases.
const prefix = "runs."

func (r Record) key() string { return prefix + hash(r.Graph.Job) }

// ErrDamaged is wrapped by the error for a record that can't be used.
var ErrDamaged = errors.New("can't be read")

// validID matches the IDs of jobs and outputs. They become parts of paths.
var validID = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9_-][A-Za-z0-9_.-]{0,199}$`) })

func parse(text []byte) (c content, err error) {
	if len(text) == 0 {
		return content{Format: format}, nil
	}
	if len(text) > maxBytes {
		return c, fmt.Errorf("it has more than %d MiB", maxBytes>>20)
	}
	if err := json.Unmarshal(text, &c); err != nil {
		return c, err
	}
	if c.Format != format {
		return c, fmt.Errorf("it has format %d, and this version of Fletch knows only %d", c.Format, format)
	}
	for _, r := range c.Runs {
		if r == nil || r.Holder != nil && !validID().MatchString(r.Holder.Job) || slices.ContainsFunc(r.Outputs, func(o Output) bool {
			return !validID().MatchString(o.ID) || !slices.Contains([]State{Begun, Decided, Committing, Refused, Lost, Published}, o.State)
		}) {
			return c, errors.New("it has an ID or a state that no job has written")
		}
	}
	return c, nil
}

func (r Record) load(ctx context.Context) (c content, text []byte, err error) {
	if text, err = r.Store.Load(ctx, r.key()); err != nil {
		return c, nil, fmt.Errorf("read the record of the job's runs: %w", err)
	}
	if c, err = parse(text); err != nil {
		return c, nil, permanentf("the record %s in %s %w, so the job can't tell what its unfinished runs have published: check the outputs, and remove it: %w",
			r.key(), r.Store, ErrDamaged, err)
	}
	return c, text, nil
}

// update changes the record. change may be called several times, and may find its own result if an answer was lost.
func (r Record) update(ctx context.Context, change func(*content) error) error {
	return retryConflicts(ctx, func() error {
		c, old, err := r.load(ctx)
		if err == nil {
			err = change(&c)
		}
		var next []byte
		if err == nil && len(c.Runs) > 0 {
			next, err = json.Marshal(c)
		}
		switch {
		case err != nil || bytes.Equal(old, next):
			return err
		case len(next) > maxBytes:
			return permanentf("the record of the job's runs would have more than %d MiB: read fewer files in one run (--max-new-files), or write fewer parts", maxBytes>>20)
		}
		if err := r.Store.Swap(ctx, r.key(), old, next); err != nil {
			return fmt.Errorf("write the record of the job's runs: %w", err)
		}
		return nil
	})
}

// retryConflicts calls f again while it returns exec.ErrConflict.
func retryConflicts(ctx context.Context, f func() error) error {
	for tries := 1; ; tries++ {
		if err := f(); !errors.Is(err, exec.ErrConflict) || tries == maxSwaps {
			return err
		}
		if err := backoff.Sleep(ctx, backoff.Jitter(time.Duration(tries)*5*time.Millisecond)); err != nil {
			return err
		}
	}
}

// held returns the run that a job holds, or nil.
func (c *content) held(job string) *run {
	return c.find(func(r *run) bool { return r.Holder != nil && r.Holder.Job == job })
}

func (c *content) find(matches func(*run) bool) *run {
	if i := slices.IndexFunc(c.Runs, matches); i >= 0 {
		return c.Runs[i]
	}
	return nil
}

// has reports whether a run has an output in one of the states.
func (r *run) has(states ...State) bool {
	return slices.ContainsFunc(r.Outputs, func(o Output) bool { return slices.Contains(states, o.State) })
}

// pendingIn reports whether a run has a pending output among some sinks.
func (r *run) pendingIn(sinks map[string]*plan.Node) bool {
	return slices.ContainsFunc(r.Outputs, func(o Output) bool { return o.pending() && sinks[o.Key] != nil })
}

func permanentf(format string, args ...any) error {
	return fault.WithClass(fault.Permanent, fmt.Errorf(format, args...))
}
