package checkpoint

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"fletch/engine/plan"
	"fletch/fault"
	"fletch/storage"
)

// record describes a job's runs since the last one without --resume.
type record struct {
	Job         string           `json:"job"`       // its name
	Submitted   int64            `json:"submitted"` // of the first run, as in plan.Graph
	Args        string           `json:"args"`      // as in plan.Graph
	Runs        []run            `json:"runs"`      // the latest last; none after a success
	Checkpoints map[string]entry `json:"checkpoints"`
	// Sizes has the sizes of the splits of each connector's source. With them, a run that does not read the source has the same plan.
	Sizes map[string][]int64 `json:"sizes,omitempty"`
}

type run struct {
	ID      string   `json:"id"`
	Outputs []output `json:"outputs"` // those that it was going to publish
}

type output struct {
	ID          string      `json:"id"`   // storage.OutputID
	Path        string      `json:"path"` // a hash
	Fingerprint fingerprint `json:"fingerprint"`
}

// entry says which pieces belong to a checkpoint.
type entry struct {
	ID          string      `json:"id"`
	Fingerprint fingerprint `json:"fingerprint"`
}

// maxRuns is how many runs a record remembers.
const maxRuns = 1000

// validID matches the IDs of checkpoints and outputs. They become parts of paths.
var validID = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,199}$`)

func (d Dir) readRecord(ctx context.Context, r *record) error {
	if err := get(ctx, d, recordName, r); err != nil {
		return err
	}
	valid := true
	for _, e := range r.Checkpoints {
		valid = valid && validID.MatchString(e.ID)
	}
	for _, run := range r.Runs {
		valid = valid && !slices.ContainsFunc(run.Outputs, func(o output) bool { return !validID.MatchString(o.ID) })
	}
	if !valid {
		return d.damaged(recordName, errors.New("it has an ID that no job has made"))
	}
	return nil
}

func permanentf(format string, args ...any) error {
	return fault.WithClass(fault.Permanent, fmt.Errorf(format, args...))
}

// recordOf returns the record that the list step has made for a job.
func recordOf(g *plan.Graph) (r record, err error) {
	if err := json.Unmarshal([]byte(g.Earlier.Record), &r); err != nil || len(r.Runs) == 0 {
		return r, permanentf("the record for the checkpoint directory can't be read: %w", errors.Join(err, plan.ErrDamaged))
	}
	return r, nil
}

// Release removes what the previous run of a resumed job has staged and reserved, in case its cluster or its machine is gone. After that, the
// run can't publish any more.
func Release(ctx context.Context, g *plan.Graph) error {
	r, err := recordOf(g)
	if err != nil || len(r.Runs) < 2 {
		return err
	}
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if !n.WritesFiles() || n.WritesStdout() || strings.HasPrefix(n.Sink.Path, "mem:") {
			continue
		}
		for _, o := range r.Runs[len(r.Runs)-2].Outputs {
			if o.Path == hash(n.Sink.Path) {
				err = errors.Join(err, release(ctx, g, n, o.ID))
			}
		}
	}
	return err
}

func release(ctx context.Context, g *plan.Graph, n *plan.Node, id string) error {
	staged, err := storage.AdoptOutput(id, *n.Sink)
	if err == nil {
		err = staged.Abort()
	}
	if err != nil || slices.Contains(g.Earlier.Published, n.ID) || n.Sink.Mode != plan.Append || g.OnlyNew() {
		return err
	}
	published, err := storage.PublishedBy(ctx, n.Sink.Path, id)
	if published {
		return permanentf("the previous run has just appended to %s: resume the job again", n.Sink.Path)
	}
	return err
}

// Begin makes the directory and writes the job's record. Then it removes what no later run could use.
func Begin(ctx context.Context, g *plan.Graph) error {
	r, err := recordOf(g)
	if err != nil {
		return err
	}
	folder, err := storage.OpenFolder(ctx, g.Checkpoints.Dir, "")
	d := Dir{folder}
	if err == nil {
		err = put(ctx, d, recordName, &r)
	}
	if err != nil {
		return fmt.Errorf("%w (--checkpoints names the directory for checkpoints)", err)
	}
	return d.remove(ctx, prefix, func(name string) bool {
		for _, e := range r.Checkpoints {
			if name == sealPrefix+e.ID || strings.HasPrefix(name, piecePrefix+e.ID+".") {
				return false
			}
		}
		return name != recordName && (!g.Checkpoints.Resume || hasPrefix(name, sealPrefix, piecePrefix, loopPrefix))
	})
}

func hasPrefix(name string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
}

// Cleanup removes what is not needed any more after a job has ended, unless a later job has begun to use the directory.
func Cleanup(ctx context.Context, g *plan.Graph, job string, succeeded bool) error {
	d, err := Open(ctx, g)
	if err != nil {
		return err
	}
	var r record
	if err := d.readRecord(ctx, &r); errors.Is(err, plan.ErrDamaged) || err == nil && (len(r.Runs) == 0 || r.Runs[len(r.Runs)-1].ID != job) {
		return nil
	} else if err != nil {
		return err
	}
	if succeeded && g.Checkpoints.Keep || !succeeded && g.Resumable() {
		if err := d.remove(ctx, loopPrefix, func(string) bool { return true }); err != nil || !succeeded {
			return err
		}
		r.Runs = nil // the next run writes all outputs again
		return put(ctx, d, recordName, &r)
	}
	// The record goes last, and the marks of commits just before it: until then a resumed job knows that the outputs are published.
	err = d.remove(ctx, prefix, func(name string) bool { return hasPrefix(name, sealPrefix, piecePrefix, loopPrefix, quarantinePrefix) })
	if err == nil {
		err = d.folder.Delete(ctx, recordName)
	}
	if err == nil {
		err = d.remove(ctx, prefix+"commit", func(name string) bool {
			return slices.ContainsFunc(r.Runs, func(r run) bool { return strings.Contains(name, "."+r.ID+"-") })
		})
	}
	if err != nil {
		return err
	}
	return d.folder.Remove(ctx, prefix)
}

// Commit calls commit for a connector's sink with an ID, between two marks. A connector can't be asked whether it has committed, so they tell
// a resumed job. refused reports whether an error of commit proves that nothing is committed.
func Commit(ctx context.Context, g *plan.Graph, id string, commit func() error, refused func(error) bool) error {
	d, err := Open(ctx, g)
	if err == nil {
		err = put(ctx, d, startedPrefix+id, &id)
	}
	if err != nil {
		return err
	}
	if err = commit(); err == nil {
		put(ctx, d, committedPrefix+id, &id) //nolint:errcheck // without it, a resumed job asks the user
	} else if refused(err) {
		d.folder.Delete(ctx, startedPrefix+id) //nolint:errcheck // likewise
	}
	return err
}

// committed reports whether a run has committed a connector's sink.
func (d Dir) committed(ctx context.Context, n *plan.Node, id string) (bool, error) {
	names, err := d.list(ctx, prefix+"commit", func(name string) bool { return name == startedPrefix+id || name == committedPrefix+id })
	if err != nil || len(names) == 0 || slices.Contains(names, committedPrefix+id) {
		return len(names) > 0, err
	}
	return false, permanentf("an earlier run may have committed to %s: check whether its records are there. If they are, rename %s/%s to %s; if not, remove that file",
		n.Connector.Name, d.folder, names[0], committedPrefix+id)
}
