package runs

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// Record is the record of the runs of one job, as one of its tries uses it. Its methods block, and may be called
// concurrently.
type Record struct {
	Store Store
	Graph *plan.Graph
	Job   string // the ID of the try
}

// content is the stored value, as JSON.
type content struct {
	Format int    `json:"format"`
	Runs   []*Run `json:"runs"` // in the order of their first tries
}

func hash(text string) string { return fmt.Sprintf("%.12x", sha256.Sum256([]byte(text))) }

const (
	// format is the only one that is written. The earlier ones are read alike, but their readers would drop parts of
	// the staged entries.
	format   = 3
	maxBytes = provider.MaxValueBytes
	// maxRuns is how many runs without a holder or a decision the record keeps.
	maxRuns = 100
	// maxSwaps is how often a change is tried while others change the record.
	maxSwaps = 50
)

// prefix begins the keys of records and leases.
const prefix = "runs."

func (r Record) key() string { return prefix + hash(r.Graph.Job) }

// String says where the record is.
func (r Record) String() string { return fmt.Sprintf("%s in %s", r.key(), r.Store) }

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
	if c.Format < 1 || c.Format > format {
		return c, fmt.Errorf("it has format %d, and this version of Fletch knows only up to %d", c.Format, format)
	}
	isInvalid := func(o Output) bool {
		isKnown := slices.Contains([]State{Begun, Decided, Committing, Refused, Lost, Published}, o.State)
		return !isKnown || !validID().MatchString(o.ID)
	}
	for _, r := range c.Runs {
		if r == nil || r.Holder != nil && !validID().MatchString(r.Holder.Job) || slices.ContainsFunc(r.Outputs, isInvalid) {
			return c, errors.New("it has an ID or a state that no job has written")
		}
	}
	return c, nil
}

func (r Record) load(ctx context.Context) (c content, text []byte, err error) {
	if text, err = r.Store.Load(ctx, r.key()); err != nil {
		return c, nil, fmt.Errorf("read the record of the job's runs: %w", err)
	}
	if c, err = parse(text); c.Format > format {
		return content{}, nil, fault.Permanentf("the record %v %w: build the job with a later release of Fletch: %w",
			r, ErrDamaged, err)
	} else if err != nil {
		return content{}, nil, fault.Stopf("the record %s in %s %w, so the job can't tell what its unfinished runs have "+
			"published: give them up with fletch runs abandon, without --id: %w",
			r.key(), r.Store, ErrDamaged, err)
	}
	for _, run := range c.Runs {
		run.respell(r.Graph)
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
			next, err = json.Marshal(content{Format: format, Runs: c.Runs})
		}
		switch {
		case err != nil || bytes.Equal(old, next):
			return err
		case len(next) > maxBytes:
			return fault.Permanentf("the record of the job's runs would have more than %d MiB: "+
				"read fewer files in one run (--max-new-files), or write fewer parts", maxBytes>>20)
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

func (c *content) add(id Identity, g *plan.Graph) *Run {
	c.Runs = append(c.Runs, &Run{Identity: id, Sinks: SinkKeys(g), Incremental: g.OnlyNew()})
	return c.Runs[len(c.Runs)-1]
}

// held returns the run that a job holds, or nil.
func (c *content) held(job string) *Run {
	return c.find(func(r *Run) bool { return r.Holder != nil && r.Holder.Job == job })
}

// HasStaged reports whether any run has an output with an ID.
func (c *content) HasStaged(id string) bool {
	return c.find(func(r *Run) bool { return r.HasStaged(id) }) != nil
}

func (c *content) find(matches func(*Run) bool) *Run {
	if i := slices.IndexFunc(c.Runs, matches); i >= 0 {
		return c.Runs[i]
	}
	return nil
}

// Store holds values by key: a provider.Folder, or the destination of a connector. An empty value is none.
type Store interface {
	fmt.Stringer
	Load(ctx context.Context, key string) ([]byte, error)
	// Swap replaces a value. It returns exec.ErrConflict if the value is not old, which must come from Load, and may
	// return it if calls overlap.
	Swap(ctx context.Context, key string, old, next []byte) error
}
